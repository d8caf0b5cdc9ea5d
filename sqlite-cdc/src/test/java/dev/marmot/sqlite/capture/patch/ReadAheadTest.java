package dev.marmot.sqlite.capture.patch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.SchemaReader;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Reading ahead gives what one query for each row gives. */
class ReadAheadTest {
  private static final String NUMBERS =
      "WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i+1 FROM n WHERE i<599) INSERT INTO t ";

  @Test
  void find_inOrderAndAtRandomAmongGaps_isTheRow() throws SQLException {
    compare(
        "SELECT i-300,i FROM n WHERE i%7 AND i NOT BETWEEN 200 AND 400",
        LongStream.concat(LongStream.range(-310, 310), new Random(1).longs(500, -310, 310)));
  }

  @Test
  void find_acrossTheEndsOfTheRowids_isTheRow() throws SQLException {
    compare(
        "SELECT 9223372036854775807-i,i FROM n UNION ALL SELECT -9223372036854775807-1+i,-i FROM n",
        LongStream.range(-400, 400).map(step -> Long.MAX_VALUE + step));
  }

  @Test
  void find_rowsBeyondTheLimitsOfBytes_isTheRow() throws SQLException {
    compare(
        "SELECT i,randomblob(iif(i%9,300000,1100000)) FROM n WHERE i<40", LongStream.range(0, 45));
  }

  private static void compare(String rows, LongStream rowids) throws SQLException {
    try (Connection db = DriverManager.getConnection("jdbc:sqlite::memory:");
        Statement statement = db.createStatement()) {
      statement.execute("CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
      statement.execute(NUMBERS + rows);
      var table = Objects.requireNonNull(new SchemaReader().read(db).tables().get("t"));
      try (RowReader reader = new RowReader(db, table, LargeValues.IN_MEMORY)) {
        ReadAhead ahead = new ReadAhead(reader);
        int found = 0;
        for (long rowid : rowids.toArray()) {
          StoredRow row = reader.find(List.of(new SqliteValue.Int(rowid)));
          assertThat(ahead.find(rowid)).as("row %d", rowid).isEqualTo(row);
          found += row == null ? 0 : 1;
        }
        assertThat(found).isGreaterThanOrEqualTo(40);
      }
    }
  }
}
