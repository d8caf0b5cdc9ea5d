package dev.marmot.sqlite.capture;

import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.capture.CaptureTable.Changed;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.file.db.Query;
import java.sql.SQLException;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.OptionalLong;

/**
 * The keys in the change log that one capture takes, each once, in the order of their newest
 * changes. Confined to the read transaction of that capture.
 */
final class LogTail {
  /** Each prefix reads all later keys, so a backlog of more change sets travels in parts. */
  private static final long MOST_CHANGE_SETS = 10;

  private final SchemaTracker<CaptureTable> tracker;
  private final CaptureLimits limits;
  private final Map<String, Long> withoutKey;
  private final Map<RowKey, Changed> changed;
  private long keyBytes;
  private long newest;
  private int mostKeys;
  private boolean fits;
  private boolean complete;

  /**
   * @param withoutKey gets, by table, the newest log row whose key is NULL or too large
   * @param changed empty, and keeps the order of insertion
   */
  LogTail(
      SchemaTracker<CaptureTable> tracker,
      CaptureLimits limits,
      Map<String, Long> withoutKey,
      Map<RowKey, Changed> changed) {
    this.changed = changed;
    this.tracker = tracker;
    this.limits = limits;
    this.withoutKey = withoutKey;
  }

  /** Reads until it has so many keys. A further call continues where this one has stopped. */
  void read(long afterSeq, int keys) throws SQLException {
    mostKeys = keys;
    fits = true;
    complete = true;
    tracker.changeLog().tailWithCauses(Math.max(afterSeq, newest), this::add);
  }

  Map<RowKey, Changed> changed() {
    return changed;
  }

  /** The last change log row that it covers; 0 if there is none. */
  long newest() {
    return newest;
  }

  /** False if there were more keys than one change set takes. */
  boolean fits() {
    return fits;
  }

  /** Whether it ends where a transaction does. */
  boolean complete() {
    return complete;
  }

  /**
   * Ends with an earlier transaction, unless a later one has written one of the keys before it. The
   * file then still has their rows as that transaction left them.
   *
   * @param commit the last change log row of a transaction
   * @param last the newest row of the change log
   */
  void endAtCommit(OptionalLong commit, long last) throws SQLException {
    if (commit.isEmpty() || last - newest > MOST_CHANGE_SETS * limits.rows()) {
      return;
    }
    long end = commit.getAsLong();
    if (limits.prefix() == CaptureLimits.Prefix.UNTOUCHED
        && (changed.values().stream().anyMatch(key -> key.first() <= end && key.seq() > end)
            || mayBeWrittenAgain(end))) {
      return;
    }
    changed.values().removeIf(key -> key.seq() > end);
    newest = end;
    fits = true;
    complete = true;
  }

  /**
   * Whether the rest of the log names a key that was first written up to this row, or has too many
   * keys to compare.
   */
  private boolean mayBeWrittenAgain(long end) throws SQLException {
    boolean[] found = {false};
    long[] budget = {MOST_CHANGE_SETS * mostKeys};
    ChangeLog log = tracker.changeLog();
    LongSummaryStatistics range = new LongSummaryStatistics();
    for (Changed one : changed.values()) {
      if (one.key().get(0) instanceof SqliteValue.Int integer) {
        range.accept(integer.value());
      } else {
        range.accept(Long.MIN_VALUE); // 1.0 is the same key as 1
        range.accept(Long.MAX_VALUE);
      }
    }
    log.tailWithin(
        newest,
        range.getMin(),
        range.getMax(),
        (seq, id, row) -> {
          CaptureTable table = tracker.tables().withId(id);
          List<SqliteValue> key = table == null ? List.of() : log.key(row, table.keyArity());
          if (table != null && !key.contains(SqliteValue.Null.NULL)) {
            Changed before = changed.get(table.rowKey(key));
            found[0] = before != null && before.first() <= end;
          }
          budget[0]--;
          return !found[0] && budget[0] >= 0;
        });
    return found[0] || budget[0] < 0;
  }

  private boolean add(long seq, long id, ChangeLog.Cause cause, Query.Row row) throws SQLException {
    if (seq > limits.maxSeq()) {
      complete = false;
      return false;
    }
    CaptureTable table = tracker.tables().withId(id);
    if (table != null) {
      List<SqliteValue> key = tracker.changeLog().key(row, table.keyArity());
      if (key.contains(SqliteValue.Null.NULL)) {
        withoutKey.merge(table.name(), seq, Math::max);
      } else {
        RowKey rowKey = table.rowKey(key);
        // A later change moves the key to the end; the first one tells whether the row is new.
        Changed before = changed.remove(rowKey);
        if (before == null
            && (changed.size() >= mostKeys || keyBytes > limits.bytes())
            && !endsKeyChange(table, key, cause)) {
          fits = false;
          complete = false;
          return false;
        }
        keyBytes += before == null ? rowKey.canonical().length : 0;
        boolean inserted = before == null ? cause.inserted() : before.inserted();
        boolean resent = cause.resent() && (before == null || before.resent());

        ChangeLog.Cause begun = before == null ? cause : before.begun();
        long first = before == null ? seq : before.first();
        changed.put(rowKey, new Changed(table, key, rowKey, first, seq, inserted, resent, begun));
      }
    }
    newest = seq;
    return true;
  }

  /** The former key of a row follows its new one, and only together they tell that it is old. */
  private boolean endsKeyChange(CaptureTable table, List<SqliteValue> key, ChangeLog.Cause cause)
      throws SQLException {
    return changed.size() == mostKeys && cause.isUpdate() && table.reader().find(key) == null;
  }
}
