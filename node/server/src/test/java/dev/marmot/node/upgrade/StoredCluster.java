package dev.marmot.node.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.luben.zstd.ZstdInputStream;
import com.google.protobuf.Message;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.control.api.ProtoJson;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * Three stopped nodes as an earlier release left them, with the rows that they must reach and that
 * release's own lists of conflicts and rejected rows. The folder {@code releases} of the resources
 * says how they were made.
 */
final class StoredCluster {
  private static final Map<String, String> QUERIES =
      Map.of(
          "item", "id||' '||v",
          "name", "a||' '||b||' '||c||' '||v",
          "account", "id||' '||email",
          "event", "what",
          "file", "id||' '||length(content)||' '||hex(substr(content,-16))",
          "extra", "k||' '||v");

  private final Path home;
  private final String bootstrap = LocalPorts.choose(3).bootstrap(3);

  StoredCluster(Path home, int format) throws IOException, NoSuchAlgorithmException {
    this(home, "format-" + format);
  }

  StoredCluster(Path home, String name) throws IOException, NoSuchAlgorithmException {
    this.home = home;
    try (InputStream packed = getClass().getResourceAsStream("/releases/" + name + ".zst");
        ZipInputStream zip = new ZipInputStream(new ZstdInputStream(packed).setDict(largeRow()))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path file = home.resolve(entry.getName());
        Files.createDirectories(entry.isDirectory() ? file : file.getParent());
        if (!entry.isDirectory()) {
          Files.copy(zip, file);
        }
      }
    }
  }

  /** Unpacks a fixture that has links, permissions and times. */
  static void untar(String name, Path home) throws IOException, InterruptedException {
    Path tar = home.resolve("fixture.tar");
    try (InputStream packed =
        new ZstdInputStream(
            StoredCluster.class.getResourceAsStream("/releases/" + name + ".tar.zst"))) {
      Files.copy(packed, tar);
    }
    Process process =
        new ProcessBuilder("tar", "-xpf", tar.toString(), "-C", home.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }

  private static byte[] largeRow() throws NoSuchAlgorithmException {
    MessageDigest digest = MessageDigest.getInstance("SHA-256");
    ByteArrayOutputStream row = new ByteArrayOutputStream();
    for (int n = 0; n < 20_000; n++) {
      row.writeBytes(digest.digest(Integer.toString(n).getBytes(StandardCharsets.US_ASCII)));
    }
    return row.toByteArray();
  }

  Path file(int node, String name) {
    return home.resolve("n" + node).resolve(name);
  }

  Path directory(int node) {
    return file(node, "raft/node-" + node);
  }

  /** The options that say where a node's files are. */
  Map<String, String> place(int node) {
    return new HashMap<>(
        Map.of(
            "node-id", "" + node,
            "db-path", file(node, "app.db").toString(),
            "raft-path", file(node, "raft").toString()));
  }

  /** With a cluster secret, which lets the nodes move to ports that are free now. */
  NodeConfig config(int node, Map<String, String> more) {
    Map<String, String> options = place(node);
    options.put("bootstrap", bootstrap);
    options.putAll(more);
    return NodeConfigLoader.load(options, Map.of(NodeConfigLoader.CLUSTER_SECRET, "s".repeat(32)));
  }

  List<String> expectedRows() throws SQLException {
    return rows(home.resolve("expected.db"));
  }

  static List<String> rows(Path database) throws SQLException {
    List<String> rows = new ArrayList<>();
    for (Map.Entry<String, String> table : QUERIES.entrySet()) {
      String sql = "SELECT '%1$s '||%2$s FROM %1$s".formatted(table.getKey(), table.getValue());
      rows.addAll(query(database, sql));
    }
    return rows.stream().sorted().toList();
  }

  /** Each entry that the old release listed is there, with each of its fields. */
  static void assertListed(Path file, String list, Message reply) throws IOException {
    JsonArray before = new JsonObject(Files.readString(file)).getJsonArray(list);
    JsonArray now = new JsonObject(ProtoJson.line(reply)).getJsonArray(list);
    assertThat(before).isNotEmpty();
    for (Object old : before) {
      assertThat(now).as("an entry with all of %s", old).anyMatch(entry -> covers(entry, old));
    }
  }

  /** Objects may have got further fields, at any depth. */
  private static boolean covers(Object now, Object old) {
    if (now instanceof JsonObject is && old instanceof JsonObject was) {
      return was.fieldNames().stream()
          .allMatch(name -> covers(is.getValue(name), was.getValue(name)));
    } else if (now instanceof JsonArray is && old instanceof JsonArray was) {
      return is.size() == was.size()
          && IntStream.range(0, was.size()).allMatch(i -> covers(is.getValue(i), was.getValue(i)));
    }
    return Objects.equals(now, old);
  }

  static Connection connect(Path database) throws SQLException {
    return DriverManager.getConnection("jdbc:sqlite:" + database + "?busy_timeout=30000");
  }

  /** Runs one statement; returns the first column of its rows. */
  static List<String> query(Path database, String sql) throws SQLException {
    List<String> values = new ArrayList<>();
    try (Connection connection = connect(database);
        Statement statement = connection.createStatement()) {
      if (statement.execute(sql)) {
        ResultSet rows = statement.getResultSet();
        while (rows.next()) {
          values.add(rows.getString(1));
        }
      }
    }
    return values;
  }
}
