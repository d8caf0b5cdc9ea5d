package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.common.trust.Authorities;
import dev.marmot.node.common.trust.KeyedCertificate;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.RandomAccessFile;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands other than {@code run} read values and files as it does. */
class WrittenInputTest {
  @TempDir private Path directory;

  private String database = "";

  private static String marmot(int code, String... arguments) {
    StringWriter out = new StringWriter();
    assertThat(InProcess.marmot(new PrintWriter(out, true), List.of(arguments)))
        .as("%s", out)
        .isEqualTo(code);
    return out.toString();
  }

  @BeforeEach
  void create() throws IOException {
    database = Files.createFile(directory.resolve("shop.db")).toString();
    marmot(
        0,
        "sql",
        database,
        "-- the tables\nCREATE TABLE a(v); CREATE TABLE b(v); CREATE TABLE c(v)");
  }

  @Test
  void doctor_readsAListAsRunDoes() {
    JsonObject report =
        new JsonObject(marmot(0, "doctor", "--json=Yes", "--exclude", "a, b,", database));
    assertThat(report.getJsonArray("replicatedTables")).containsExactly("c");
    assertThat(marmot(2, "doctor", "--exclude", "[a", database))
        .contains("exclude: must close its bracket");
  }

  @Test
  void plan_readsUtf16AndLatin1_andStatesItsLimit() throws IOException {
    Path script = directory.resolve("migration.sql");
    for (var charset : List.of(StandardCharsets.UTF_16, StandardCharsets.ISO_8859_1)) {
      Files.writeString(script, "-- größer\r\nDROP TABLE a;\r\n", charset);
      assertThat(marmot(0, "doctor", "--plan", script.toString(), database))
          .contains("it is dropped");
    }
    try (RandomAccessFile sparse = new RandomAccessFile(script.toFile(), "rw")) {
      sparse.setLength(200_000_000);
    }
    assertThat(marmot(2, "doctor", "--plan", script.toString(), database))
        .contains("limit of 16 MiB");
  }

  @Test
  void sql_warnsOfAnOpenTransaction() {
    assertThat(marmot(1, "sql", database, "BEGIN", "DROP TABLE a")).contains("without COMMIT");
  }

  @Test
  void certs_takeADurationAListAndAnUnderscore_andAreReadFromUtf16() throws Exception {
    String folder = "--dir=" + directory;
    marmot(0, "certs", "init", folder);
    marmot(0, "certs", "node", "1", folder, "--days", "2w", "--host", "my_app, 10.0.0.1");
    Path certificate = directory.resolve("node-1.crt");
    Files.writeString(certificate, Files.readString(certificate), StandardCharsets.UTF_16);

    KeyedCertificate read =
        KeyedCertificate.watch(certificate, directory.resolve("node-1.key")).get();

    assertThat(read.certificate().toString()).contains("my_app", "10.0.0.1");
    assertThat(Duration.between(Instant.now(), read.expires()).plusHours(1).toDays()).isEqualTo(14);
    X509Certificate[] chain = {read.certificate()};
    Authorities authorities = Authorities.watch(directory.resolve("ca.crt")).get();
    authorities.forServer("MY_APP").trust().checkServerTrusted(chain, "UNKNOWN");
    assertThatThrownBy(
            () -> authorities.forServer("my_db").trust().checkServerTrusted(chain, "UNKNOWN"))
        .hasMessageContaining("does not name my_db");
    marmot(0, "certs", "init", folder + "/other");
    Authorities other = Authorities.watch(directory.resolve("other/ca.crt")).get();
    assertThatThrownBy(() -> other.forServer("my_app").trust().checkServerTrusted(chain, "UNKNOWN"))
        .isInstanceOf(CertificateException.class);
  }

  @Test
  void flag_takesAnyBoolean_butNoFile() {
    Set<String> flags = Set.of("--feed");
    assertThat(Arguments.normalize(flags, "run", "--feed", "no"))
        .containsExactly("run", "--feed", "no");
    assertThat(Arguments.normalize(flags, "run", "--feed", "a.db"))
        .containsExactly("run", "--feed=true", "a.db");
    assertThat(marmot(2, "run", "--cleanup=maybe", database))
        .contains("cleanup: must be true or false");
  }
}
