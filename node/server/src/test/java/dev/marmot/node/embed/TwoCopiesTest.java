package dev.marmot.node.embed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.db.Statements;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** sqlite-jdbc in a second class loader. */
@Tag("ci")
class TwoCopiesTest {
  private static final String REMEDY = "class loader that Marmot and the application share";

  @TempDir Path directory;

  @Test
  void loadedBefore_isRefused_untilTheApplicationAllowsIt() throws Exception {
    assertThat(run("before")).contains("refused, file of 0 bytes", REMEDY, "allowed node 1");
  }

  @Test
  void loadedAfter_stopsTheNode_andNoCommitIsLost() throws Exception {
    String output = run("after");
    try (Connection db = DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("a.db"))) {
      assertThat(Statements.number(db, "SELECT count(*) FROM orders")).as(output).isEqualTo(400);
    }
    assertThat(output).contains("FAILED: cannot use", REMEDY);
  }

  private String run(String when) throws Exception {
    Path output = directory.resolve("output");
    Process shop =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dlogback.configurationFile=../config/logback-test.xml",
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                System.getProperty("java.class.path"),
                TwoCopiesShop.class.getName(),
                when,
                directory.resolve("a.db").toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(shop.waitFor(2, TimeUnit.MINUTES)).isTrue();
      assertThat(shop.exitValue()).as(Files.readString(output)).isZero();
      return Files.readString(output);
    } finally {
      shop.destroyForcibly();
    }
  }
}
