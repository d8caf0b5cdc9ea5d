package dev.marmot.node.replication.retention;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.marmot.node.replication.LocalLogs;
import dev.marmot.node.replication.Side;
import dev.marmot.node.replication.order.Floors;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.sqlite.ProtocolRules;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A file that stands before everything meets floors. */
class SkipsTest {
  private static final LogId SHARD = LogId.shard(1);
  private static final Floor REACHED = new Floor(3, -1);
  private static final Floor AHEAD = new Floor(9, 40);

  @TempDir private Path directory;
  private Side side;
  private Skips skips;
  private LocalLogs logs;

  @BeforeEach
  void open() throws Exception {
    side = Side.open(directory, 1, "CREATE TABLE t(id INTEGER PRIMARY KEY)");
    skips = new Skips(side.store, ProtocolRules.ALL);
    logs = side.logs;
  }

  @AfterEach
  void close() throws Exception {
    side.close();
  }

  private CompletableFuture<Floor> behind(LogId log, Floor floor) {
    return skips.behind(log, floor).toCompletableFuture();
  }

  @Test
  void stateIsThere_skips() {
    CompletableFuture<Floor> allowed = behind(SHARD, REACHED);
    skips.step(logs);
    assertThat(allowed).isCompletedWithValue(REACHED);
    assertThat(skips.needed()).isEqualTo(-1);
  }

  @Test
  void mirrorNeedsTheEntries_waitsForIt() {
    AtomicBoolean caughtUp = new AtomicBoolean();
    skips = new Skips(side.store, position -> caughtUp.get(), ProtocolRules.ALL);
    CompletableFuture<Floor> allowed = behind(SHARD, REACHED);
    skips.step(logs);
    assertThat(allowed).isNotDone();
    caughtUp.set(true);
    skips.step(logs);
    assertThat(allowed).isCompletedWithValue(REACHED);
  }

  @Test
  void stateIsNotThere_waitsForASnapshot() {
    CompletableFuture<Floor> allowed = behind(SHARD, AHEAD);
    skips.step(logs);
    assertThat(allowed).isNotDone();
    assertThat(skips.needed()).isEqualTo(40);
  }

  @Test
  void donorOfTheSnapshotWaits_skipsBeforeTheState_andSaysSo() {
    CompletableFuture<Floor> allowed = behind(SHARD, AHEAD);
    skips.donorWaits(40);
    skips.step(logs);
    assertThat(allowed).isCompletedWithValue(new Floor(9, 40, true));
  }

  @Test
  void donorStandsBeforeTheFloor_orWaitsNoMore_noSkip() {
    CompletableFuture<Floor> allowed = behind(SHARD, AHEAD);
    skips.donorWaits(39);
    skips.step(logs);
    skips.donorWaits(40);
    skips.donorWaits(-1);
    skips.step(logs);
    assertThat(allowed).isNotDone();
  }

  @Test
  void floorMovesOn_theFormerQuestionIsAnsweredWithIt() {
    CompletableFuture<Floor> lower = behind(SHARD, new Floor(5, 20));
    CompletableFuture<Floor> higher = behind(SHARD, AHEAD);
    skips.donorWaits(40);
    skips.step(logs);
    assertThat(lower).isCompletedWithValue(new Floor(5, 20, true));
    assertThat(higher).isCompletedWithValue(AHEAD.beforeState());
  }

  @Test
  void anotherLeaderHadWhatWasMissing_noSnapshotIsNeeded() {
    CompletableFuture<Floor> allowed = behind(SHARD, AHEAD);
    for (int i = 0; i < AHEAD.index(); i++) {
      assertThat(skips.needed()).isEqualTo(40);
      var unused = logs.propose(SHARD, ByteString.EMPTY);
      skips.step(logs);
    }
    assertThat(skips.needed()).isEqualTo(-1);
    assertThat(allowed).isCancelled();
  }

  @Test
  void copyBeforeItsState_mayLead() {
    logs.floors.put(LogId.ORDER, new Floor(8, 7));
    logs.floors.put(SHARD, AHEAD.beforeState());
    assertThat(Floors.needed(logs)).isEqualTo(40);
    assertThat(Floors.behind(logs, 7)).isEmpty();
    assertThat(Floors.behind(logs, 6)).isEqualTo(Set.of(LogId.ORDER));
  }
}
