package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.marmot.sqlite.FileInDoubtException;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.file.db.Statements;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What `.restore` does: SQLite's backup API writes an older image into the live file. */
final class SetBackCheckTest extends WithReplicas {
  private static final String SCHEMA = "CREATE TABLE t(id INTEGER PRIMARY KEY, v)";
  private static final String ROWS =
      "WITH RECURSIVE n(i) AS (SELECT %d UNION ALL SELECT i+1 FROM n WHERE i<%d)"
          + " INSERT INTO t SELECT i, 'x' FROM n";

  private Path image(Replica replica) throws SQLException {
    Path image = directory.resolve("image.db");
    replica.run("backup to '" + image + "'");
    return image;
  }

  private static void assertSetBack(Replica replica, String why) throws SQLException {
    String before = replica.query("SELECT count(*) FROM __marmot_guard");
    assertThatThrownBy(replica::capture)
        .isInstanceOf(FileInDoubtException.class)
        .hasMessageFindingMatch(why)
        .hasMessageContaining("marmot reset");
    assertThatThrownBy(
            () -> {
              try (ApplyTransaction transaction = replica.store.begin()) {
                transaction.commit();
              }
            })
        .isInstanceOf(FileInDoubtException.class);
    replica.run("INSERT INTO t VALUES(99, 'the application can go on')");
    assertThat(replica.query("SELECT count(*) FROM __marmot_guard")).isEqualTo(before);
  }

  @Test
  void anEarlierPosition_isNoticed_byCaptureAndByApply() throws SQLException {
    Replica a = open(1, SCHEMA);
    Replica b = open(2, SCHEMA);
    a.run("INSERT INTO t VALUES(1, 'x')");
    a.publish(b);
    Path image = image(a);
    a.run("INSERT INTO t VALUES(2, 'y')");
    a.publish(b);
    a.run("restore from '" + image + "'", "INSERT INTO t VALUES(3, 'z'), (4, 'z'), (5, 'z')");
    assertSetBack(a, "and was at");
  }

  @Test
  void anEarlierStart_isNoticed_atTheSamePosition() throws SQLException {
    Replica a = open(1, SCHEMA);
    a.store.start("1 00");
    Path image = image(a);
    a.store.start("2 00");
    a.run("restore from '" + image + "'", "INSERT INTO t VALUES(3, 'z')");
    assertSetBack(a, "from another start");
  }

  @Test
  void aShorterChangeLog_isNoticed_atTheSamePosition() throws SQLException {
    Replica a = open(1, SCHEMA);
    a.run("INSERT INTO t VALUES(1, 'x')");
    Path image = image(a);
    a.run("INSERT INTO t VALUES(2, 'y'), (3, 'y')");
    assertThat(a.capture()).isPresent();
    a.run("restore from '" + image + "'", "INSERT INTO t VALUES(4, 'z')");
    assertThatThrownBy(a::capture)
        .isInstanceOf(FileInDoubtException.class)
        .hasMessageContaining("its change log ends with row 2, and had row 3");
  }

  /**
   * The position in the file has not moved, because the node's own change set is not applied yet.
   * Whoever looks first must stop, also when later inserts have made the log long enough again.
   */
  @ParameterizedTest
  @CsvSource({
    "origin, 1", "origin, 80", "capture, 1", "capture, 80",
    "applier, 1", "applier, 80", "watch, 1", "watch, 80"
  })
  void aRestoreThatUndoesCapturedRows_isNoticed_byWhoeverLooksFirst(String first, int later)
      throws SQLException {
    Replica a = open(1, SCHEMA);
    a.run(ROWS.formatted(1, 3));
    a.publish();
    Path image = image(a);
    a.run(ROWS.formatted(101, 150));
    assertThat(a.capture()).isPresent();
    a.run("restore from '" + image + "'", ROWS.formatted(201, 200 + later));
    switch (first) {
      case "origin" -> assertThatThrownBy(a.store::newestSeq);
      case "capture" -> assertThatThrownBy(a::capture);
      case "applier" -> assertThatThrownBy(() -> a.store.beginEchoes().close());
      default -> a.store.onCommit(() -> {});
    }
    await().atMost(Duration.ofMinutes(1)).until(() -> a.store.doubt().isPresent());
    assertSetBack(a, "of its change log|its change log ends");
  }

  /** Nothing of the undone rows has left the node, so the cluster can follow the file. */
  @Test
  void aRestoreThatUndoesOnlyRowsThatMarmotNeverSaw_losesNoLaterCommit() throws SQLException {
    Replica a = open(1, SCHEMA);
    Replica b = open(2, SCHEMA);
    try (Connection plain = DriverManager.getConnection("jdbc:sqlite:" + directory + "/plain")) {
      Statements.execute(plain, SCHEMA);
      for (Connection file : List.of(plain, a.application)) {
        try (Statement statement = file.createStatement()) {
          statement.execute(ROWS.formatted(1, 3));
          statement.execute("backup to '" + directory + "/image.db'");
          statement.execute(ROWS.formatted(101, 150));
          statement.execute("restore from '" + directory + "/image.db'");
          statement.execute(ROWS.formatted(201, 220));
        }
      }
      a.publish(b);
      assertThat(b.store.digests()).isEqualTo(b.digests(plain));
    }
  }

  /** SQLite goes on with a file that is in no directory any more. */
  @ParameterizedTest
  @ValueSource(strings = {"deleted", "replaced", "emptied"})
  void aFileThatIsNotThereAnyMore_isNoticed(String what) throws SQLException, IOException {
    Replica a = open(1, SCHEMA);
    a.run("INSERT INTO t VALUES(1, 'x')");
    assertThat(a.store.newestSeq()).isEqualTo(1);
    if ("emptied".equals(what)) {
      Files.write(a.file, new byte[0]); // as Laravel's migrate:fresh does
    } else {
      Files.move(a.file, directory.resolve("elsewhere.db"));
    }
    if ("replaced".equals(what)) {
      Files.copy(directory.resolve("elsewhere.db"), a.file);
    }
    assertThatThrownBy(a.store::newestSeq)
        .isInstanceOf(FileInDoubtException.class)
        .hasMessageContaining(a.file + " was " + what);
  }

  @Test
  void aFileThatIsReplacedByItself_isNone() throws SQLException {
    Replica a = open(1, SCHEMA);
    Replica b = open(2, SCHEMA);
    a.run("INSERT INTO t VALUES(1, 'x')");
    a.publish(b);
    a.run("restore from '" + image(a) + "'", "INSERT INTO t VALUES(2, 'y')");
    a.publish(b);
    assertThat(b.query("SELECT count(*) FROM t")).isEqualTo("2");
  }
}
