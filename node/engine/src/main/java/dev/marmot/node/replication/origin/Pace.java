package dev.marmot.node.replication.origin;

import java.time.Duration;

/**
 * Learns how many rows an apply transaction may take so that it holds the write lock no longer than
 * it should. Confined to the applier thread, {@link #longestMillis} excepted.
 */
public final class Pace {
  /** Below this the fixed cost of a transaction hides that of its rows. */
  private static final int LEAST_ROWS = 200;

  private static final double NEW_WEIGHT = 0.3;

  /** The disk and the processor make some transactions take longer than their rows say. */
  private static final double AIM = 0.75;

  /** What a row costs in a table with some indexes, until it is known. */
  private static final double FIRST_NANOS_PER_ROW = 50_000;

  private static final int WHEN_IDLE = 5;

  private final int mostRows;
  private final long mostNanos;
  private double nanosPerRow = FIRST_NANOS_PER_ROW;
  private volatile long longestNanos;

  public Pace(int mostRows, Duration mostHold) {
    this.mostRows = mostRows;
    this.mostNanos = mostHold.toNanos();
  }

  /** Rows after which a transaction should take no further entry. */
  public int rows() {
    if (nanosPerRow * mostRows <= mostNanos) {
      return mostRows;
    }
    return Math.max(LEAST_ROWS, (int) (AIM * mostNanos / nanosPerRow));
  }

  /** The same where no application writes: fewer transactions write fewer pages of indexes. */
  public int rowsWhenIdle() {
    return Math.min(mostRows, WHEN_IDLE * rows());
  }

  /** A transaction of so many rows held the lock for so long. */
  public void held(long rows, long nanos) {
    longestNanos = Math.max(longestNanos, nanos);
    if (rows >= LEAST_ROWS) {
      nanosPerRow += NEW_WEIGHT * ((double) nanos / rows - nanosPerRow);
    }
  }

  /** The longest that the lock was ever held. Thread-safe. */
  public long longestMillis() {
    return Duration.ofNanos(longestNanos).toMillis();
  }
}
