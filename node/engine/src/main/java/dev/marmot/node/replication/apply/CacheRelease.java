package dev.marmot.node.replication.apply;

import java.util.concurrent.TimeUnit;

/** Frees the applier's page cache once a load is over. Confined to the applier thread. */
public final class CacheRelease {
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** With less write lock time in a period, reading the pages again costs little. */
  private static final long LOAD_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final Runnable release;
  private long periodBegan = System.nanoTime();
  private long heldNanos;

  public CacheRelease(Runnable release) {
    this.release = release;
  }

  /** A transaction has held the write lock for so long. */
  public void held(long nanos) {
    heldNanos += nanos;
  }

  /** There is nothing to apply at this {@link System#nanoTime}. */
  public void idle(long now) {
    if (now - periodBegan >= PERIOD_NANOS) {
      if (heldNanos < LOAD_NANOS) {
        release.run();
      }
      periodBegan = now;
      heldNanos = 0;
    }
  }
}
