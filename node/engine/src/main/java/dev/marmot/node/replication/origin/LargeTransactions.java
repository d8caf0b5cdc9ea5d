package dev.marmot.node.replication.origin;

import dev.marmot.sqlite.CaptureLimits;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Cuts transactions that are too large for one change set into small ones: they arrive in parts
 * anyway, and small parts keep the applications of other nodes waiting for a short time only.
 * Confined to the origin's thread.
 *
 * <p>The change log does not tell where a transaction ends. But its newest row is the last of one
 * whenever somebody looks. When more rows have come between two looks than anybody can write in
 * that time, they are one transaction that began before. A backlog whose commits nobody saw is none
 * of them: transactions in it stay as whole as they can.
 */
final class LargeTransactions {
  private static final int PART_ROWS = 1_000;

  /** With hooks SQLite takes two microseconds or more for a row. */
  private static final long MOST_ROWS_PER_MILLI = 500;

  private final CaptureLimits whole;
  private final Deque<Stretch> found = new ArrayDeque<>();
  private long newest = Long.MAX_VALUE;
  private long lookedAt;

  /**
   * @param whole up to which a change set stays whole
   */
  LargeTransactions(CaptureLimits whole) {
    this.whole = whole;
  }

  /**
   * Tells the newest row of the change log.
   *
   * @param now milliseconds of a clock that never goes back; it may stand still for a while, then
   *     only the first look counts
   */
  void look(long seq, long now) {
    if (now == lookedAt) {
      return;
    }
    if (seq - newest > whole.rows() + MOST_ROWS_PER_MILLI * (now - lookedAt + 1)) {
      found.add(new Stretch(newest, seq));
    }
    newest = seq;
    lookedAt = now;
  }

  /**
   * What the next capture should take.
   *
   * @param after newest row of the change log that is captured already
   */
  CaptureLimits limits(long after) {
    while (!found.isEmpty() && found.getFirst().last() <= after) {
      found.removeFirst();
    }
    if (found.isEmpty()) {
      return whole;
    }
    Stretch next = found.getFirst();
    if (after < next.before()) {
      return whole.upTo(next.before());
    }
    // At its beginning: it may have changed few rows, each of them often.
    int rows = after == next.before() ? whole.rows() : Math.min(whole.rows(), PART_ROWS);
    return new CaptureLimits(rows, whole.bytes()).orElse(PART_ROWS).upTo(next.last());
  }

  /**
   * Nothing was left to capture within these limits.
   *
   * @return whether there may be something behind them
   */
  boolean forget() {
    boolean any = !found.isEmpty();
    found.clear();
    return any;
  }

  /**
   * Rows of the change log.
   *
   * @param before the one before the first
   */
  private record Stretch(long before, long last) {}
}
