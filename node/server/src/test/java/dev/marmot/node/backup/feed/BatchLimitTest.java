package dev.marmot.node.backup.feed;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.node.feed.sink.DeliveryException.Blame;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How batches shrink when a receiver refuses them, and grow again. */
final class BatchLimitTest {
  private static final ChangeEvent EVENT =
      new ChangeEvent(
          ChangeEvent.Kind.ROW, "1:1", 1, "h", "t", 0, ByteString.copyFrom(new byte[1024]));
  private static final List<ChangeEvent> EVENTS = Collections.nCopies(128, EVENT);

  private long nanos;
  private final BatchLimit limit = new BatchLimit(() -> nanos);

  /** The sizes of so many attempts, all of which fail. */
  private List<Integer> attempts(int count, Blame blame) {
    List<Integer> sizes = new ArrayList<>();
    while (sizes.size() < count) {
      List<ChangeEvent> batch = limit.first(EVENTS, 1000);
      sizes.add(batch.size());
      limit.refused(batch, blame);
    }
    return sizes;
  }

  @Test
  void tooLarge_isHalvedDownToOneEvent_whichIsNeverSkipped() {
    assertThat(attempts(9, Blame.SIZE)).containsExactly(128, 64, 32, 16, 8, 4, 2, 1, 1);
  }

  @Test
  void unanswered_isRepeatedFirst_andNeverShrinksFar() {
    assertThat(attempts(8, Blame.MAYBE_SIZE)).containsExactly(128, 128, 128, 64, 32, 16, 16, 16);
  }

  @Test
  void otherFailures_changeNothing() {
    assertThat(attempts(5, Blame.NOT_SIZE)).containsOnly(128);
    assertThat(limit.first(EVENTS, 7)).hasSize(7);
  }

  @Test
  void limit_isRememberedForAWhile() {
    limit.refused(EVENTS, Blame.SIZE);
    limit.accepted();
    assertThat(limit.first(EVENTS, 1000)).hasSize(64);
    nanos += BatchLimit.REMEMBERED.toNanos() + 1;
    limit.accepted();
    assertThat(limit.first(EVENTS, 1000)).hasSize(128);
  }
}
