package dev.marmot.node.replication.apply;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.sqlite.OpenTransactions;
import dev.marmot.sqlite.WriteYieldedException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * When other programs write to the file. One that reads first and writes later in the same
 * transaction fails if the file changes in between, at once and whatever its busy timeout is. So
 * the file is changed while no transaction is open; where that cannot be seen, just after a commit.
 * Confined to the applier thread.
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

  private static final long POLL_NANOS = TimeUnit.MICROSECONDS.toNanos(150);

  /** A transaction that has taken longer is not rolled back for the application's sake. */
  private static final long SHORT_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private static final int MOST_YIELDS = 3;

  /** So many transactions may follow each other without the least pause. */
  private static final int BURST = 4;

  private final LongSupplier commits;
  private final Supplier<OpenTransactions> open;
  private final long patienceNanos;
  private long seen;
  private long newest;
  private long lastPause;
  private long paced = System.nanoTime();
  private boolean written;

  /** Whether the last pause was seen, not guessed. */
  private boolean seenPause;

  /** Transactions have been open since a wait ended in vain, so the look tells nothing. */
  private boolean alwaysOpen;

  private int yields;
  private long othersTurnEnds = System.nanoTime();

  /**
   * @param commits changes whenever another program has committed
   * @param patience how long to wait at most for a commit
   */
  public Rhythm(LongSupplier commits, Duration patience) {
    this(commits, () -> OpenTransactions.UNKNOWN, patience);
  }

  /** The same where open transactions may be seen. */
  public Rhythm(LongSupplier commits, Supplier<OpenTransactions> open, Duration patience) {
    this.open = open;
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
      written = true;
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
   * For how long the write lock should be free after it was held: as long again, up to a second,
   * when others write often, else until whoever waits has looked again.
   *
   * @param held nanoseconds
   */
  public long turn(long held) {
    return isBusy()
        ? Math.min(held, QUIET_NANOS)
        : Math.min(held, nextLook(TimeUnit.NANOSECONDS.toMillis(held)));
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

  /** The pause that keeps transactions so many nanoseconds apart on average. Call after each. */
  public long spacing(long least) {
    long now = System.nanoTime();
    paced = now + Math.min(least, Math.max(paced - now, -BURST * least) + least);
    return Math.max(0, paced - now);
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
    if (rest <= 0 || seenPause || !isBusy()) {
      return false;
    }
    LockSupport.parkNanos(rest);
    return true;
  }

  /**
   * Returns when it is this node's turn and nobody is in a transaction. Where that cannot be seen,
   * it returns just after a commit if another one is to be expected soon. An interrupt ends the
   * waiting, too.
   */
  public void awaitPause() {
    awaitTurn();
    long begin = System.nanoTime();
    boolean busy = isBusy();
    seenPause = written && patienceNanos > 0 && !isSince(IDLE_NANOS) && awaitNoneOpen(begin);
    while (busy && !seenPause && !hasCommitted() && isPatient(begin)) {
      LockSupport.parkNanos(LOOK_AGAIN_NANOS);
    }
    lastPause = System.nanoTime();
  }

  private boolean awaitNoneOpen(long begin) {
    OpenTransactions now = open.get();
    while (now == OpenTransactions.SOME && !alwaysOpen && isPatient(begin)) {
      LockSupport.parkNanos(POLL_NANOS); // the release of a lock raises no event
      now = open.get();
    }
    alwaysOpen = now == OpenTransactions.SOME;
    return now == OpenTransactions.NONE;
  }

  private boolean isPatient(long begin) {
    return System.nanoTime() - begin < patienceNanos && !Thread.currentThread().isInterrupted();
  }

  /**
   * Call with the write lock held, just before the commit.
   *
   * @throws WriteYieldedException if a transaction has begun since the pause: roll back, and wait
   *     again
   */
  public void confirmPause() {
    if (seenPause
        && yields < MOST_YIELDS
        && System.nanoTime() - lastPause < SHORT_NANOS
        && open.get() == OpenTransactions.SOME) {
      yields++;
      throw new WriteYieldedException();
    }
    yields = 0;
  }
}
