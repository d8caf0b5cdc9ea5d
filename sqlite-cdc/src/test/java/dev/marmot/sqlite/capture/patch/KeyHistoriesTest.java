package dev.marmot.sqlite.capture.patch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.SchemaReader;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyHistoriesTest {
  private static final int KEYS = 50;

  /** Both have 5 MB. Reading a long history for each write would take quadratic time. */
  @ParameterizedTest
  @CsvSource({"1,100000,false", "500,200,true"})
  void largeRowsMoveToDisk_butNotManyVersionsOfSmallOnes(int versions, int rowBytes, boolean stay)
      throws SQLException {
    try (Connection file = DriverManager.getConnection("jdbc:sqlite::memory:");
        KeyHistories histories = new KeyHistories(32 << 20)) {
      Statements.execute(file, "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
      DatabaseSchema schema = new SchemaReader().read(file);
      TrackedTable table =
          new TrackedTable(
              ColumnTies.read(file, schema.table("t").orElseThrow()), schema.encoding());
      for (long id = 1; id <= KEYS; id++) {
        List<SqliteValue> key = List.of(new SqliteValue.Int(id));
        List<SqliteValue> values = List.of(key.get(0), new SqliteValue.Blob(new byte[rowBytes]));
        KeyHistory history =
            new KeyHistory(
                table, new RowImage(table.shape(), key, List.of(), true, false, id), false);
        for (long seq = 1; seq <= versions; seq++) {
          history.sent(seq, seq, new RowImage(table.shape(), key, values, false, false, id));
        }
        histories.changed(history);
      }

      histories.trim();

      assertThat(histories.recent().size() == KEYS).isEqualTo(stay);
    }
  }
}
