package dev.marmot.node.backup.feed;

import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.node.feed.sink.DeliveryException.Blame;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;

/** Learns from a sink's failures how many bytes it takes at once. Confined to one thread. */
final class BatchLimit {
  /** After this, the limit is tried afresh: an operator may have raised it. */
  static final Duration REMEMBERED = Duration.ofMinutes(10);

  /** A batch that may have arrived is first repeated as it is, so that its id stays the same. */
  private static final int UNCHANGED_ATTEMPTS = 3;

  /** A receiver that is merely down must not push the limit below this. */
  private static final long SMALL_BYTES = 16 << 10;

  private final LongSupplier nanos;
  private long mostBytes = Long.MAX_VALUE;
  private long loweredNanos;
  private int suspicions;

  BatchLimit(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** The first events that fit; one at least, unless there is none. */
  List<ChangeEvent> first(List<ChangeEvent> events, int mostEvents) {
    int count = 0;
    long bytes = 0;
    for (ChangeEvent event : events) {
      bytes += event.json().size();
      if (count == mostEvents || (count > 0 && bytes > mostBytes)) {
        break;
      }
      count++;
    }
    return events.subList(0, count);
  }

  void accepted() {
    suspicions = 0;
    if (nanos.getAsLong() - loweredNanos > REMEMBERED.toNanos()) {
      mostBytes = Long.MAX_VALUE;
    }
  }

  /** Halves the limit if the failure calls for that, and the batch can be split. */
  void refused(List<ChangeEvent> batch, Blame blame) {
    long half = batch.stream().mapToLong(event -> event.json().size()).sum() / 2;
    suspicions = blame == Blame.MAYBE_SIZE ? suspicions + 1 : 0;
    if (batch.size() > 1
        && (blame == Blame.SIZE || (suspicions >= UNCHANGED_ATTEMPTS && half >= SMALL_BYTES))) {
      mostBytes = half;
      loweredNanos = nanos.getAsLong();
    }
  }
}
