package dev.marmot.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.raft.RaftNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Purging, restarting from a floor, and meeting a floor. */
@Tag("ci")
final class FloorTest {
  private static final LogId SHARD = LogId.shard(1);

  /** Three of them fill a segment, and only whole segments are purged. */
  private static final ByteString LARGE = ByteString.copyFrom(new byte[400_000]);

  @TempDir Path directory;
  private TestCluster cluster;

  @BeforeEach
  void create() throws IOException {
    cluster = new TestCluster(directory, 2);
    cluster.retain(4, 1L << 30);
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private long fill(int id, LogId log, int entries) {
    List<CompletionStage<LogPosition>> proposals = new ArrayList<>();
    for (int i = 0; i < entries; i++) {
      proposals.add(cluster.node(id).propose(log, LARGE));
    }
    long last = 0;
    for (CompletionStage<LogPosition> proposal : proposals) {
      last = Math.max(last, proposal.toCompletableFuture().join().index());
    }
    return last;
  }

  private void raise(LogId log, long index, long position, int... ids) {
    for (int id : ids) {
      RaftNode node = cluster.node(id);
      await().atMost(Duration.ofMinutes(1)).until(() -> node.committed(log) >= index);
      node.raiseFloor(log, new Floor(index, position));
    }
  }

  private void awaitFloor(int id, LogId log, long index) {
    await()
        .atMost(TestCluster.PATIENCE)
        .pollInterval(10, TimeUnit.MILLISECONDS)
        .untilAsserted(
            () -> assertThat(cluster.node(id).floor(log).index()).isGreaterThanOrEqualTo(index));
    // The floor comes first, the purge after it: until then others still get what is below.
    long below = cluster.node(id).floor(log).index() - 1;
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> cluster.node(id).read(log, below) instanceof OrderedLogs.Unavailable);
  }

  @Test
  void raiseFloor_purgesBelowIt_keepsSomeForOthers_restartGoesOnThere() throws IOException {
    cluster.start(1, 2, 3);
    cluster.awaitSettled();
    long last = fill(1, SHARD, 12);
    for (int id = 1; id <= 3; id++) {
      assertThat(cluster.node(id).floor(SHARD)).isEqualTo(Floor.NONE);
    }
    long start = System.nanoTime();
    long fifth = last - 7; // it begins a segment, however many elections came before
    raise(SHARD, fifth, 70, 1);
    awaitFloor(1, SHARD, fifth);
    System.out.printf("floor raised after %d ms%n", (System.nanoTime() - start) / 1_000_000);
    assertThat(cluster.node(1).floor(SHARD)).isEqualTo(new Floor(fifth, 70));
    long first = cluster.seen(1, SHARD).get(0).position().index();
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> cluster.node(1).read(SHARD, first) instanceof OrderedLogs.Unavailable);
    assertThat(cluster.node(1).read(SHARD, last))
        .as("above the floor")
        .isInstanceOf(OrderedLogs.Entry.class);
    assertThat(cluster.node(2).read(SHARD, first))
        .as("not purged here")
        .isInstanceOf(OrderedLogs.Entry.class);

    raise(SHARD, last, 90, 1);
    awaitFloor(1, SHARD, last - 4);
    Floor held = cluster.node(1).floor(SHARD);
    assertThat(cluster.node(1).committed(SHARD) + 1 - held.index()).isGreaterThanOrEqualTo(4);
    assertThat(held.position()).isEqualTo(90);
    cluster.node(1).raiseFloor(SHARD, new Floor(3, 10));

    cluster.stop(1);
    cluster.start(1);
    assertThat(cluster.node(1).floor(SHARD)).isEqualTo(held);
    assertThat(cluster.node(1).committed(SHARD)).isGreaterThanOrEqualTo(held.index() - 1);
    cluster.propose(2, SHARD, "after");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> cluster.seen(1, SHARD).stream().anyMatch(it -> it.text().equals("after")));
    assertThat(cluster.seen(1, SHARD))
        .extracting(it -> it.position().index())
        .allMatch(index -> index >= held.index());
    assertThat(cluster.recorder(1).skips()).isEmpty();
    assertThat(cluster.failures).isEmpty();
  }

  @Test
  void lagBehindFloor_waitsForTheNode_thenSkips() throws IOException {
    long last = leaveThirdNodeBehind();
    raise(SHARD, last, 50, 1, 2);
    int leader = cluster.leader(SHARD);
    awaitFloor(leader, SHARD, last - 6);
    long start = System.nanoTime();
    cluster.start(3);
    TestCluster.Recorder late = cluster.recorder(3);
    await().atMost(Duration.ofMinutes(1)).until(() -> late.asked().containsKey(SHARD));
    cluster.propose(1, SHARD, "meanwhile");
    assertThat(late.skips()).isEmpty();
    assertThat(cluster.node(3).committed(SHARD)).isLessThan(last);
    System.out.printf("asked after %d ms%n", (System.nanoTime() - start) / 1_000_000);
    start = System.nanoTime();
    late.caughtUp().complete(true);
    await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(10, TimeUnit.MILLISECONDS)
        .until(() -> cluster.seen(3, SHARD).stream().anyMatch(it -> it.text().equals("meanwhile")));
    System.out.printf("skipped after %d ms%n", (System.nanoTime() - start) / 1_000_000);
    Floor own = cluster.node(3).floor(SHARD);
    assertThat(late.skips().get(SHARD)).containsExactly(own);
    assertThat(own.position()).isEqualTo(50);
    assertThat(own.ahead()).as("remembered, also over a restart").isTrue();
    assertThat(cluster.seen(3, SHARD))
        .filteredOn(it -> !it.text().equals("early"))
        .allMatch(it -> it.position().index() >= own.index());
    reopenByWatchdog();
    cluster.propose(3, SHARD, "from the late one");
    Floor kept = cluster.node(3).floor(SHARD); // the leader's may have risen before it was reopened
    assertThat(kept.index()).isGreaterThanOrEqualTo(own.index());
    cluster.stop(3);
    cluster.start(3);
    assertThat(cluster.node(3).floor(SHARD)).isEqualTo(kept);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () ->
                cluster.seen(3, SHARD).stream()
                    .anyMatch(it -> it.text().equals("from the late one")));
    assertThat(cluster.failures).isEmpty();
  }

  @Test
  void stoppedAfterStoringTheLeadersFloor_goesOnFromIt() throws IOException {
    long last = leaveThirdNodeBehind();
    raise(SHARD, last, 50, 1);
    awaitFloor(1, SHARD, last - 6);
    Path floor = find(directory, "floor");
    Path late = directory.resolve("n3").resolve(directory.resolve("n1").relativize(floor));
    Files.copy(floor, late);

    cluster.start(3);
    cluster.propose(1, SHARD, "after");

    await()
        .atMost(TestCluster.PATIENCE)
        .until(() -> cluster.seen(3, SHARD).stream().anyMatch(it -> it.text().equals("after")));
    assertThat(cluster.failures).isEmpty();
  }

  @Test
  void floorArrivesWhileTheLogOpens_isMetAfterwards() throws Exception {
    long last = leaveThirdNodeBehind();
    raise(SHARD, last, 50, 1);
    awaitFloor(1, SHARD, last - 6);
    cluster.start(3);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> cluster.recorder(3).asked().containsKey(SHARD));
    LogCopy copy = cluster.ratisNode(3).copies().copy(SHARD);
    LogStateMachine before = Objects.requireNonNull(copy.machine());

    copy.ended(before, "the test has closed it");
    synchronized (copy.floor()) { // the opening waits here, for several heartbeats
      await()
          .atMost(Duration.ofMinutes(1))
          .during(Duration.ofSeconds(2))
          .until(() -> copy.machine() != before);
    }
    cluster.recorder(3).caughtUp().complete(true);

    await().atMost(TestCluster.PATIENCE).until(() -> cluster.node(3).committed(SHARD) >= last);
  }

  @Test
  void newcomerWithTheEntriesOfItsFormerLife_needsNoSnapshot() throws IOException {
    long last = leaveThirdNodeBehind();
    cluster.lose(3);
    cluster.startJoining(3, 1);
    cluster.node(1).transferLeadership(SHARD, new NodeId(2)).toCompletableFuture().join();
    await().atMost(TestCluster.PATIENCE).until(() -> cluster.node(3).committed(SHARD) >= last);
    raise(SHARD, last, 50, 2);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> cluster.node(2).read(SHARD, last - 11) instanceof OrderedLogs.Unavailable);

    cluster.join(1, 3);

    assertThat(cluster.recorder(3).asked()).isEmpty();
  }

  /** The same happens where the leader compacts its log between two entries of one message. */
  @Test
  void entryThatCannotBeReadOnce_doesNotStopTheSender() throws IOException {
    long last = leaveThirdNodeBehind();
    Path segment = find(directory.resolve("n1"), "log_%d-%d".formatted(last - 7, last - 6));
    Path aside = Files.move(segment, directory.resolve("aside"));
    // Ratis drops the segment from its cache only when later ones need the room.
    await()
        .atMost(TestCluster.PATIENCE)
        .untilAsserted(
            () -> {
              var unused = fill(1, SHARD, 1);
              assertThatThrownBy(() -> cluster.node(1).read(SHARD, last - 7))
                  .isInstanceOf(UncheckedIOException.class);
            });
    cluster.start(3);
    await().atMost(TestCluster.PATIENCE).until(() -> cluster.node(3).committed(SHARD) >= last - 9);
    await()
        .atMost(Duration.ofMinutes(1))
        .during(Duration.ofMillis(500))
        .until(() -> cluster.node(3).committed(SHARD) < last - 7);

    Files.move(aside, segment);

    await().atMost(TestCluster.PATIENCE).until(() -> cluster.node(3).committed(SHARD) >= last);
  }

  /** Node 1 leads the shard. Returns the last index, which the stopped node 3 lacks. */
  private long leaveThirdNodeBehind() throws IOException {
    cluster.start(1, 2, 3);
    cluster.awaitSettled();
    // What is moved by hand stays, so no proposal meets a change of leader.
    cluster.node(1).transferLeadership(SHARD, new NodeId(1)).toCompletableFuture().join();
    cluster.awaitLeaders();
    cluster.propose(1, SHARD, "early");
    cluster.awaitSeen(3, SHARD, "early");
    cluster.stop(3);
    return fill(1, SHARD, 12);
  }

  private static Path find(Path below, String name) throws IOException {
    try (Stream<Path> files = Files.walk(below)) {
      return files.filter(it -> it.endsWith(name)).findAny().orElseThrow();
    }
  }

  /** An answer that Ratis never fetches, as when the leader changes at the wrong moment. */
  private void reopenByWatchdog() {
    LogCopy copy = cluster.ratisNode(3).copies().copy(SHARD);
    LogStateMachine before = Objects.requireNonNull(copy.machine());
    var unused = before.meeting().meet(new NodeId(cluster.leader(SHARD)), 20);
    await().atMost(Duration.ofMinutes(1)).until(() -> copy.machine() != before);
    long committed = cluster.node(3).committed(SHARD);
    assertThat(committed).isGreaterThanOrEqualTo(cluster.node(3).floor(SHARD).index() - 1);
  }

  @Test
  void leaderChangesWhileBehind_askedAgain() throws IOException {
    cluster.start(1, 2, 3);
    cluster.awaitSettled();
    int late = 6 - cluster.leader(SHARD) - cluster.follower(SHARD);
    int other = cluster.follower(SHARD);
    int leader = cluster.leader(SHARD);
    cluster.stop(late);
    long last = fill(leader, SHARD, 12);
    // Only the leader purges: the next one has everything.
    raise(SHARD, last, 50, leader);
    awaitFloor(leader, SHARD, last - 6);
    cluster.start(late);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> cluster.recorder(late).asked().containsKey(SHARD));
    cluster.node(leader).transferLeadership(SHARD, new NodeId(other)).toCompletableFuture().join();
    await().atMost(TestCluster.PATIENCE).until(() -> cluster.node(late).committed(SHARD) >= last);
    assertThat(cluster.recorder(late).skips()).isEmpty();
    assertThat(cluster.seen(late, SHARD)).hasSize(12);
    assertThat(cluster.failures).isEmpty();
  }
}
