package dev.marmot.shaded.ratis.util;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Takes the place of the class of this name in Ratis 3.3.0, by which the thread that hands over the
 * entries of a log learns that more are committed. Thread-safe, for one thread that waits.
 *
 * <p>Ratis' own class forgets a signal that comes just before the wait, so that an entry is handed
 * over 100 ms late; and to bound that delay, the thread of each log looks ten times a second. Here
 * a signal is kept, and that thread may rest.
 */
public final class AwaitForSignal {
  private static final String HANDS_OVER = "StateMachineUpdater";
  private static final long REST_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final String name;
  private final long leastNanos;
  private final Semaphore signals = new Semaphore(0);

  /** For the thread of this name. */
  public AwaitForSignal(Object name) {
    this.name = name.toString();
    this.leastNanos = this.name.endsWith(HANDS_OVER) ? REST_NANOS : 0;
  }

  /** Waits for a signal, unless one has come since the last wait; false when the time is over. */
  public boolean await(long time, TimeUnit unit) throws InterruptedException {
    boolean came =
        signals.tryAcquire(Math.max(unit.toNanos(time), leastNanos), TimeUnit.NANOSECONDS);
    return signals.drainPermits() > 0 || came;
  }

  /** Ends the present wait, or else the next one. */
  public void signal() {
    if (signals.availablePermits() == 0) {
      signals.release();
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
