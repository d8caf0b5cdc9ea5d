package dev.marmot.node.replication.mirror;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The transactions that the application's file was allowed to apply before the mirror
 * (docs/internals/merging.md#the-mirror-lags). Thread-safe.
 */
final class FileLead {
  private final Deque<Transaction> transactions = new ArrayDeque<>();
  private long rows;
  private long position = -1;
  private long stoppedUntil = -1;

  private record Transaction(long position, int rows) {}

  /** The end of the newest one. */
  synchronized long position() {
    return position;
  }

  /** How many rows a mirror at this position lacks. */
  synchronized long rowsAfter(long mirror) {
    while (!transactions.isEmpty() && transactions.getFirst().position() <= mirror) {
      rows -= transactions.removeFirst().rows();
    }
    return rows;
  }

  /** Allows one more transaction; false if a file at that position is {@link #isStoppedAt}. */
  synchronized boolean extend(long file, long end, int itsRows) {
    if (isStoppedAt(file)) {
      return false;
    }
    transactions.add(new Transaction(end, itsRows));
    rows += itsRows;
    position = Math.max(position, end);
    return true;
  }

  /** Allows none until the file has reached a position. */
  synchronized void stopUntil(long file) {
    stoppedUntil = Math.max(stoppedUntil, file);
  }

  synchronized boolean isStoppedAt(long file) {
    return file < stoppedUntil;
  }
}
