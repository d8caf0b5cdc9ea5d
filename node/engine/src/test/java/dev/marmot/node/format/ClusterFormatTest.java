package dev.marmot.node.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.raft.NodeId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** When a cluster switches to a newer format. */
final class ClusterFormatTest {
  private static final NodeId TWO = new NodeId(2);
  private static final NodeId THREE = new NodeId(3);
  private static final List<NodeId> OTHERS = List.of(TWO, THREE);

  private final List<Integer> stored = new ArrayList<>();
  private final ClusterFormat format = new ClusterFormat(1, stored::add);

  @Test
  void aMemberThatIsUnknownOrOld_holdsTheFormatBack() {
    format.heard(TWO, 4);
    format.advance(OTHERS);
    format.heard(THREE, 0);
    format.advance(OTHERS);
    assertThat(format.allows(WireFeature.UNFINISHED_RECORDS)).isFalse();
    assertThat(format.refusal(3, 0)).isEmpty();

    format.heard(THREE, 3);
    format.advance(OTHERS);
    assertThat(format.allows(WireFeature.UNFINISHED_RECORDS)).isTrue();
    assertThat(stored).containsExactly(3);
  }

  @Test
  void aMemberThatFellSilent_doesNotCount() {
    format.heard(TWO, 3);
    format.silent(TWO);
    format.heard(THREE, 3);
    format.advance(OTHERS);

    assertThat(format.current()).isEqualTo(2);
  }

  @Test
  void afterTheSwitch_anOlderNodeIsRefused_andLowersNothing() {
    format.follow(3);
    format.heard(TWO, 0);
    format.advance(List.of(TWO));

    assertThat(format.current()).isEqualTo(3);
    assertThat(format.refusal(2, 0).orElseThrow())
        .contains("supports format 2, and the cluster uses format 3; upgrade node 2");
  }

  @Test
  void aFormatThatCannotBeStored_isNotUsed() {
    ClusterFormat full =
        new ClusterFormat(
            1,
            number -> {
              throw new IOException("no space left on device");
            });

    assertThatThrownBy(() -> full.follow(3)).hasMessageContaining("no space left");
    assertThat(full.current()).isEqualTo(2);
  }
}
