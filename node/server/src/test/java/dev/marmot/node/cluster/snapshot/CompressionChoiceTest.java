package dev.marmot.node.cluster.snapshot;

import static dev.marmot.node.cluster.snapshot.CompressionChoice.ROUND;
import static dev.marmot.node.cluster.snapshot.CompressionChoice.TIMED;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CompressionChoiceTest {
  private final CompressionChoice choice = new CompressionChoice();
  private long now;

  /** How many blocks of a round come plain, where each way takes so long. */
  private int round(long plainNanos, long compressedNanos) {
    int count = 0;
    for (int i = 0; i < ROUND; i++) {
      boolean plain = choice.isPlain(now);
      now += plain ? plainNanos : compressedNanos;
      count += plain ? 1 : 0;
    }
    return count;
  }

  @Test
  void theFasterWay_isTaken_alsoWhenTheLineChanges() {
    assertThat(round(1, 3)).isEqualTo(ROUND - TIMED);
    assertThat(round(40, 10)).isEqualTo(TIMED / 4);
    assertThat(round(2, 3)).isEqualTo(ROUND - TIMED);
  }
}
