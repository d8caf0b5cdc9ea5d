package dev.marmot.sqlite.file.db;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("ci")
final class NativeLibraryTest {
  private static final int KILLED = 9;

  @TempDir private Path directory;

  /** A node without a database opens a downloaded snapshot before any other file. */
  @ParameterizedTest
  @ValueSource(strings = {"immutable", "plain"})
  void killAfterTheFirstConnection_leavesNoLibrary(String way) throws Exception {
    Path temporary = Files.createDirectory(directory.resolve("tmp"));
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Djava.io.tmpdir=" + temporary,
                "-cp",
                System.getProperty("java.class.path"),
                FirstConnection.class.getName(),
                way,
                Files.createFile(directory.resolve("app.db")).toString())
            .redirectErrorStream(true)
            .start();
    try (var output = process.getInputStream()) {
      byte[] said = output.readAllBytes();
      assertThat(process.waitFor()).as(new String(said, UTF_8)).isEqualTo(KILLED);
    }
    assertThat(temporary).isEmptyDirectory();
  }

  static final class FirstConnection {
    private FirstConnection() {}

    public static void main(String[] arguments) throws SQLException {
      try (Connection first =
          arguments[0].equals("immutable")
              ? ImmutableFile.connect(Path.of(arguments[1]))
              : Extensions.connect(arguments[1])) {
        Statements.execute(first, "SELECT 1");
        Runtime.getRuntime().halt(KILLED);
      }
    }
  }
}
