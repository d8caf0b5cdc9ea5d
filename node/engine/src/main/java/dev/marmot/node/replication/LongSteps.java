package dev.marmot.node.replication;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * When a thread was last kept from its usual work by one long step, such as the conversion of a
 * large table. Times are those of {@link System#nanoTime}. Thread-safe.
 */
final class LongSteps {
  private static final long LONG_NANOS = Duration.ofSeconds(10).toNanos();

  @GuardedBy("this")
  private OptionalLong begun = OptionalLong.empty();

  @GuardedBy("this")
  private OptionalLong lastEnded = OptionalLong.empty();

  synchronized void begin(long now) {
    begun = OptionalLong.of(now);
  }

  synchronized void end(long now) {
    if (isUnderWay(now)) {
      lastEnded = OptionalLong.of(now);
    }
    begun = OptionalLong.empty();
  }

  /** Whether one is under way, or has ended less than this time ago. */
  synchronized boolean anyWithin(Duration time, long now) {
    return isUnderWay(now)
        || (lastEnded.isPresent() && now - lastEnded.getAsLong() < time.toNanos());
  }

  @GuardedBy("this")
  private boolean isUnderWay(long now) {
    return now - begun.orElse(now) >= LONG_NANOS;
  }
}
