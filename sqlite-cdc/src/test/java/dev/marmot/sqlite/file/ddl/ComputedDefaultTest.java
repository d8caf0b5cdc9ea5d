package dev.marmot.sqlite.file.ddl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.SqliteValue;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Defaults that every node computes for a row by itself. */
final class ComputedDefaultTest {
  private static final long MILLIS = Instant.parse("2026-03-10T12:30:45.250Z").toEpochMilli();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "CURRENT_TIMESTAMP | 2026-03-10 12:30:45",
        "current_date | 2026-03-10",
        "(datetime()) | 2026-03-10 12:30:45",
        "(datetime('now', '+1 day')) | 2026-03-11 12:30:45",
        "(strftime('%H:%M:%f', 'NOW')) | 12:30:45.250",
        "(time('subsec')) | 12:30:45.250",
        "(CAST(unixepoch() AS INTEGER) % 60) | 45",
        "(1.5e1 + -2) | 13.0"
      })
  void clock_isThatOfTheChangeSet(String sql, String expected) throws SQLException {
    assertThat(computed(sql, "", "row"))
        .contains(new SqliteValue.Text(expected.getBytes(StandardCharsets.UTF_8)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"(hex(randomblob(40)))", "(abs(random()))", "(random() - random())"})
  void randomValue_dependsOnlyOnTheSeedAndTheRow(String sql) throws SQLException {
    String seed = ComputedDefault.newSeed(sql);
    assertThat(computed(sql, seed, "row"))
        .isPresent()
        .isEqualTo(computed(sql, seed, "row"))
        .isNotEqualTo(computed(sql, seed, "other"))
        .isNotEqualTo(computed(sql, ComputedDefault.newSeed(sql), "row"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "(random())",
        "(datetime('now', 'localtime'))",
        "(strftime('%s'))",
        "(uuid())",
        "(sqlite_version())"
      })
  void whatCouldDifferByNode_hasNoValue(String sql) throws SQLException {
    assertThat(computed(sql, "", "row")).isEmpty();
  }

  private static Optional<SqliteValue> computed(String sql, String seed, String row)
      throws SQLException {
    MigratedColumn column = new MigratedColumn(1, "c", SqliteValue.Null.NULL, false, seed);
    String text = "CREATE TABLE t(c TEXT DEFAULT " + sql + " NOT NULL)";
    MigratedTable table = new MigratedTable(1, "t", text, List.of(column), List.of());
    try (ColumnFills fills = new ColumnFills()) {
      return fills.computed(ColumnDeclarations.of(table), column, row, MILLIS);
    }
  }
}
