package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Test cleaners run DELETE FROM on every table, including Marmot's. */
final class EmptiedTablesTest extends WithReplicas {
  private static final String SCHEMA = "CREATE TABLE t(id INTEGER PRIMARY KEY, v UNIQUE)";
  private static final String BEFORE = "INSERT INTO t VALUES(1,'a'),(2,'b'),(3,'c')";
  private static final String AFTER = "INSERT INTO t VALUES(2,'fresh'),(9,'a')";

  private static List<String> deletes(Replica replica, String order) throws SQLException {
    return replica
        .query(
            "SELECT 'DELETE FROM '||name FROM sqlite_schema WHERE type='table' ORDER BY " + order)
        .lines()
        .toList();
  }

  /** With {@code looks}, Marmot sees the file after each statement of the cleaner. */
  @ParameterizedTest
  @CsvSource({"name, false", "name, true", "name<>'t' DESC, true", "rowid=1, true"})
  void theBookkeepingComesBack_andTheClusterEndsLikeAPlainFile(String order, boolean looks)
      throws SQLException {
    Replica a = open(1, SCHEMA);
    Replica b = open(2, SCHEMA);
    a.store.start("1 00");
    a.run(BEFORE);
    a.publish(b);
    ReplicaState before = a.store.state();

    for (String delete : deletes(a, order)) {
      a.run(delete);
      if (looks) {
        a.store.newestSeq();
      }
    }
    a.run(AFTER);
    assertThat(a.store.newestSeq()).isGreaterThan(before.newestOwnSeq());

    assertThat(a.warnings()).singleElement().asString().contains("emptied Marmot's tables");
    a.reopen();
    assertThat(a.store.state().position()).isEqualTo(before.position());
    assertThat(a.store.state().last()).isEqualTo(before.last());
    assertThat(a.store.start()).contains("1 00");
    a.publish(b);
    try (Connection plain = DriverManager.getConnection("jdbc:sqlite::memory:")) {
      for (String sql : List.of(SCHEMA, BEFORE, "DELETE FROM t", AFTER)) {
        Statements.execute(plain, sql);
      }
      assertThat(b.store.digests()).isEqualTo(b.digests(plain)).isEqualTo(a.store.digests());
    }
  }

  /** The keys of the deleted rows are gone with the log, so the node has to ask the others. */
  @Test
  void everyTable_isComparedWithTheOtherNodes_alsoAfterARestart() throws SQLException {
    StoreOptions options =
        StoreOptions.defaults("n1")
            .withSchema(new SchemaPace(Duration.ZERO, SchemaPace.LONGEST_LOCK));
    Replica a = open(1, SCHEMA);
    a.reopen(options);
    a.run(BEFORE);
    a.publish();

    a.run(deletes(a, "rowid").toArray(String[]::new)).run("PRAGMA wal_checkpoint", AFTER);
    a.store.captureSchemaChange();
    a.reopen(options);

    assertThat(a.store.schema().uncertain()).extracting("name").containsExactly("t");
    assertThat(a.capture().orElseThrow().schema()).isEmpty();
    assertThat(a.capture().orElseThrow().rows()).hasSize(2);
  }

  /** A checkpoint between two statements of the cleaner is not another file. */
  @Test
  void aCheckpointInTheMiddle_isNoDoubt() throws SQLException {
    Replica a = open(1, SCHEMA);
    a.store.start("1 00");
    a.run(BEFORE, "PRAGMA wal_checkpoint");
    a.publish();
    a.run("DELETE FROM __marmot_meta", "PRAGMA wal_checkpoint");
    a.store.newestSeq();
    assertThat(a.store.start()).contains("1 00");
  }
}
