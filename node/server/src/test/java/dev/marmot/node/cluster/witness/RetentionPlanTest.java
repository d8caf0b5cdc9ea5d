package dev.marmot.node.cluster.witness;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.proto.v1.LogFloor;
import dev.marmot.proto.v1.LogNeedsReply;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.NodeId;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RetentionPlanTest {
  private static final LogId SHARD = LogId.shard(1);

  /** A server whose logs begin ten entries below its position. */
  private static RetentionPlan.ServerReport server(
      int id, long position, boolean reachable, boolean abandoned) {
    LogFloor floor =
        LogFloor.newBuilder().setIndex(position - 10).setPosition(position - 5).build();
    LogNeedsReply needs =
        LogNeedsReply.newBuilder()
            .setPosition(position)
            .putFloors(0, floor)
            .putFloors(1, floor)
            .build();
    return new RetentionPlan.ServerReport(new NodeId(id), Optional.of(needs), reachable, abandoned);
  }

  private static RetentionPlan plan(boolean full, RetentionPlan.ServerReport... servers) {
    return RetentionPlan.of(List.of(servers), full);
  }

  @Test
  void anAbsentServer_holdsCompactionBack() {
    RetentionPlan plan = plan(false, server(1, 100, false, false), server(2, 900, true, false));
    assertThat(plan.floors()).containsEntry(SHARD, new Floor(90, 95)).hasSize(2);
    assertThat(plan.abandoned()).isEmpty();
  }

  @Test
  void aServerThatWasNotHeardSinceTheStart_needsEverything() {
    RetentionPlan.ServerReport unheard =
        new RetentionPlan.ServerReport(new NodeId(1), Optional.empty(), false, false);
    assertThat(plan(false, unheard, server(2, 900, true, false)).floors()).isEmpty();
    assertThat(plan(true, unheard, server(2, 900, true, false)).abandoned())
        .containsExactly(new NodeId(1));
  }

  @Test
  void atTheLimit_onlyServersBehindTheDonorsLogsAreGivenUp() {
    RetentionPlan plan =
        plan(
            true,
            server(1, 100, true, false),
            server(2, 900, true, false),
            server(4, 897, false, false));
    assertThat(plan.abandoned()).containsExactly(new NodeId(1));
    assertThat(plan.floors()).containsEntry(SHARD, new Floor(887, 892));
  }

  @Test
  void withoutADonor_nothingIsGivenUp() {
    assertThat(plan(true, server(1, 100, false, true), server(2, 900, false, false)).abandoned())
        .isEmpty();
    assertThat(plan(true, server(1, 100, true, false), server(2, 900, false, false)).floors())
        .containsEntry(SHARD, new Floor(90, 95));
  }

  @Test
  void anAbandonedServer_countsAgainWhenItAnswers() {
    assertThat(plan(false, server(1, 100, false, true), server(2, 900, true, false)).floors())
        .containsEntry(SHARD, new Floor(890, 895));
    assertThat(plan(false, server(1, 100, true, true), server(2, 900, true, false)).floors())
        .containsEntry(SHARD, new Floor(90, 95));
  }
}
