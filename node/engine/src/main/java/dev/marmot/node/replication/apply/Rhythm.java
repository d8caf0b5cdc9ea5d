package dev.marmot.node.replication.apply;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * When other programs write to the file. One that reads first and writes later in the same
 * transaction fails if the file changes in between, at once and whatever its busy timeout is. So a
 * file that is written often is changed just after such a transaction has ended. Confined to the
 * applier thread.
 */
public final class Rhythm {
  private static final long LOOK_AGAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  /** Between two commits of a program that writes often there is less time than this. */
  private static final long OFTEN_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

  private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** After so many milliseconds each, SQLite's busy handler looks again; in the end every 100. */
  private static final int[] LOOKS = {1, 2, 5, 10, 15, 20, 25, 25, 25, 50, 50};

  private static final int LAST_LOOKS = 100;

  /** A sleeper seldom wakes later than this. */
  private static final int LATE = 10;

  private final LongSupplier commits;
  private final long patienceNanos;
  private long seen;
  private long newest;
  private long lastPause;
  private long othersTurnEnds = System.nanoTime();

  /**
   * @param commits changes whenever another program has committed
   * @param patience how long to wait at most for a commit
   */
  public Rhythm(LongSupplier commits, Duration patience) {
    this.commits = commits;
    this.patienceNanos = patience.toNanos();
    this.newest = System.nanoTime();
    this.lastPause = newest - patienceNanos;
    this.seen = commits.getAsLong();
  }

  /** Looks whether somebody has committed since it was last asked. */
  private boolean hasCommitted() {
    long now = commits.getAsLong();
    boolean changed = now != seen;
    if (changed) {
      seen = now;
      newest = System.nanoTime();
    }
    return changed;
  }

  private boolean isSince(long nanos) {
    return System.nanoTime() - newest >= nanos;
  }

  private boolean isBusy() {
    return hasCommitted() || !isSince(OFTEN_NANOS);
  }

  /** Whether nobody has committed for so long that nobody is expected to. */
  public boolean isIdle() {
    return isSince(IDLE_NANOS) && !hasCommitted();
  }

  /** Whether nobody has committed for a while. */
  public boolean isQuiet() {
    return !hasCommitted() && isSince(QUIET_NANOS);
  }

  /**
   * For how long the write lock should be free after it was held: as long again when others write
   * often, else until whoever waits has looked again.
   *
   * @param held nanoseconds
   */
  public long turn(long held) {
    return isBusy() ? held : Math.min(held, nextLook(TimeUnit.NANOSECONDS.toMillis(held)));
  }

  /** When somebody looks again who has waited for so many milliseconds, in nanoseconds. */
  private static long nextLook(long waited) {
    long left = waited;
    for (int pause : LOOKS) {
      if (left < pause) {
        return TimeUnit.MILLISECONDS.toNanos(pause + LATE);
      }
      left -= pause;
    }
    return TimeUnit.MILLISECONDS.toNanos(LAST_LOOKS + LATE);
  }

  /** Leaves the write lock to others for so long from now on. */
  public void leave(long nanos) {
    othersTurnEnds = System.nanoTime() + nanos;
  }

  /**
   * Returns when others have had the write lock for long enough. An interrupt ends the waiting,
   * too.
   *
   * @return whether it waited
   */
  @CanIgnoreReturnValue
  public boolean awaitTurn() {
    long left = othersTurnEnds - System.nanoTime();
    boolean waits = left > 0;
    while (left > 0 && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(left);
      left = othersTurnEnds - System.nanoTime();
    }
    return waits;
  }

  /**
   * Leaves some time between two transactions, more when others write often, so that more is
   * written together. An interrupt ends the waiting, too.
   *
   * @return whether it waited
   */
  public boolean gather() {
    if (awaitTurn()) {
      return true;
    }
    long rest = lastPause + patienceNanos / 2 - System.nanoTime();
    if (rest <= 0 || !isBusy()) {
      return false;
    }
    LockSupport.parkNanos(rest);
    return true;
  }

  /**
   * Returns when it is this node's turn and probably nobody is in a transaction: just after a
   * commit if another one is to be expected soon. An interrupt ends the waiting, too.
   */
  public void awaitPause() {
    awaitTurn();
    if (isBusy()) {
      long begin = System.nanoTime();
      while (!hasCommitted()
          && System.nanoTime() - begin < patienceNanos
          && !Thread.currentThread().isInterrupted()) {
        LockSupport.parkNanos(LOOK_AGAIN_NANOS);
      }
    }
    lastPause = System.nanoTime();
  }
}
