package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.file.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.file.db.Waiting;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.locks.LockSupport;

/**
 * Settles the {@link PossibleDeletes} of the change log before the applier writes rows. Confined to
 * the applier thread.
 */
final class SettledLog {
  /** Rows of the log in one transaction: some milliseconds. */
  private static final long STEP = 5_000;

  private final Connection connection;
  private final SchemaTracker<TableWriter> tracker;

  /** The log is settled up to this row in the committed file. */
  private long committed;

  private long inTransaction;

  SettledLog(Connection connection, SchemaTracker<TableWriter> tracker) {
    this.connection = connection;
    this.tracker = tracker;
  }

  /** Begins again at the first row, because tables or rows have other numbers. */
  void restart() {
    committed = 0;
    inTransaction = 0;
  }

  /**
   * Settles a long tail in short transactions of its own, with as long a pause after each.
   *
   * @param newest row of the log
   */
  void catchUp(long newest) throws SQLException {
    while (newest - committed > STEP) {
      long first = tracker.changeLog().possibleDeletes().first(committed, newest);
      if (first == 0) {
        committed = newest;
        return;
      }
      long upTo = Math.min(newest, first + STEP);
      long held = Waiting.immediately(connection, "settle the change log", () -> step(first, upTo));
      if (held < 0) {
        return;
      }
      committed = upTo;
      LockSupport.parkNanos(held); // SQLite's lock is not fair
    }
  }

  /** Returns how many nanoseconds it took; -1 if the application is changing the schema. */
  private long step(long first, long upTo) throws SQLException {
    long begin = System.nanoTime();
    if (!tracker.current() || !tracker.isKnown()) {
      return -1;
    }
    tracker.changeLog().possibleDeletes().settle(first - 1, upTo);
    return System.nanoTime() - begin;
  }

  /** Settles the rest in the apply transaction. */
  void settle(long newest) throws SQLException {
    if (newest > committed) {
      tracker.changeLog().possibleDeletes().settle(committed, newest);
    }
    inTransaction = newest;
  }

  /** The apply transaction has committed. */
  void committed() {
    committed = inTransaction;
  }
}
