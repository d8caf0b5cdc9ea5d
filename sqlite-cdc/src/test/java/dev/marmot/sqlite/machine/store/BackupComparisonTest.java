package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.apply.backup.BackupComparison;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.sqlite.Collation;

/** The rows that return, change and vanish, in tables of each kind. */
final class BackupComparisonTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          TABLE t(k INTEGER PRIMARY KEY, v)               | SELECT 1                                   | 0 0 0
          TABLE t(k INTEGER PRIMARY KEY, v)               | UPDATE t SET k=3 WHERE k=1                 | 1 0 1
          TABLE t(k TEXT PRIMARY KEY, v COLLATE NOCASE)   | UPDATE t SET v=upper(v)                    | 0 2 0
          TABLE t(k PRIMARY KEY, v) WITHOUT ROWID         | UPDATE t SET k=1.0 WHERE k=1               | 0 1 0
          TABLE t(k, v)                                   | INSERT INTO t SELECT * FROM t              | 0 0 2
          TABLE t(k TEXT PRIMARY KEY, v)                  | UPDATE t SET k=NULL WHERE v='a'            | 1 0 1
          TABLE t(k, v)                                   | DROP TABLE t                               | 2 0 0
          TABLE t(k COLLATE app PRIMARY KEY, v)           | DELETE FROM t WHERE v='a'                  | 1 0 0
          TABLE t(k COLLATE app PRIMARY KEY, v) WITHOUT ROWID | DELETE FROM t WHERE v='a'              | 0 1 0
          VIRTUAL TABLE t USING fts4(k, v)                | DELETE FROM t WHERE v='a'                  | 1 0 0
          VIRTUAL TABLE t USING rtree(k, low, high, +v)   | UPDATE t SET v='c' WHERE k=1               | 0 1 0
          VIRTUAL TABLE t USING fts5(k, v, content='')    | INSERT INTO t(t) VALUES('optimize')        | 0 0 0
          VIRTUAL TABLE t USING fts5(k, v, content='')    | INSERT INTO t(rowid, v) VALUES(1, 'more')  | 0 1 0
          """)
  void change_isCounted(String table, String change, String counts, @TempDir Path directory)
      throws Exception {
    Path database = directory.resolve("app.db");
    run(database, "CREATE " + table + "; INSERT INTO t(k, v) VALUES(1, 'a'), (2, 'b')");
    Path backup = Files.copy(database, directory.resolve("backup.db"));
    SqliteReplicaStore.open(backup, StoreOptions.defaults("backup")).close();
    run(database, change);

    BackupComparison.Rows rows =
        BackupComparison.of(database, SqliteSnapshot.ofCopy(backup), TablePatterns.NONE)
            .getOrDefault("t", BackupComparison.Rows.EQUAL);

    assertThat(rows.returning() + " " + rows.changing() + " " + rows.vanishing()).isEqualTo(counts);
  }

  @Test
  void values_areEqualOnlyWithTheSameClassAndBits(@TempDir Path directory) throws Exception {
    Path database = directory.resolve("app.db");
    run(
        database,
        """
        CREATE TABLE t(k INTEGER PRIMARY KEY, v COLLATE NOCASE, w);
        WITH x(v) AS (VALUES(NULL), (0), (0.0), (-0.0), (1), (1.0), ('1'), (x'31'), ('a'), ('A'))
        INSERT INTO t(v, w) SELECT a.v, b.v FROM x a, x b""");
    Path backup = Files.copy(database, directory.resolve("backup.db"));
    SqliteReplicaStore.open(backup, StoreOptions.defaults("backup")).close();
    run(database, "UPDATE t SET v=w");

    assertThat(BackupComparison.of(database, SqliteSnapshot.ofCopy(backup), TablePatterns.NONE))
        .containsEntry("t", new BackupComparison.Rows(0, 10 * 9, 0, false));
  }

  private static void run(Path file, String sql) throws SQLException {
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = connection.createStatement()) {
      Collation.create(
          connection,
          "app",
          new Collation() {
            @Override
            protected int xCompare(String one, String other) {
              return one.compareTo(other);
            }
          });
      statement.executeUpdate(sql);
    }
  }
}
