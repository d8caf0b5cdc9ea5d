package dev.marmot.node.control.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.proto.v1.HistoryReply;
import dev.marmot.proto.v1.MemberStatus;
import dev.marmot.proto.v1.NodeSeries;
import dev.marmot.proto.v1.NodeSummary;
import java.util.List;
import org.junit.jupiter.api.Test;

class MemberSamplesTest {
  private static final long SECOND = 1_000_000_000;

  private final MemberSamples samples = new MemberSamples();

  private static MemberStatus member(int node, long uptimeMillis, long rows) {
    return MemberStatus.newBuilder()
        .setNode(node)
        .setReachable(true)
        .setSummary(
            NodeSummary.newBuilder()
                .setUptimeMillis(uptimeMillis)
                .setAppliedRows(rows)
                .setDelayMedianMillis(rows == 0 ? 0 : 4))
        .build();
  }

  @Test
  void exactlyAnHour_isKept_andDatedFromThePresent() {
    for (long at = 0; at <= 7_200; at += 5) {
      samples.add(at * SECOND, List.of(member(1, at * 1_000, at)));
    }
    HistoryReply reply = samples.reply(7_202 * SECOND, 10_000_000).build();
    assertThat(reply.getTimesMillisList()).hasSize(721).startsWith(6_398_000L).endsWith(9_998_000L);
    assertThat(reply.getNodes(0).getAppliedPerSecondList()).hasSize(721).containsOnly(1.0);
  }

  @Test
  void rates_followTheMembersClock_andOutagesAndRestartsLeaveGaps() {
    List<MemberStatus> reports =
        List.of(
            member(2, 10_000, 0),
            member(2, 13_000, 300),
            member(2, 20_000, 1_000),
            member(2, 20_000, 1_000).toBuilder().setReachable(false).build(),
            member(2, 30_000, 2_000),
            member(2, 1_000, 9_000),
            member(2, 6_000, 9_050));
    long at = 0;
    for (MemberStatus report : reports) {
      at += 5 * SECOND;
      samples.add(at, List.of(report));
    }
    NodeSeries series = samples.reply(at, 0).getNodes(0);
    assertThat(series.getAppliedPerSecondList())
        .containsExactly(-1.0, 100.0, 100.0, -1.0, -1.0, -1.0, 10.0);
    assertThat(series.getLagP50MillisList()).containsExactly(-1.0, 4.0, 4.0, -1.0, 4.0, 4.0, 4.0);
  }

  @Test
  void lateMember_isPadded_andAWitnessIsLeftOut() {
    samples.add(0, List.of(member(1, 1, 1), member(3, 1, 1).toBuilder().setWitness(true).build()));
    samples.add(SECOND, List.of(member(1, 2, 1), member(4, 1, 1)));
    HistoryReply reply = samples.reply(SECOND, 0).build();
    assertThat(reply.getNodesList()).extracting(NodeSeries::getNode).containsExactly(1, 4);
    assertThat(reply.getNodes(1).getLagP50MillisList()).containsExactly(-1.0, 4.0);
  }
}
