package dev.marmot.node.backup.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import dev.marmot.node.backup.store.StoredFile.Sort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What Marmot assumes of rclone, checked with the one on the PATH. */
@Tag("ci")
final class RcloneStoreTest {
  private static final InetSocketAddress LOOPBACK =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  private static final byte[] DESCRIPTION = "{\"format\":3}".getBytes(StandardCharsets.UTF_8);
  private static final String HEAD = "store/h/head.json";

  @TempDir Path directory;
  private final FakeBucket bucket = new FakeBucket(HttpServer.create(LOOPBACK, 0));
  private final Map<String, String> environment =
      new HashMap<>(
          Map.of(
              "MARMOT_STORE_AWS_ACCESS_KEY_ID", "test",
              "MARMOT_STORE_AWS_SECRET_ACCESS_KEY", "test",
              "AWS_EC2_METADATA_DISABLED", "true"));

  RcloneStoreTest() throws IOException {}

  @AfterEach
  void stop() {
    bucket.close();
  }

  private ObjectStore store() {
    return ObjectStore.at(
        "s3://bucket/store?endpoint=http://127.0.0.1:" + bucket.port(), environment);
  }

  private ObjectStore configuredStore() throws IOException {
    String remote =
        "[cloud]\ntype = s3\nprovider = Other\nenv_auth = true\nno_check_bucket = true\nendpoint = http://127.0.0.1:";
    environment.put(
        "RCLONE_CONFIG",
        Files.writeString(directory.resolve("rclone.conf"), remote + bucket.port()).toString());
    return ObjectStore.at("rclone:cloud:bucket/store", environment);
  }

  @Test
  void listingThatBreaksOffWith404_isRepeated_andNeverTakenForTheWhole() throws IOException {
    for (int number = 0; number < 200; number++) {
      bucket.put("store/h/file" + number, DESCRIPTION);
    }
    AtomicInteger pages = new AtomicInteger();
    bucket.refuse(404, request -> request.contains("marker=") && pages.getAndIncrement() == 0);
    assertThat(store().list()).hasSize(200);

    bucket.refuse(404, request -> request.contains("marker="));
    assertThatThrownBy(store()::list).hasMessageContaining("its listing breaks off");
  }

  @Test
  void storeThatIsNotFound_isEmpty_butNothingCountsAsWrittenOrDeleted() throws IOException {
    bucket.refuse(404, request -> true);
    assertThat(store().list()).isEmpty();
    assertThat(store().get(List.of("h/file"), directory)).isEmptyDirectory();
    assertThatThrownBy(() -> store().delete(List.of("h/file")))
        .hasMessageContaining("exited with code");
    assertThatThrownBy(() -> store().put("h/file", file()))
        .hasMessageContaining("exited with code");
  }

  @Test
  void storeThatRefuses_isNotEmpty() {
    bucket.refuse(403, request -> true);
    assertThatThrownBy(store()::list).hasMessageContaining("exited with code");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void bucketWithKms_storesEachFileOnce(boolean configured) throws IOException {
    bucket.encrypt();
    ObjectStore store = configured ? configuredStore() : store();
    store.put("h/one", file());
    store.putAll(directory, List.of("file"));
    assertThat(bucket.versions()).containsExactly("store/file", "store/h/one");
    assertThat(store.get(List.of("h/one"), directory.resolve("copies")).resolve("h/one"))
        .hasBinaryContent(DESCRIPTION);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void damagedUpload_isRepeated_orFailsAndLeavesNothing(boolean kms) throws IOException {
    if (kms) {
      bucket.encrypt();
    }
    bucket.damage(1);
    store().put("h/one", file());
    assertThat(store().get(List.of("h/one"), directory).resolve("h/one"))
        .hasBinaryContent(DESCRIPTION);

    bucket.damage(Integer.MAX_VALUE);
    assertThatThrownBy(() -> store().putAll(directory, List.of("file")))
        .hasMessageContaining("damaged");
    assertThat(store().list()).containsOnlyKeys("h/one");
  }

  @Test
  void uploadWhoseEtagIsRight_isNotReadBack() throws IOException {
    bucket.refuse(403, request -> request.startsWith("GET"));
    store().put("h/one", file());
    assertThat(bucket.versions()).containsExactly("store/h/one");
  }

  @Test
  void pruning_erasesTheVersionsOfWhatItDeletes_andNoOthers() throws IOException {
    List<String> keys = twoSnapshots();
    bucket.put("store/h/notes.json", DESCRIPTION);
    bucket.put("store/h/notes.json", DESCRIPTION);
    bucket.put("store/h/parts/deleted-by-mistake", DESCRIPTION);
    store().delete(List.of("h/parts/deleted-by-mistake"));
    List<String> expected = bucket.versions();
    List.of(keys.get(0), keys.get(1), HEAD).forEach(expected::remove);

    assertThat(prune()).isEqualTo(2);
    assertThat(bucket.versions()).isEqualTo(expected);
    assertThat(new Archive(store(), Packing.PLAIN).head("h").orElseThrow().position()).isEqualTo(2);
  }

  @Test
  void pruningThatMayNotDeleteVersions_leavesDeleteMarkers() throws IOException {
    List<String> keys = twoSnapshots();
    List<String> expected = bucket.versions();
    expected.addAll(List.of(keys.get(0) + " deleted", keys.get(1) + " deleted"));
    bucket.refuse(403, request -> request.matches("DELETE.*versionId.*"));

    assertThat(prune()).isEqualTo(2);
    assertThat(bucket.versions()).containsExactlyInAnyOrderElementsOf(expected);
  }

  /** Returns their keys, the older one's first. */
  private List<String> twoSnapshots() {
    List<String> keys = new ArrayList<>();
    for (int position = 1; position <= 2; position++) {
      Instant time = Instant.ofEpochSecond(position);
      keys.add("store/" + new StoredFile("h", Sort.SNAPSHOTS, position, 1, time, ".json").name());
      keys.add("store/" + new StoredFile("h", Sort.PARTS, position, 1, time, ".zst").name());
      bucket.put(
          HEAD, new StoreHead(time, time, position, "").json().getBytes(StandardCharsets.UTF_8));
    }
    keys.forEach(key -> bucket.put(key, DESCRIPTION));
    return keys;
  }

  private int prune() throws IOException {
    Archive archive = new Archive(store(), Packing.PLAIN);
    return new Pruning(archive, KeepPolicy.parse("0d"), history -> true)
        .run(archive.holdings(), Instant.now());
  }

  @Test
  void awsCaBundle_addsToTheTrustedAuthorities() throws Exception {
    Path bundle = directory.resolve("bundle.pem");
    Path other = Files.writeString(directory.resolve("other.pem"), "");
    try (FakeBucket secure = new FakeBucket(httpsServer(bundle))) {
      secure.put("store/h/file", DESCRIPTION);
      String url = "s3://bucket/store?endpoint=https://127.0.0.1:" + secure.port();
      environment.put("AWS_CA_BUNDLE", bundle.toString());
      assertThat(ObjectStore.at(url, environment).list()).hasSize(1);

      environment.put("AWS_CA_BUNDLE", other.toString());
      assertThatThrownBy(ObjectStore.at(url, environment)::list).hasMessageContaining("x509");
      environment.put("SSL_CERT_FILE", bundle.toString());
      assertThat(ObjectStore.at(url, environment).list()).hasSize(1);
    }
  }

  /** Writes its certificate to a file. */
  private HttpsServer httpsServer(Path certificate) throws Exception {
    List<String> keytool =
        new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/keytool"));
    keytool.addAll(
        List.of(
            "-genkeypair -keyalg EC -alias s3 -dname CN=s3 -ext san=ip:127.0.0.1 -keystore keys -storepass secret"
                .split(" ", -1)));
    assertThat(new ProcessBuilder(keytool).directory(directory.toFile()).start().waitFor())
        .isZero();
    char[] password = "secret".toCharArray();
    KeyStore keys = KeyStore.getInstance(directory.resolve("keys").toFile(), password);
    Files.writeString(
        certificate,
        "-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----\n"
            .formatted(
                Base64.getMimeEncoder().encodeToString(keys.getCertificate("s3").getEncoded())));
    KeyManagerFactory managers =
        KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    managers.init(keys, password);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(managers.getKeyManagers(), null, null);
    HttpsServer server = HttpsServer.create(LOOPBACK, 0);
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    return server;
  }

  private Path file() throws IOException {
    return Files.write(directory.resolve("file"), DESCRIPTION);
  }
}
