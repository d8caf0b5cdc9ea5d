package dev.marmot.sqlite.file.db;

import dev.marmot.sqlite.WriteYieldedException;
import dev.marmot.sqlite.file.db.ApplicationTransactions.Activity;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * The wait of one write for a moment at which it fails no transaction of the application. Confined
 * to one thread at a time.
 *
 * <p>Taking the write lock is enough to fail a transaction that tries to write meanwhile. So the
 * turn comes only after a pause, and is confirmed under the lock, just before the commit.
 */
public final class WriteTurn {
  /** The application must be idle for as long as it was busy, but at most for this long. */
  static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** After this long without such a pause, any gap between two transactions will do. */
  static final long PAUSE_SEARCH_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** Once attempts that were rolled back have taken this long, the next one commits. */
  static final long ROLLBACK_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final ApplicationTransactions application;
  private final boolean migrating;
  private final long begun;
  private boolean busy;
  private boolean sawGap;
  private long firstGap;
  private long unchangedSince;
  private long pause;
  private long grantedAt;
  private long rolledBack;

  WriteTurn(ApplicationTransactions application, boolean migrating) {
    this.application = application;
    this.migrating = migrating;
    this.begun = application.now();
    this.unchangedSince = begun;
  }

  /** Observes the application once; returns whether to write now. */
  public boolean hasCome() {
    Activity activity = application.observe();
    long now = application.now();
    note(activity == Activity.READING || (migrating && activity == Activity.WRITING), now);
    if (activity != Activity.READING && !sawGap) {
      sawGap = true;
      firstGap = now;
    }
    boolean paused = !busy && now - unchangedSince >= pause;
    boolean come = paused || (activity != Activity.READING && now - firstGap >= PAUSE_SEARCH_NANOS);
    if (!paused && now - begun >= ApplicationTransactions.LIMIT.toNanos()) {
      application.suspend();
      come = true;
    }
    application.waited(come ? 0 : now - begun);
    grantedAt = now;
    return come;
  }

  private void note(boolean busyNow, long now) {
    if (busyNow != busy) {
      busy = busyNow;
      unchangedSince = now;
    } else if (busy) {
      pause = Math.max(pause, Math.min(PAUSE_NANOS, now - unchangedSince));
    }
  }

  /**
   * Waits for the turn. An interrupt ends the wait, too.
   *
   * @param urgent whether to stop waiting
   * @return whether the turn has come
   */
  public boolean await(BooleanSupplier urgent) {
    while (!urgent.getAsBoolean() && !Thread.currentThread().isInterrupted()) {
      if (hasCome()) {
        return true;
      }
      LockSupport.parkNanos(POLL_NANOS); // the release of a lock raises no event
    }
    application.waited(0);
    return false;
  }

  /**
   * Call with the write lock held.
   *
   * @throws WriteYieldedException if the application has begun a transaction: roll back, and wait
   *     for this turn again
   */
  void confirm() {
    if (rolledBack < ROLLBACK_NANOS && application.anyOtherProcessReading()) {
      rolledBack += application.now() - grantedAt;
      throw new WriteYieldedException();
    }
  }

  /**
   * Does something in a write transaction of its own, when the turn has come.
   *
   * @param action is repeated after a rollback
   */
  public <T> T write(Connection connection, String what, Waiting.Action<T> action)
      throws SQLException {
    while (await(() -> false)) {
      try {
        return Waiting.immediately(
            connection,
            what,
            () -> {
              confirm();
              T result = action.run();
              confirm();
              return result;
            });
      } catch (WriteYieldedException e) {
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
    throw new SqliteReplicationException(
        "cannot " + what + ": interrupted while the application is in a transaction; start again",
        new InterruptedException());
  }
}
