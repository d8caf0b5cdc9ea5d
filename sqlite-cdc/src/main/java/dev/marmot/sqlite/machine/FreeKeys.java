package dev.marmot.sqlite.machine;

import java.util.List;
import java.util.OptionalLong;

/**
 * Keys for rows that move, the same on every node, though none knows what is pending on the others
 * (docs/internals/protocol.md#new-keys). Pure functions.
 *
 * <p>SQLite gives a new row the largest key plus one. So what it chooses goes up, and each row that
 * moves gets one less than the one before: all that SQLite chose before the first of them is far
 * below, and all that it chooses later is above.
 */
final class FreeKeys {
  /**
   * Keys are given from the upper end down to the lower one, which is not given.
   *
   * @param lower SQLite has to choose as many keys as are above it before it meets them
   */
  private record Range(long lower, long upper) {
    private boolean holds(long key) {
      return lower < key && key <= upper;
    }
  }

  private static final List<Range> RANGES =
      List.of(
          new Range(500_000_000, 1_000_000_000), // 32 bits are enough for as many again
          new Range(1L << 51, 1L << 52), // JavaScript's numbers are exact up to 2^53
          new Range(1L << 61, 1L << 62));

  private FreeKeys() {}

  /**
   * The next one of a table.
   *
   * @param last the one that was given last, if any
   * @param taken the key that the row cannot have; SQLite chose it, so it says where the table's
   *     largest key was
   */
  static long next(OptionalLong last, long taken) {
    for (Range range : RANGES) {
      if (last.isPresent() && range.holds(last.getAsLong())) {
        long next = last.getAsLong() - 1;
        if (range.holds(next) && !(range.holds(taken) && taken <= next)) {
          return next;
        }
      } else if (taken <= range.lower() && (last.isEmpty() || last.getAsLong() < range.upper())) {
        return range.upper();
      }
    }
    // SQLite chooses at random in this table, from as many keys.
    return last.orElse(RANGES.get(RANGES.size() - 1).upper()) - 1;
  }
}
