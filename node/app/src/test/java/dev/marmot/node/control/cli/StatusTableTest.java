package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.proto.v1.MemberStatus;
import dev.marmot.proto.v1.StatusReply;
import org.junit.jupiter.api.Test;

class StatusTableTest {
  @Test
  void position_isADashWhenUnknown_andZeroIsOne() {
    String text =
        StatusTable.render(
            StatusReply.newBuilder()
                .addMembers(member(2, -1))
                .addMembers(member(3, 0))
                .setPositionIndex(-1)
                .build());
    assertThat(text)
        .containsPattern("position +- ")
        .containsPattern("n2 +beta +yes +- ")
        .containsPattern("n3 +beta +yes +0 ");
  }

  @Test
  void eachVersionAndTheFormatAreShown() {
    String text =
        StatusTable.render(
            StatusReply.newBuilder()
                .setClusterFormat(3)
                .addMembers(member(2, 5).toBuilder().setVersion("1.0.0").setSupportedFormat(3))
                .addMembers(member(3, 5))
                .build());
    assertThat(text)
        .containsPattern("format +3")
        .containsPattern("n2 +beta +yes +5 +1.0.0 +3 ")
        .containsPattern("n3 +beta +yes +5 +- +- ");
  }

  @Test
  void whatANodeWaitsFor_isTold() {
    assertThat(StatusTable.render(StatusReply.newBuilder().addReasons("no leader").build()))
        .matches("(?s)[^\\n]*not ready: no leader\\n.*");
  }

  private static MemberStatus member(int node, long position) {
    return MemberStatus.newBuilder()
        .setNode(node)
        .setAddress("beta")
        .setReachable(true)
        .setPosition(position)
        .setReason("x")
        .build();
  }
}
