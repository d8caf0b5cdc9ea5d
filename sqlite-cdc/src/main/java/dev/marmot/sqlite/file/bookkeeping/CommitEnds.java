package dev.marmot.sqlite.file.bookkeeping;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.TreeSet;

/**
 * Rows of the change log that were its newest after a commit, so that a transaction ends with each.
 * Thread-safe.
 */
public final class CommitEnds {
  /** Closer ones would hardly change where a change set can end. */
  private static final long LEAST_APART = 32;

  private static final int MOST = 16_384;

  @GuardedBy("this")
  private final NavigableSet<Long> ends = new TreeSet<>();

  @GuardedBy("this")
  private long floor;

  /** No change set may end before this row any more. */
  public synchronized void forgetBefore(long seq) {
    floor = Math.max(floor, seq);
    ends.headSet(floor).clear();
  }

  synchronized void add(long seq) {
    if (seq < floor || (!ends.isEmpty() && seq <= ends.last())) {
      return;
    }
    Long beforeLast = ends.isEmpty() ? null : ends.lower(ends.last());
    if (beforeLast != null && seq - beforeLast < LEAST_APART) {
      ends.pollLast();
    } else if (ends.size() == MOST) {
      ends.pollFirst();
    }
    ends.add(seq);
  }

  /** The newest one after the first of these rows, and not after the second. */
  public synchronized OptionalLong newestIn(long after, long upTo) {
    Long end = ends.floor(upTo);
    return end == null || end <= after ? OptionalLong.empty() : OptionalLong.of(end);
  }
}
