package dev.marmot.node.cluster.start;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.proto.v1.FirstContent;
import dev.marmot.proto.v1.NodeIdentity;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The first comparison of two servers and a witness, node 3. */
class WitnessComparisonTest {
  private static final Set<Integer> MEMBERS = Set.of(1, 2, 3);

  private static FirstContent said(int node, long rows) {
    FirstContent.Builder content =
        FirstContent.newBuilder()
            .setIdentity(
                NodeIdentity.newBuilder().setNodeId(node).setFile(node).setWitness(node == 3));
    if (node != 3) {
      content.addTablesBuilder().setName("t").setRows(rows).setHash("h" + rows);
    }
    return FirstStart.said(content.build(), -1);
  }

  private static FirstContent agreed(int self, Map<Integer, FirstContent> known) {
    Comparison.Agreed agreed = (Comparison.Agreed) Comparison.decide(self, MEMBERS, known);
    assertThat(agreed.take()).isFalse();
    assertThat(agreed.content().getWitnessesList()).containsExactly(3);
    return agreed.content();
  }

  @Test
  void aWitness_isNotCompared_andTellsALateServerWhatTheClusterBeganWith() {
    Map<Integer, FirstContent> known = Map.of(1, said(1, 5), 2, said(2, 5), 3, said(3, 0));
    FirstContent witness = agreed(3, known);
    assertThat(agreed(3, Map.of(1, agreed(1, known), 3, said(3, 0)))).isEqualTo(witness);
    assertThat(agreed(2, Map.of(2, said(2, 5), 3, witness)).getTablesCount()).isOne();
    assertThat(Comparison.decide(2, MEMBERS, Map.of(2, said(2, 6), 3, witness)))
        .isInstanceOf(Comparison.Differing.class);
  }
}
