package dev.marmot.node.format;

import static dev.marmot.node.format.ClusterFormat.PREDECESSOR;
import static dev.marmot.node.format.ClusterFormat.SUPPORTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.raft.NodeId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** When a cluster switches to a newer format. */
final class ClusterFormatTest {
  private static final NodeId TWO = new NodeId(2);
  private static final NodeId THREE = new NodeId(3);
  private static final List<NodeId> OTHERS = List.of(TWO, THREE);

  private final List<Integer> stored = new ArrayList<>();
  private final ClusterFormat format = new ClusterFormat(PREDECESSOR, stored::add);

  @Test
  void onlyAClusterOfThePredecessor_waitsForItsMembers() {
    assertThat(IntStream.rangeClosed(1, 6).map(ClusterFormat::opening))
        .containsExactly(6, 6, 6, 6, 5, 6);
  }

  @Test
  void aMemberThatIsUnknownOrOld_holdsTheFormatBack() {
    format.heard(TWO, SUPPORTED);
    format.advance(OTHERS);
    format.heard(THREE, PREDECESSOR);
    format.advance(OTHERS);
    assertThat(format.current()).isEqualTo(PREDECESSOR);
    assertThat(format.refusal(3, PREDECESSOR)).isEmpty();

    format.heard(THREE, SUPPORTED);
    format.advance(OTHERS);
    assertThat(stored).containsExactly(SUPPORTED);
  }

  @Test
  void aMemberThatFellSilent_doesNotCount() {
    format.heard(TWO, SUPPORTED);
    format.silent(TWO);
    format.heard(THREE, SUPPORTED);
    format.advance(OTHERS);

    assertThat(format.current()).isEqualTo(PREDECESSOR);
  }

  @Test
  void afterTheSwitch_anOlderNodeIsRefused_andLowersNothing() {
    format.follow(SUPPORTED);
    format.heard(TWO, 0);
    format.advance(List.of(TWO));

    assertThat(format.current()).isEqualTo(SUPPORTED);
    assertThat(format.refusal(2, 0).orElseThrow())
        .contains("supports format 2, and the cluster uses format 6; upgrade node 2");
  }

  @Test
  void aFormatThatCannotBeStored_isNotUsed() {
    ClusterFormat full =
        new ClusterFormat(
            PREDECESSOR,
            number -> {
              throw new IOException("no space left on device");
            });

    assertThatThrownBy(() -> full.follow(SUPPORTED)).hasMessageContaining("no space left");
    assertThat(full.current()).isEqualTo(PREDECESSOR);
  }
}
