import com.google.gson.GsonBuilder;
import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * A step of the build: adds to Maven's CycloneDX file what no POM names. That is the Java runtime,
 * and the native and relocated libraries inside other libraries. It runs on the Java that is
 * packaged, with marmot.jar as its class path.
 */
final class BillOfMaterials {
  private static final Pattern FOREIGN =
      Pattern.compile("\\.(so|dll|dylib|jnilib|a)$|^(?!dev/marmot/).*/shaded/.*\\.class$");

  private final JsonObject bom;

  /** The native and relocated files of the jar that no component accounts for yet. */
  private final List<String> unnamed;

  private BillOfMaterials(JsonObject bom, ZipFile jar) {
    this.bom = bom;
    this.unnamed =
        new ArrayList<>(jar.stream().map(ZipEntry::getName).filter(FOREIGN.asPredicate()).toList());
  }

  /** The arguments are Maven's file, the file to write, marmot.jar and the jar of netty-common. */
  public static void main(String[] args) throws IOException, SQLException {
    JsonObject bom = JsonParser.parseString(Files.readString(Path.of(args[0]))).getAsJsonObject();
    try (ZipFile jar = new ZipFile(args[2]);
        ZipFile netty = new ZipFile(args[3])) {
      BillOfMaterials bill = new BillOfMaterials(bom, jar);
      bill.addJava();
      bill.addNative();
      bill.addRelocated(jar, netty);
      if (!bill.unnamed.isEmpty()) {
        throw new IllegalStateException(
            "the bill of materials has no library for %s; add it to BillOfMaterials.java"
                .formatted(bill.unnamed.get(0)));
      }
    }
    Files.writeString(
        Path.of(args[1]),
        new GsonBuilder().setPrettyPrinting().disableHtmlEscaping().create().toJson(bom) + "\n");
  }

  private void addJava() {
    JsonObject java =
        add(
            bom.getAsJsonObject("metadata").getAsJsonObject("component"),
            "generic/openjdk",
            System.getProperty("java.runtime.version"));
    java.addProperty("type", "platform");
    java.addProperty("description", System.getProperty("java.runtime.name"));
    java.addProperty("publisher", System.getProperty("java.vendor"));
    addCpe(java, "oracle:openjdk", System.getProperty("java.version"));
  }

  private void addNative() throws SQLException {
    try (Connection db = DriverManager.getConnection("jdbc:sqlite::memory:")) {
      String sqlite = db.getMetaData().getDatabaseProductVersion();
      addCpe(
          embed("sqlite-jdbc", "sqlitejdbc.", "generic/sqlite", sqlite), "sqlite:sqlite", sqlite);
    }
    // The version of zstd-jni is that of Zstandard, a dash and a number.
    String zstd = text(library("zstd-jni"), "version").replaceFirst("-.*", "");
    addCpe(embed("zstd-jni", "libzstd-jni-", "generic/zstd", zstd), "facebook:zstandard", zstd);
  }

  private void addRelocated(ZipFile jar, ZipFile netty) throws IOException {
    embed(
        "netty-common",
        "/shaded/org/jctools/",
        "maven/org.jctools/jctools-core",
        property(netty, "META-INF/maven/org.jctools/jctools-core/pom.properties", "version"));
    String telemetry = "io/micrometer/registry/otlp/shaded/io/opentelemetry/";
    embed(
        "micrometer-registry-otlp",
        telemetry,
        "maven/io.opentelemetry/opentelemetry-exporter-otlp",
        property(jar, telemetry + "exporter/otlp/version.properties", "sdk.version"));
    String protobuf = "io/prometheus/metrics/shaded/com_google_protobuf_";
    String file = unnamed.stream().filter(it -> it.startsWith(protobuf)).findFirst().orElseThrow();
    embed(
        "prometheus-metrics-exposition-formats",
        protobuf,
        "maven/com.google.protobuf/protobuf-java",
        file.substring(protobuf.length()).replaceFirst("/.*", "").replace('_', '.'));
    // Jackson does not record the version of its copy.
    embed("jackson-core", "/shaded/fdp/", "maven/ch.randelshofer/fastdoubleparser", "");
  }

  /**
   * Adds a library inside {@code owner}, which accounts for the paths that contain {@code files}.
   */
  private JsonObject embed(String owner, String files, String coordinates, String version) {
    if (!unnamed.removeIf(path -> path.contains(files))) {
      throw new IllegalStateException(
          "the jar no longer has %s; remove it from BillOfMaterials.java".formatted(coordinates));
    }
    JsonObject component = add(library(owner), coordinates, version);
    component.addProperty("description", "Part of " + owner);
    return component;
  }

  private JsonObject add(JsonObject owner, String coordinates, String version) {
    String[] parts = coordinates.split("/", -1);
    String purl = "pkg:" + coordinates;
    JsonObject component = new JsonObject();
    component.addProperty("type", "library");
    if (parts.length == 3) {
      component.addProperty("group", parts[1]);
    }
    component.addProperty("name", parts[parts.length - 1]);
    if (!version.isEmpty()) {
      component.addProperty("version", version);
      purl += "@" + URLEncoder.encode(version, StandardCharsets.UTF_8);
    }
    component.addProperty("purl", purl);
    component.addProperty("bom-ref", purl);
    bom.getAsJsonArray("components").add(component);
    JsonObject edges = find("dependencies", "ref", text(owner, "bom-ref"));
    if (!edges.has("dependsOn")) {
      edges.add("dependsOn", new JsonArray());
    }
    edges.getAsJsonArray("dependsOn").add(purl);
    return component;
  }

  /** Scanners find the advisories of programs outside Maven by this name. */
  private static void addCpe(JsonObject component, String product, String version) {
    component.addProperty("cpe", "cpe:2.3:a:%s:%s:*:*:*:*:*:*:*".formatted(product, version));
  }

  private JsonObject library(String name) {
    return find("components", "name", name);
  }

  private JsonObject find(String list, String field, String value) {
    for (JsonElement element : bom.getAsJsonArray(list)) {
      if (text(element.getAsJsonObject(), field).equals(value)) {
        return element.getAsJsonObject();
      }
    }
    throw new IllegalStateException(
        "Maven's bill of materials lacks %s; update BillOfMaterials.java".formatted(value));
  }

  private static String text(JsonObject object, String field) {
    return object.get(field).getAsString();
  }

  private static String property(ZipFile jar, String file, String name) throws IOException {
    Properties properties = new Properties();
    properties.load(jar.getInputStream(jar.getEntry(file)));
    return properties.getProperty(name);
  }
}
