package dev.marmot.node.replication;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Decides when the application has to wait, so that the file can take a deferred row
 * (docs/internals/merging.md#the-file-follows). Confined to the applier thread.
 */
final class OverdueDeferral {
  private static final long FIRST_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** Enough for a round trip between continents, and well below a usual busy timeout. */
  private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

  private final LongSupplier clock;
  private long position = -1;
  private long interval;
  private long due;

  OverdueDeferral(LongSupplier nanos) {
    this.clock = nanos;
  }

  /** A wait that has not helped, as with a backlog, is repeated after twice the time. */
  BooleanSupplier patienceFor(long deferred) {
    long now = clock.getAsLong();
    if (deferred != position) {
      position = deferred;
      interval = FIRST_NANOS;
      due = now + interval;
    }
    if (now - due < 0) {
      return () -> false;
    }
    interval = Math.min(MAX_INTERVAL_NANOS, 2 * interval);
    due = now + interval;
    return () ->
        clock.getAsLong() - now < MAX_WAIT_NANOS && !Thread.currentThread().isInterrupted();
  }
}
