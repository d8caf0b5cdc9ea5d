package dev.marmot.node.failover.primary;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.raft.NodeId;
import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SoleWriterTest {
  private final SoleWriter writer = new SoleWriter();
  private final Map<Integer, LastApplied> applied = new HashMap<>();
  private long now;

  @Test
  void nodeThatSendsNearlyAll_isChosen_afterTwoPeriods() {
    assertThat(run(8, 0, 50, 1)).isEmpty();
    assertThat(run(5, 0, 50, 1)).contains(new NodeId(2));
    assertThat(run(3_600, 0, 0, 0)).contains(new NodeId(2));
  }

  @Test
  void severalWriters_orFewCommits_chooseNobody() {
    assertThat(run(150, 0, 0, 1)).isEmpty();
    assertThat(run(600, 10, 80, 0)).isEmpty();
  }

  @Test
  void writersThatTakeTurns_moveTheLeaderAtMostEveryFiveMinutes() {
    Optional<NodeId> leader = Optional.empty();
    int moves = 0;
    for (int second = 0; second < 1_200; second++) {
      int first = second / 20 % 2;
      Optional<NodeId> preferred = run(1, 50 * first, 50 * (1 - first), 0);
      if (preferred.isPresent() && !preferred.equals(leader)) {
        leader = preferred;
        moves++;
      }
    }
    assertThat(moves).isBetween(1, 4);
  }

  @Test
  void formerWriter_isDropped_beforeTheNextIsChosen() {
    assertThat(run(400, 50, 0, 0)).contains(new NodeId(1));
    assertThat(run(6, 0, 0, 50)).isEmpty();
    assertThat(run(10, 0, 0, 50)).contains(new NodeId(3));
  }

  @Test
  void restartedWriter_isCountedFromItsNewEpoch() {
    assertThat(run(60, 50, 0, 0)).contains(new NodeId(1));
    applied.put(1, new LastApplied(2, 0, 0, LogRow.NONE, 0));
    assertThat(run(6, 50, 0, 0)).contains(new NodeId(1));
    assertThat(run(10, 20, 20, 0)).isEmpty();
  }

  /** Each node sends so many change sets a second. */
  private Optional<NodeId> run(int seconds, int... rates) {
    Optional<NodeId> preferred = Optional.empty();
    for (int second = 0; second < seconds; second++) {
      for (int node = 1; node <= rates.length; node++) {
        LastApplied last = applied.getOrDefault(node, LastApplied.NONE);
        applied.put(
            node,
            new LastApplied(last.epoch(), last.number() + rates[node - 1], 0, LogRow.NONE, 0));
      }
      now += 1_000;
      preferred = writer.look(now, Map.copyOf(applied));
    }
    return preferred;
  }
}
