package dev.marmot.sqlite.capture.patch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.ddl.TableText;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A column that is wrongly taken for a time of writing would join two people. */
final class TimestampsTest {
  private static boolean tells(String column) {
    return Timestamps.tellsWhenWritten(
        TableText.parse("CREATE TABLE t(" + column + ")").columns().get(0));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "created_at",
        "[UpdatedAt] DATETIME",
        "inserted_at",
        "date_joined",
        "created_unix",
        "creation_date",
        "last_modified",
        "x DEFAULT CURRENT_TIMESTAMP",
        "x INT NOT NULL DEFAULT (unixepoch())",
        "x DEFAULT (datetime('now', 'localtime'))",
        "x DEFAULT (strftime('%Y-%m-%d %H:%M:%f', 'NOW'))"
      })
  void timesOfWriting(String column) {
    assertThat(tells(column)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "created_by",
        "born_at DATETIME",
        "deleted_at",
        "registered",
        "date_of_birth",
        "x DEFAULT 'now'",
        "x DEFAULT (datetime('now', '+1 day'))"
      })
  void otherColumns(String column) {
    assertThat(tells(column)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "2026-03-10 11:59:58.123456, true",
    "2026-03-11T01:30:00+13:00, true",
    "2026-02-20 08:00, true",
    "1773143998, true",
    "1773143998123, true",
    "1773143998123456, true",
    "1773143998123456789, true",
    "1773143998.5, true",
    "2461109.99, true",
    "2026-03-10, false",
    "2026-03-13 12:00:00, false",
    "1984-03-10 12:00:00, false",
    "2026-02-30 12:00:00, false",
    "1500000000, false",
    "42, false"
  })
  void value_isATimeOfWriting_onlyShortlyBeforeItsCapture(String text, boolean expected) {
    SqliteValue value =
        text.contains("-")
            ? new SqliteValue.Text(text.getBytes(StandardCharsets.UTF_8))
            : text.contains(".")
                ? new SqliteValue.Real(Double.parseDouble(text))
                : new SqliteValue.Int(Long.parseLong(text));
    assertThat(
            Timestamps.isShortlyBefore(value, Instant.parse("2026-03-10T12:00:00Z").toEpochMilli()))
        .isEqualTo(expected);
  }
}
