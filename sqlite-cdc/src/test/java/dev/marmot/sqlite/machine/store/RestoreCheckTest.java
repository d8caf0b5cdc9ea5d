package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.marmot.sqlite.apply.backup.BackupComparison;
import dev.marmot.sqlite.apply.backup.RestoreCheck;
import dev.marmot.sqlite.apply.install.Restoration;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** After a restore, the application writes, and a write behind the triggers stands for a loss. */
final class RestoreCheckTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          (k INTEGER PRIMARY KEY, v)        | SELECT 1                                | DELETE FROM t WHERE k=1         | 1
          (k INTEGER PRIMARY KEY, v)        | UPDATE t SET v='c' WHERE k=2            | UPDATE t SET v='d' WHERE k=1    | 1
          (k INTEGER PRIMARY KEY, v)        | DELETE FROM t WHERE k=2                 | INSERT INTO t VALUES(3, 'd')    | 1
          (k INTEGER PRIMARY KEY, v)        | INSERT INTO other VALUES(1)             | DELETE FROM t                   | 2
          (k INTEGER PRIMARY KEY, v)        | UPDATE t SET k=k+2                      | SELECT 1                        | 0
          (k INTEGER PRIMARY KEY, v UNIQUE) | REPLACE INTO t VALUES(3, 'a')           | SELECT 1                        | 0
          (k, v COLLATE NOCASE PRIMARY KEY) | UPDATE t SET v='A' WHERE k=1            | UPDATE t SET k=5 WHERE k=2      | 1
          (k, v, PRIMARY KEY(v, k)) WITHOUT ROWID | UPDATE t SET k=1.5 WHERE k=1      | DELETE FROM t WHERE k=2         | 1
          (k, v)                            | INSERT INTO t SELECT * FROM t           | DELETE FROM t WHERE rowid=1     | 1
          (k, v)                            | DROP TABLE t                            | SELECT 1                        | 0
          (k, v)                            | CREATE INDEX i ON t(v)                  | DELETE FROM t                   | 2
          """)
  void onlyTheLoss_isUnexplained(
      String table, String write, String loss, long rows, @TempDir Path directory)
      throws Exception {
    Path database = directory.resolve("app.db");
    run(
        database,
        "CREATE TABLE other(x); CREATE TABLE t"
            + table
            + "; INSERT INTO t VALUES(1, 'a'), (2, 'b')");
    SqliteSnapshot backup = backUp(database);
    try (SqliteReplicaStore store =
        SqliteReplicaStore.open(database, StoreOptions.defaults("n1"))) {
      run(database, "DELETE FROM t");
      RestoreCheck check =
          new RestoreCheck(database, backup, TablePatterns.NONE, store.watchWrites());
      assertThat(store.restore(backup, Restoration.Mode.KEEP_REPLACED)).containsEntry("t", 2L);

      run(database, write);
      run(
          database,
          """
          CREATE TEMP TABLE logged AS SELECT max(seq) AS seq FROM __marmot_change_log; %s;
          DELETE FROM __marmot_change_log WHERE seq>(SELECT seq FROM logged)"""
              .formatted(loss));

      assertThat(check.unexplained(List.of("t"), store::endWatchingWrites).getOrDefault("t", 0L))
          .isEqualTo(rows);
      assertThat(check.isMigrated()).isEqualTo(write.matches("(DROP|CREATE) .*"));
    }
  }

  @Test
  void rowWrittenAfterTheComparison_doesNotFailTheRestore(@TempDir Path directory)
      throws Exception {
    Path database = directory.resolve("app.db");
    run(database, "CREATE TABLE t(k INTEGER PRIMARY KEY, v UNIQUE); INSERT INTO t VALUES(1, 'a')");
    SqliteSnapshot backup = backUp(database);
    try (SqliteReplicaStore store = SqliteReplicaStore.open(database, StoreOptions.defaults("n1"));
        Connection application = DriverManager.getConnection("jdbc:sqlite:" + database);
        Statement sql = application.createStatement()) {
      run(database, "DELETE FROM t");
      sql.executeUpdate("BEGIN IMMEDIATE; INSERT INTO t VALUES(2, 'a')");
      FutureTask<?> restore =
          new FutureTask<>(() -> store.restore(backup, Restoration.Mode.KEEP_REPLACED));
      Thread applier = new Thread(restore);
      applier.start();
      await()
          .atMost(Duration.ofMinutes(1))
          .until(
              () ->
                  Stream.of(applier.getStackTrace())
                      .anyMatch(frame -> frame.getMethodName().equals("untilUnlocked")));
      sql.executeUpdate("COMMIT");

      assertThat(restore.get()).isEqualTo(Map.of("t", 2L));
      assertThat(BackupComparison.of(database, backup, TablePatterns.NONE)).isEmpty();
    }
  }

  private static SqliteSnapshot backUp(Path database) throws IOException {
    Path copy = Files.copy(database, database.resolveSibling("backup.db"));
    SqliteReplicaStore.open(copy, StoreOptions.defaults("backup")).close();
    return SqliteSnapshot.ofCopy(copy);
  }

  private static void run(Path file, String sql) throws SQLException {
    try (Connection connection =
            DriverManager.getConnection("jdbc:sqlite:" + file + "?busy_timeout=60000");
        Statement statement = connection.createStatement()) {
      statement.executeUpdate("BEGIN IMMEDIATE;" + sql + "; COMMIT");
    }
  }
}
