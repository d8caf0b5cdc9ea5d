package dev.marmot.node.feed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.proto.v1.Fence;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class RepairDeadlineTest {
  /** The mirror gains one position a second. */
  private static List<Long> released(LongFunction<OptionalLong> since) {
    RepairDeadline deadline = new RepairDeadline();
    return LongStream.rangeClosed(0, 120)
        .boxed()
        .flatMap(second -> deadline.tick(since.apply(second), second).stream())
        .map(Fence::getReleaseFeed)
        .toList();
  }

  @Test
  void oneLongWait_givesUpOnOldRowsFirst() {
    assertThat(released(second -> OptionalLong.of(0)))
        .containsExactly(0L, 30L, 60L, Long.MAX_VALUE);
  }

  @Test
  void shortWaits_needNoFence() {
    assertThat(released(second -> OptionalLong.of(second / 20))).isEmpty();
    assertThat(released(second -> OptionalLong.empty())).isEmpty();
  }
}
