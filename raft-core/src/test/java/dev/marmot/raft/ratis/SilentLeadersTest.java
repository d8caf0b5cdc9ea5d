package dev.marmot.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.raft.LogId;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.ratis.SilentLeaders.Patience;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SilentLeadersTest {
  private static final List<NodeId> VOTERS =
      IntStream.rangeClosed(1, 3).mapToObj(NodeId::new).toList();

  private static int turn(int log, int silent, int self) {
    LogId id = log == 0 ? LogId.ORDER : LogId.shard(log);
    return Patience.turn(id, VOTERS, new NodeId(silent), new NodeId(self));
  }

  @Test
  void followers_standOneAfterTheOther_inAnotherOrderInTheNextLog() {
    for (int silent = 1; silent <= 3; silent++) {
      int gone = silent;
      for (int log = 0; log < 4; log++) {
        int in = log;
        assertThat(IntStream.rangeClosed(1, 3).filter(node -> node != gone))
            .extracting(node -> turn(in, gone, node))
            .containsExactlyInAnyOrder(0, 1);
      }
      int other = gone == 1 ? 2 : 1;
      assertThat(turn(1, gone, other)).isNotEqualTo(turn(2, gone, other));
    }
  }

  @Test
  void lookAgain_isInTimeForTheFirstToStand_andOftenOnlyThen() {
    assertThat(Patience.lookAgain(0)).isEqualTo(500);
    assertThat(Patience.lookAgain(1_200)).isEqualTo(200);
    assertThat(Patience.lookAgain(1_400)).isEqualTo(50);
    assertThat(Patience.lookAgain(4_001)).isEqualTo(500);
  }

  @Test
  void quiet_isLongerThanALeaderEverIs_shortAfterARefusal_andLeftToRatisInTheEnd() {
    assertThat(Patience.quiet(1_399, true, true, 0)).isEmpty();
    assertThat(Patience.quiet(1_400, true, true, 0)).hasValue(1_400);
    assertThat(Patience.quiet(1_400, true, true, 1)).isEmpty();
    assertThat(Patience.quiet(1_650, true, true, 1)).hasValue(1_650);
    assertThat(Patience.quiet(1_650, false, true, 0)).hasValue(200);
    assertThat(Patience.quiet(4_001, true, true, 0)).isEmpty();
  }

  @Test
  void quiet_withoutATimerOfRatis_neverGivesUp() {
    assertThat(Patience.quiet(1_399, true, false, 0)).isEmpty();
    assertThat(Patience.quiet(1_400, true, false, 0)).hasValue(1_400);
    assertThat(Patience.quiet(4_001, true, false, 0)).hasValue(200);
    assertThat(Patience.quiet(3_600_000, true, false, 20)).hasValue(5_200);
  }
}
