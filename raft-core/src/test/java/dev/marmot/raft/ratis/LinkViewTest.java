package dev.marmot.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.proto.v1.AliveReply;
import dev.marmot.raft.NodeId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Where leaders go among three voters, of which the third may be a witness. */
class LinkViewTest {
  private static final List<Integer> NODES = List.of(1, 2, 3);

  /**
   * @param calls whether one node can call another
   * @param stalled the node whose disk hangs; 0 for none
   */
  private record Network(BiPredicate<Integer, Integer> calls, int stalled, boolean witness) {
    private List<Integer> reached(int node) {
      return NODES.stream().filter(it -> it != node && calls.test(node, it)).toList();
    }

    private int links(int node) {
      return node == stalled
          ? 0
          : (int) reached(node).stream().filter(it -> calls.test(it, node)).count();
    }

    private Optional<Integer> better(int node) {
      Map<NodeId, AliveReply> replies = new HashMap<>();
      for (int other : reached(node)) {
        boolean isWitness = witness && other == 3;
        replies.put(
            new NodeId(other),
            AliveReply.newBuilder()
                .addAllReaches(reached(other))
                .setLinks(links(other))
                .setMayLead(!isWitness)
                .setWitness(isWitness)
                .build());
      }
      return new LinkView(new NodeId(node), replies, node == stalled, 0)
          .better()
          .map(NodeId::value);
    }
  }

  @Test
  void oneLinkIsCut_bothEndsHandOverToTheThird_alsoToAWitness() {
    for (boolean witness : List.of(false, true)) {
      Network network = new Network((from, to) -> from + to != 1 + 2, 0, witness);

      assertThat(NODES.stream().map(network::better))
          .containsExactly(Optional.of(3), Optional.of(3), Optional.empty());
    }
  }

  @Test
  void allLinksWork_orOneNodeIsDown_nobodyHandsOver() {
    assertThat(NODES.stream().map(new Network((from, to) -> true, 0, false)::better))
        .containsOnly(Optional.empty());
    assertThat(NODES.stream().map(new Network((from, to) -> from * to == 2, 0, false)::better))
        .containsOnly(Optional.empty());
  }

  @Test
  void aDiskHangs_aServerComesBeforeTheWitness() {
    Network network = new Network((from, to) -> true, 1, true);

    assertThat(NODES.stream().map(network::better))
        .containsExactly(Optional.of(2), Optional.empty(), Optional.empty());
  }

  @Test
  void everyPatternOfCuts_leadsInOneStepToANodeThatStays() {
    for (int pattern = 0; pattern < 1 << 9; pattern++) {
      int cuts = pattern;
      Network network = new Network((from, to) -> (cuts >> (3 * from + to - 4) & 1) == 0, 0, false);
      int most = IntStream.rangeClosed(1, 3).map(network::links).max().orElseThrow();
      for (int node : NODES) {
        int leader = network.better(node).orElse(node);
        boolean callsALinkedNode =
            network.reached(node).stream().anyMatch(it -> network.links(it) > 0);

        assertThat(network.better(leader)).as("cuts %d", cuts).isEmpty();
        assertThat(network.links(leader))
            .as("cuts %d", cuts)
            .isEqualTo(callsALinkedNode ? most : network.links(node));
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"600, 5, true", "150, 1, false", "600, 100, false"})
  void aSlowDisk_handsOverOnlyToAMuchFasterOne(int own, int other, boolean handsOver) {
    AliveReply reply =
        AliveReply.newBuilder()
            .addReaches(1)
            .setLinks(1)
            .setMayLead(true)
            .setSyncMillis(other)
            .build();

    assertThat(
            new LinkView(new NodeId(1), Map.of(new NodeId(2), reply), false, own)
                .better()
                .isPresent())
        .isEqualTo(handsOver);
  }
}
