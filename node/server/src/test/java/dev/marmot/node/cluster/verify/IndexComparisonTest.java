package dev.marmot.node.cluster.verify;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.proto.v1.DifferingTable;
import dev.marmot.proto.v1.VerifiedIndex;
import dev.marmot.proto.v1.VerifyHashesReply;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class IndexComparisonTest {

  private static final VerifyHashesReply NO_INDEX = VerifyHashesReply.getDefaultInstance();

  private static VerifyHashesReply has(long digest, String problem) {
    return NO_INDEX.toBuilder()
        .addIndexes(VerifiedIndex.newBuilder().setName("f").setDigest(digest).setProblem(problem))
        .build();
  }

  private static IndexComparison compare(
      VerifyHashesReply one, VerifyHashesReply two, VerifyHashesReply three) {
    return IndexComparison.of(new TreeMap<>(Map.of(1, one, 2, two, 3, three)), 3);
  }

  @Test
  void otherContent_namesTheIndexAndTheNode() {
    DifferingTable difference = compare(has(7, ""), has(8, ""), has(7, "")).differences().get(0);
    assertThat(difference.getTable()).isEqualTo("f");
    assertThat(difference.getDifferingList()).containsExactly(2);
    assertThat(difference.getMajorityList()).containsExactly(1, 3);
    assertThat(difference.getMissingList()).isEmpty();
  }

  @Test
  void indexThatANodeLacks_isMissingThere() {
    assertThat(compare(has(0, ""), has(0, ""), NO_INDEX).differences().get(0).getMissingList())
        .containsExactly(3);
  }

  @Test
  void indexThatANodeLeavesOut_isNamed_andNoDifference() {
    assertThat(compare(has(7, ""), has(0, "pending"), has(8, "")))
        .isEqualTo(new IndexComparison(0, List.of(), List.of("search index f: pending (node 2)")));
  }
}
