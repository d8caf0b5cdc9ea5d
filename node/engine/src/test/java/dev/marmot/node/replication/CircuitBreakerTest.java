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
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.bookkeeping.SchemaPace;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.snapshot.SqliteSnapshot;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes with real files and threads on logs in memory. A node is offline until it starts. */
@Timeout(300)
@Tag("ci")
final class CircuitBreakerTest {
  private static final int LIMIT = 100;
  private static final String UNIQUE = "CREATE TABLE t(id INTEGER PRIMARY KEY, v TEXT UNIQUE)";

  /** Rows without a value, which every node has from the start. */
  private static final String OLD_ROWS =
      "WITH RECURSIVE n(i) AS (SELECT 1001 UNION ALL SELECT i+1 FROM n WHERE i<5300) INSERT INTO t(id) SELECT i FROM n WHERE i%1000 BETWEEN 1 AND 300";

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
    final int limit;
    Side file;
    final Epochs epochs = new Epochs();
    volatile Replicator replicator;

    Peer(int id, int limit, String... table) throws SQLException {
      this.id = id;
      this.limit = limit;
      file =
          open(
              Stream.concat(
                      Stream.of(table), Stream.of("CREATE TABLE other(id INTEGER PRIMARY KEY)"))
                  .toArray(String[]::new));
      replicator = newReplicator();
      nodes.add(this);
    }

    private Side open(String... schema) throws SQLException {
      StoreOptions options =
          StoreOptions.defaults("n" + id).withSchema(new SchemaPace(Duration.ZERO));
      return Side.open(directory, id, options, schema);
    }

    /** Rows travel in the order log, so that a restart needs no index of chunks. */
    private Replicator newReplicator() {
      OriginOptions sending = OriginOptions.DEFAULT.withInlineLimit(1 << 16);
      Replicator made = new Replicator(id, file.store, epochs, sending, ApplierOptions.DEFAULT);
      made.breaker().limit(limit);
      return made;
    }

    void start() {
      replicator.start(logs, () -> false);
    }

    void restart() throws SQLException {
      replicator.close();
      file.close();
      file = open();
      replicator = newReplicator();
      start();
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

    /** Gives those values to old rows. */
    void update(int rows) throws SQLException {
      file.run(
          "UPDATE t SET v='v'||(id%%1000) WHERE id-%d BETWEEN 1 AND %d"
              .formatted(id * 1_000, rows));
    }

    Removals stopped() {
      until(() -> replicator.breaker().waiting().isPresent());
      return replicator.breaker().waiting().orElseThrow();
    }

    Optional<Removals> retry() {
      return replicator.breaker().retry().toCompletableFuture().join();
    }

    Optional<Removals> accept(Removals shown) {
      return replicator
          .breaker()
          .accept(shown.position(), shown.rows().size())
          .toCompletableFuture()
          .join();
    }

    List<Conflict> conflicts() {
      return file.conflicts().stream().map(LoggedConflict::conflict).toList();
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

  /** The second node's rows displace old rows of the first. */
  private static void collide(Peer first, Peer second, int rows) throws SQLException {
    first.update(rows);
    second.update(rows);
    first.start();
    first.flush();
    second.start();
  }

  private void assertEqualWith(int rows) throws SQLException {
    for (int round = 0; round < 2; round++) { // applying may resend rows
      long newest = nodes.stream().mapToLong(Peer::flush).max().orElseThrow();
      nodes.forEach(node -> node.replicator.reached(newest).join());
    }
    for (Peer node : nodes) {
      assertThat(node.file.query("SELECT count(v) FROM t")).isEqualTo(String.valueOf(rows));
      assertThat(node.file.query(ROWS)).isEqualTo(nodes.get(0).file.query(ROWS));
      assertThat(node.replicator.breaker().state()).isEmpty();
    }
  }

  @Test
  void exactlyTheLimit_passes() throws Exception {
    Peer one = new Peer(1, LIMIT, UNIQUE, OLD_ROWS);
    collide(one, new Peer(2, LIMIT, UNIQUE, OLD_ROWS), LIMIT);
    assertEqualWith(LIMIT);
    assertThat(one.conflicts()).hasSize(LIMIT);
  }

  @Test
  void oneMore_stopsUncommitted_alsoAfterARestart_untilAccepted() throws Exception {
    Peer one = new Peer(1, LIMIT, UNIQUE, OLD_ROWS);
    Peer two = new Peer(2, LIMIT, UNIQUE, OLD_ROWS);
    collide(one, two, LIMIT + 1);
    Removals shown = one.stopped();
    assertThat(shown.advice()).contains("101 of table t", "UNIQUE", "accept " + shown.position());
    assertThat(two.stopped().position()).isEqualTo(shown.position());
    assertThat(one.retry()).contains(shown);
    one.restart();
    assertThat(one.stopped()).isEqualTo(shown);
    assertThat(one.file.query("SELECT count(*), max(id) FROM t WHERE v NOT NULL"))
        .isEqualTo("101|1101");
    assertThat(one.conflicts()).isEmpty();

    for (Peer node : nodes) {
      assertThat(node.accept(shown)).isEmpty();
    }
    assertEqualWith(LIMIT + 1);
    assertThat(one.conflicts()).containsExactlyInAnyOrderElementsOf(shown.rows());
    assertThat(two.conflicts()).hasSize(LIMIT + 1);
  }

  @Test
  void stoppedNode_sendsItsWrites_andDoesNotRepeatTheStep() throws Exception {
    Peer one = new Peer(1, LIMIT, UNIQUE, OLD_ROWS);
    Peer two = new Peer(2, CircuitBreaker.NO_LIMIT, UNIQUE, OLD_ROWS);
    collide(one, two, LIMIT + 1);
    Removals shown = one.stopped();
    for (int i = 1; i <= 6; i++) { // more change sets than may be in flight
      one.file.run("INSERT INTO other VALUES(" + i + ")");
      String count = String.valueOf(i);
      until(() -> two.file.query("SELECT count(*) FROM other").equals(count));
    }
    assertThat(one.stopped()).isSameAs(shown);
  }

  @Test
  void rowsCorrectedOnOneNode_stayOnAll_althoughTheOthersAccept() throws Exception {
    Peer one = new Peer(1, LIMIT, UNIQUE, OLD_ROWS);
    Peer two = new Peer(2, LIMIT, UNIQUE, OLD_ROWS);
    Peer three = new Peer(3, LIMIT, UNIQUE, OLD_ROWS);
    collide(one, two, LIMIT + 1);
    Removals shown = one.stopped();
    one.file.run("UPDATE t SET v=v||' kept' WHERE v NOT NULL");
    assertThat(one.retry()).isEmpty();
    assertThat(two.accept(two.stopped())).isEmpty();
    assertThat(three.accept(shown)).isEmpty(); // before it gets there
    three.start();
    assertEqualWith(2 * (LIMIT + 1));
  }

  @Test
  void changeSetsOfOneTransaction_countAlone_andThoseBeforeTheStopAreApplied() throws Exception {
    Peer late = new Peer(4, LIMIT, UNIQUE, OLD_ROWS);
    int[] sizes = {60, 60, LIMIT + 1, LIMIT + 1};
    int[] ids = {1, 2, 3, 5};
    List<Peer> writers = new CopyOnWriteArrayList<>();
    for (int i = 0; i < ids.length; i++) {
      writers.add(new Peer(ids[i], CircuitBreaker.NO_LIMIT, UNIQUE, OLD_ROWS));
      writers.get(i).update(sizes[i]);
    }
    for (Peer writer : writers) {
      writer.start();
      writer.flush();
    }
    late.start();
    assertThat(late.stopped().rows()).hasSize(LIMIT + 1);
    assertThat(late.conflicts()).hasSize(120);
    assertThat(late.file.query("SELECT min(id), max(id) FROM t WHERE v NOT NULL"))
        .isEqualTo("3001|3101");
  }

  @Test
  void acceptance_doesNotCoverManyMoreRowsThanWereShown() throws Exception {
    Peer one = new Peer(1, LIMIT, UNIQUE, OLD_ROWS);
    collide(one, new Peer(2, LIMIT, UNIQUE, OLD_ROWS), 300);
    Removals shown = one.stopped();
    assertThat(one.accept(new Removals(shown.position(), shown.rows().subList(0, 199))))
        .isPresent();
    assertThat(one.accept(new Removals(shown.position(), shown.rows().subList(0, 200)))).isEmpty();
  }

  @Test
  void theSameImportOnTwoNodes_isNotCounted() throws Exception {
    Peer one = new Peer(1, LIMIT, UNIQUE);
    Peer two = new Peer(2, LIMIT, UNIQUE);
    one.insert(3 * LIMIT);
    two.insert(3 * LIMIT);
    nodes.forEach(Peer::start);

    assertEqualWith(3 * LIMIT);
    assertThat(one.conflicts()).hasSize(3 * LIMIT);
  }

  @Test
  void whatApplicationsReplaceOverwriteOrDelete_isNotCounted() throws Exception {
    Peer one = new Peer(1, LIMIT, UNIQUE);
    Peer two = new Peer(2, LIMIT, UNIQUE);
    for (Peer node : nodes) {
      node.insert(200);
      node.file.run("UPDATE t SET id=id%1000"); // the same keys on both
    }
    nodes.forEach(Peer::start);
    assertEqualWith(200);
    two.insert(200); // REPLACE deletes all rows
    assertEqualWith(200);
    one.file.run("DELETE FROM t");
    assertEqualWith(0);
  }

  /** The first node adds a constraint that refuses rows which the second wrote offline. */
  private static void constrain(Peer author, Peer offline) throws SQLException {
    author.insert(LIMIT + 1);
    offline.insert(LIMIT + 1);
    author.start();
    author.flush();
    author.file.run("CREATE UNIQUE INDEX t_v ON t(v)");
    until(() -> author.file.store.schema().made() == 1);
  }

  @Test
  void rowsThatANewConstraintRefuses_stop_andEndInTheConflictLog() throws Exception {
    Peer one = new Peer(1, LIMIT, PLAIN);
    Peer two = new Peer(2, LIMIT, PLAIN);
    constrain(one, two);
    two.start();
    Removals shown = two.stopped();
    assertThat(shown.summary()).contains("101 of table t", "schema change");
    assertThat(two.file.query(INDEXES)).isEmpty();
    assertThat(two.file.query("SELECT count(*) FROM t")).isEqualTo("202");
    Removals rejected = one.stopped(); // the rows have gone out meanwhile
    assertThat(one.accept(rejected)).isEmpty();
    assertThat(two.accept(shown)).isEmpty();
    assertEqualWith(LIMIT + 1);
    assertThat(two.file.query("SELECT max(id) FROM t")).isEqualTo("1101");
    assertThat(two.conflicts()).containsAll(shown.rows());
  }

  @Test
  void rowsCorrectedForANewConstraint_stay() throws Exception {
    Peer one = new Peer(1, LIMIT, PLAIN);
    Peer two = new Peer(2, LIMIT, PLAIN);
    constrain(one, two);
    two.start();
    two.stopped();
    Removals rejected = one.stopped();
    two.file.run("UPDATE t SET v=v||' kept' WHERE id>2000");
    assertThat(two.retry()).isEmpty();
    two.flush(); // the manual's procedure waits here, too
    assertThat(one.accept(rejected)).isEmpty();
    assertEqualWith(2 * (LIMIT + 1));
    assertThat(two.file.query(INDEXES)).isEqualTo("t_v");
  }

  @Test
  void snapshotWhoseSchemaRefusesPendingRows_waitsUntilAccepted() throws Exception {
    Peer one = new Peer(1, LIMIT, PLAIN);
    Peer two = new Peer(2, LIMIT, PLAIN);
    constrain(one, two);
    two.file.run("UPDATE t SET v='same'", "INSERT INTO t VALUES(2000, 'same')");
    LocalLogs none = new LocalLogs(two.replicator);
    none.cutOff = true;
    two.replicator.start(none, () -> false);
    try (Donation donation = one.replicator.donate(Donation.Purpose.ANOTHER_NODE)) {
      until(donation::step);
      SqliteSnapshot snapshot = SqliteSnapshot.open(((SqliteSnapshot) donation.seal()).path());
      CompletableFuture<Boolean> installed = two.replicator.install(snapshot).toCompletableFuture();
      Removals shown = two.stopped();
      assertThat(shown.rows()).hasSize(LIMIT + 1);
      assertThat(two.file.query("SELECT count(*), min(id) FROM t")).isEqualTo("102|2000");
      assertThat(two.file.query(INDEXES)).isEmpty();
      assertThat(installed).isNotDone();
      assertThat(two.accept(shown)).isEmpty();
      assertThat(installed.join()).isTrue();
      assertThat(two.file.query("SELECT count(*), sum(id<2000) FROM t")).isEqualTo("102|101");
      assertThat(two.conflicts()).containsAll(shown.rows());
    }
  }
}
