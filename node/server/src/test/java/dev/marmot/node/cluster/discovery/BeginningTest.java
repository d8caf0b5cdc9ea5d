package dev.marmot.node.cluster.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.cluster.identity.Identities;
import dev.marmot.proto.v1.RollReply;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What a node without raft logs makes of who answers. */
final class BeginningTest {
  private static final List<Member> THREE = List.of(node(1), node(2), node(3));

  private static Member node(int id) {
    return new Member(new NodeId(id), "host" + id, 1);
  }

  private static RollReply looking(Member node) {
    return RollReply.newBuilder().setSelf(Identities.address(node)).build();
  }

  private static List<RollReply> running(boolean knowsAsker) {
    return List.of(
        looking(node(1)).toBuilder()
            .setBegan(true)
            .setKnowsAsker(knowsAsker)
            .addAllFounders(THREE.stream().map(Identities::address).toList())
            .build());
  }

  @Test
  void ofAllGroupsThatSeeEachOther_onlyOneWithAllFoundersBegins() {
    for (int set = 1; set < 64; set++) {
      int bits = set;
      List<Member> group =
          IntStream.rangeClosed(1, 6)
              .filter(id -> ((bits >> (id - 1)) & 1) != 0)
              .mapToObj(BeginningTest::node)
              .toList();
      for (Member self : group) {
        Beginning decided =
            Beginning.of(self, 3, group.stream().map(BeginningTest::looking).toList());
        if (group.containsAll(THREE) && THREE.contains(self)) {
          assertThat(decided).isEqualTo(new Beginning.Founding(THREE));
        } else {
          assertThat(decided).isInstanceOf(Beginning.Undecided.class);
        }
      }
    }
  }

  @Test
  void founderThatLostItsDisk_joins_andOneThatIsLateDoesNot() {
    assertThat(Beginning.of(node(2), 3, running(true))).isEqualTo(new Beginning.Entering(node(1)));
    assertThat(Beginning.of(node(4), 3, running(false))).isEqualTo(new Beginning.Entering(node(1)));
    assertThat(Beginning.of(node(2), 3, running(false))).isEqualTo(new Beginning.Founding(THREE));
  }

  @Test
  void twoWithOneNumber_areNamed() {
    assertThat(
            Beginning.of(node(1), 1, List.of(looking(new Member(new NodeId(1), "other", 1))))
                .toString())
        .contains("host1:1, other:1");
  }
}
