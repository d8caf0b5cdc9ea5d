package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What the change log says was added to the counters of a pending row without a before-image (see
 * {@code IncrementSql}). Guarded by the lock of {@link BeforeImages}.
 */
final class Increments {
  /** About what one update takes on the heap, without its differences. */
  private static final int UPDATE_BYTES = 48;

  /**
   * The trigger's row for one update.
   *
   * @param seq of the change log row that has the key
   * @param signature tells which counters the differences belong to
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Update(long seq, long signature, long[] differences) {
    private static final Pattern FORM = Pattern.compile("-?\\d{1,18}+(?:,-?\\d{1,18}+)*+");

    /** Null if a counter had or got a value that is no integer. */
    static @Nullable Update parse(long seq, long signature, String text) {
      return FORM.matcher(text).matches()
          ? new Update(
              seq,
              signature,
              Arrays.stream(text.split(",", -1)).mapToLong(Long::parseLong).toArray())
          : null;
    }
  }

  private final Deque<Update> updates = new ArrayDeque<>(1);

  /** The differences of all writes after this change log row are known. */
  private long knownAfter;

  Increments(long knownAfter) {
    this.knownAfter = knownAfter;
  }

  long bytes() {
    return updates.isEmpty()
        ? 0
        : updates.size()
            * (UPDATE_BYTES + (long) Long.BYTES * updates.getLast().differences.length);
  }

  void add(Update update) {
    if (!updates.isEmpty() && updates.getLast().signature() != update.signature()) {
      forgetUpTo(updates.getLast().seq());
    }
    updates.add(update);
  }

  void forgetUpTo(long seq) {
    while (!updates.isEmpty() && updates.getFirst().seq() <= seq) {
      updates.removeFirst();
    }
    knownAfter = Math.max(knownAfter, seq);
  }

  /**
   * A row whose counters lack what was added after a change log row; null if that is not known.
   *
   * @param doubtfulUpTo a change set may or may not have the writes up to this change log row
   */
  @Nullable RowImage subtract(
      RowImage row, long after, long doubtfulUpTo, long signature, ColumnGroups groups) {
    if (after < knownAfter || groups.counters().isEmpty()) {
      return null;
    }
    List<SqliteValue> values = new ArrayList<>(row.values());
    for (Update update : updates) {
      if (update.seq() > after
          && (update.seq() <= doubtfulUpTo
              || update.signature() != signature
              || !groups.subtract(values, update.differences()))) {
        return null;
      }
    }
    return row.plain().with(values);
  }
}
