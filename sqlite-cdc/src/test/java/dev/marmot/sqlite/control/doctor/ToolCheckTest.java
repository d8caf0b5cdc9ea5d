package dev.marmot.sqlite.control.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.triggers.TestFile;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("ci")
class ToolCheckTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"300, false", "450, true", "600, false"})
  void hibernate_isNamedWhereMarmotsColumnsExceedTheDriversLimit(int columns, boolean named) {
    Path file = directory.resolve("app.db");
    String names =
        IntStream.range(0, columns).mapToObj(i -> ",c" + i).collect(Collectors.joining());
    TestFile.shell(file, "CREATE TABLE t(k TEXT PRIMARY KEY" + names + ")");

    Report report = new Doctor(TablePatterns.NONE, false).examine(file);

    assertThat(report.findings().stream().anyMatch(f -> f.subject().equals("Hibernate")))
        .isEqualTo(named);
  }
}
