package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Many rows of one table are read by a join with the change log, whose columns have names, too. */
class JoinedCaptureTest {
  private static final String NUMBERS =
      "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<450) ";

  @ParameterizedTest
  @ValueSource(
      strings = {
        "(k0, seq, tbl)",
        "(k0, seq INTEGER PRIMARY KEY, tbl)",
        "(k0 TEXT COLLATE NOCASE PRIMARY KEY, seq, tbl)",
        "(k0 TEXT COLLATE NOCASE, seq, tbl, PRIMARY KEY(k0 COLLATE BINARY))",
        "(k0, seq TEXT, tbl, PRIMARY KEY(seq DESC, k0)) WITHOUT ROWID",
        "(k0, seq REAL PRIMARY KEY, tbl) WITHOUT ROWID"
      })
  void rowsThatAreThereOrGoneOrLarge_arrive(String table, @TempDir Path directory)
      throws SQLException {
    try (Pair pair = new Pair(directory, "CREATE TABLE t" + table)) {
      pair.write(
          NUMBERS + "INSERT INTO t SELECT 'key'||i, i, i FROM n",
          "INSERT OR REPLACE INTO t SELECT upper(k0), seq+1000, 'upper' FROM t WHERE seq%2=0",
          "UPDATE t SET tbl=zeroblob(60000) WHERE seq%1000 BETWEEN 101 AND 115",
          "UPDATE t SET seq=seq+2000 WHERE seq%3=0");
      pair.together(
          "DELETE FROM t WHERE seq%5=0", "UPDATE t SET tbl=zeroblob(60000) WHERE seq%1000<20");
      assertThat(Integer.parseInt(pair.query("SELECT count(*) FROM t"))).isGreaterThan(300);
    }
  }
}
