package dev.marmot.sqlite.patch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.ddl.model.TableText;
import org.junit.jupiter.params.ParameterizedTest;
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
}
