package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.marmot.node.replication.Donation.Purpose;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that holds a large row back does not know what the order log put under its key. */
@Tag("slow")
class HeldBackDonorTest {
  private static final Duration SOON = Duration.ofSeconds(60);

  @TempDir private Path directory;
  private Side side;

  @BeforeEach
  void holdARowBack() throws SQLException {
    side = Side.open(directory, 1, "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");

    side.start();
    side.run("INSERT INTO t VALUES(1,'old'),(2,2)");
    rest(0);
    side.run("UPDATE t SET v=zeroblob(9000000) WHERE id=1", "INSERT INTO t VALUES(3,3)");
    rest(1);
  }

  private void rest(int heldBack) {
    await().atMost(SOON).until(() -> side.store.heldBackRows() == heldBack);
    await().atMost(SOON).until(() -> side.store.pendingChanges() == 0);
  }

  @AfterEach
  void close() throws SQLException {
    assertThat(side.replicator.error()).isEmpty();
    side.close();
  }

  /** Ids and sizes in the snapshot, once it is complete. */
  private String snapshot(Purpose purpose) throws SQLException {
    try (Donation donation = side.replicator.donate(purpose)) {
      await().atMost(SOON).until(donation::step);
      Path file = ((SqliteSnapshot) donation.seal()).path();
      try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file);
          Statement statement = connection.createStatement();
          ResultSet rows =
              statement.executeQuery("SELECT group_concat(id||':'||length(v),' ') FROM t")) {
        return rows.getString(1);
      }
    }
  }

  @Test
  void snapshotForAnotherNode_isRefusedWithAReason_untilTheRowIsSent() throws SQLException {
    assertThatThrownBy(() -> side.replicator.donate(Purpose.ANOTHER_NODE))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageStartingWith("cannot make a snapshot of this node: 1 of its rows are larger");

    side.run("UPDATE t SET v=1 WHERE id=1");
    rest(0);
    assertThat(snapshot(Purpose.ANOTHER_NODE)).isEqualTo("1:1 2:1 3:1");
  }

  @Test
  void snapshotAsALastResort_isCompleteWithoutTheRow_whichStaysHere() throws SQLException {
    assertThat(snapshot(Purpose.LAST_RESORT)).isEqualTo("2:1 3:1");
    rest(1);
    assertThat(snapshot(Purpose.LAST_RESORT)).isEqualTo("2:1 3:1");
    assertThat(side.query("SELECT id,length(v) FROM t")).isEqualTo("1|9000000 2|1 3|1");
    assertThat(side.conflicts()).isEmpty();

    side.run("UPDATE t SET v=1 WHERE id=1");
    rest(0);
    assertThat(snapshot(Purpose.ANOTHER_NODE)).isEqualTo("1:1 2:1 3:1");
  }

  @Test
  void backup_hasTheRow() throws SQLException {
    assertThat(snapshot(Purpose.BACKUP)).isEqualTo("1:9000000 2:1 3:1");
  }

  /** Its own change sets come back while the copy is made. */
  @Test
  void backup_hasWhatWasOnItsWay() throws SQLException {
    for (int i = 10; i < 20; i++) {
      side.run("UPDATE t SET v=" + i + " WHERE id=2");
      assertThat(snapshot(Purpose.BACKUP)).isEqualTo("1:9000000 2:2 3:1");
    }
  }
}
