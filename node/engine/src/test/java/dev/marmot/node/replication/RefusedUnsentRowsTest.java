package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.marmot.node.replication.apply.ApplierOptions;
import dev.marmot.node.replication.origin.OriginOptions;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.bookkeeping.SchemaPace;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.snapshot.SqliteSnapshot;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A new constraint refuses rows that another node has not sent. Nodes with real files and threads
 * on logs in memory. A node is offline until it starts.
 */
@Timeout(300)
@Tag("ci")
final class RefusedUnsentRowsTest {
  private static final int ROW_COUNT = 101;

  private static final String PLAIN = "CREATE TABLE t(id INTEGER PRIMARY KEY, v TEXT)";
  private static final String ROWS = "SELECT * FROM t ORDER BY id";
  private static final String INDEXES = "SELECT name FROM sqlite_schema WHERE name='t_v'";

  private final List<Peer> nodes = new CopyOnWriteArrayList<>();
  private final LocalLogs logs = new LocalLogs(new Broadcast());
  @TempDir private Path directory;

  private final class Broadcast implements OrderedLogs.Listener {
    @Override
    public void committed(LogId log, LogPosition position, ByteString entry) {
      nodes.forEach(node -> node.replicator.committed(log, position, entry));
    }

    @Override
    public CompletionStage<Floor> behind(LogId log, Floor floor) {
      throw new AssertionError("nothing is compacted");
    }

    @Override
    public void skipped(LogId log, Floor floor) {
      throw new AssertionError("nothing is compacted");
    }
  }

  private final class Peer {
    final int id;
    final Side file;
    final Replicator replicator;

    Peer(int id) throws SQLException, IOException {
      this.id = id;
      StoreOptions options =
          StoreOptions.defaults("n" + id).withSchema(new SchemaPace(Duration.ZERO));
      file = Side.open(directory, id, options, PLAIN);
      var unused =
          file.store
              .kept()
              .archiveConflicts(directory.resolve("conflicts" + id), () -> Long.MAX_VALUE);
      OriginOptions sending = OriginOptions.DEFAULT.withInlineLimit(1 << 16);
      replicator = new Replicator(id, file.store, new Epochs(), sending, ApplierOptions.DEFAULT);
      nodes.add(this);
    }

    void assertLoggedAndWarned() {
      assertThat(file.conflicts().stream().map(it -> it.conflict().losing().keyHash()).distinct())
          .hasSize(ROW_COUNT);
      until(() -> !file.store.kept().removedRows().step());
      assertThat(file.store.kept().removedRows().warnings())
          .singleElement()
          .asString()
          .contains("101 in t");
    }

    void start() {
      replicator.start(logs, () -> false);
    }

    long flush() {
      return replicator.flush().toCompletableFuture().join();
    }

    /** Rows with this node's keys and the values that all nodes choose. */
    void insert(int rows) throws SQLException {
      file.run(
          "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<%d) REPLACE INTO t SELECT %d+i, 'v'||i FROM n"
              .formatted(rows, id * 1_000));
    }
  }

  @AfterEach
  void close() throws SQLException {
    nodes.forEach(node -> node.replicator.close());
    for (Peer node : nodes) {
      node.file.close();
    }
  }

  private static void until(Callable<Boolean> condition) {
    await()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(10))
        .atMost(Duration.ofMinutes(1))
        .until(condition);
  }

  private void assertEqualWith(int rows) throws SQLException {
    for (int round = 0; round < 2; round++) { // applying may resend rows
      long newest = nodes.stream().mapToLong(Peer::flush).max().orElseThrow();
      nodes.forEach(node -> node.replicator.reached(newest).join());
    }
    for (Peer node : nodes) {
      assertThat(node.file.query("SELECT count(v) FROM t")).isEqualTo(String.valueOf(rows));
      assertThat(node.file.query(ROWS)).isEqualTo(nodes.get(0).file.query(ROWS));
    }
  }

  /** The first node adds a constraint that refuses rows which the second wrote offline. */
  private static void constrain(Peer author, Peer offline) throws SQLException {
    author.insert(ROW_COUNT);
    offline.insert(ROW_COUNT);
    author.start();
    author.flush();
    author.file.run("CREATE UNIQUE INDEX t_v ON t(v)");
    until(() -> author.file.store.schema().made() == 1);
  }

  @Test
  void schemaChange_movesThemToTheConflictLog_andWarns() throws Exception {
    Peer one = new Peer(1);
    Peer two = new Peer(2);
    constrain(one, two);
    two.start();

    assertEqualWith(ROW_COUNT);
    assertThat(two.file.query(INDEXES)).isEqualTo("t_v");
    assertThat(two.file.query("SELECT max(id) FROM t")).isEqualTo("1101");
    two.assertLoggedAndWarned();
  }

  @Test
  void snapshot_movesThemToTheConflictLog_andWarns() throws Exception {
    Peer one = new Peer(1);
    Peer two = new Peer(2);
    constrain(one, two);
    two.file.run("UPDATE t SET v='same'", "INSERT INTO t VALUES(2000, 'same')");
    LocalLogs none = new LocalLogs(two.replicator);
    none.cutOff = true;
    two.replicator.start(none, () -> false);
    try (Donation donation = one.replicator.donate(Donation.Purpose.ANOTHER_NODE)) {
      until(donation::step);
      SqliteSnapshot snapshot = SqliteSnapshot.open(((SqliteSnapshot) donation.seal()).path());
      assertThat(two.replicator.install(snapshot).toCompletableFuture().join()).isTrue();
      assertThat(two.file.query("SELECT count(*), sum(id<2000) FROM t")).isEqualTo("102|101");
      two.assertLoggedAndWarned();
    }
  }
}
