package dev.marmot.sqlite.patch;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.bookkeeping.ChangeLog;
import dev.marmot.sqlite.hooks.Hooks;
import dev.marmot.sqlite.table.RowReader;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The {@link KeyHistory} of each pending key, within a limit of memory. It follows the change log,
 * and takes before-images from a read snapshot. Guarded by the lock of {@link BeforeImages}.
 */
final class PendingVersions {
  /** A longer tail is not read: few of its keys would fit. */
  private static final long MOST_LOG_ROWS = 1_000_000;

  private static final int MOST_DECLARATIONS = 20_000;

  private final long mostBytes;
  private final Map<TrackedTable.Signature, TrackedTable> declarations = new HashMap<>();

  private HistoryQueue keys = new HistoryQueue();
  private long bytes;
  private long scanned;
  private long applied;

  /** Of the newest capture. Before the first one, an earlier process may have sent anything. */
  private long captured = Long.MAX_VALUE;

  /** Keys that are pending up to this change log row may have no history. */
  private long untrackedUpTo;

  /** While the log is read a second time, the row at which the first reading had ended; else 0. */
  private long rereadUpTo;

  /**
   * A change set that a limit has cut has some later writes of its keys, and lacks some earlier
   * ones. This is the newest change log row that the last such change set had seen.
   */
  private long cutUpTo;

  /** The same of those that an earlier process has sent, so that no history knows their rows. */
  private long inheritedCutUpTo;

  /** The increments in the change log row that was read last. */
  private Increments.@Nullable Update increments;

  /** Where before-images come from. */
  interface Source {
    /**
     * Whether the log's rows from this one on were written after the snapshot, which has their
     * table.
     */
    boolean precedes(long seq, TrackedTable table) throws SQLException;

    /** Whether the snapshot has the earlier of two rows of the log, and precedes the later. */
    boolean liesBetween(long earlier, long later, TrackedTable table) throws SQLException;

    /** The row, or the given tombstone; null if it is not known. */
    @Nullable RowImage find(TrackedTable table, RowImage key) throws SQLException;
  }

  PendingVersions(long applied, long mostBytes) {
    this.mostBytes = mostBytes;
    this.applied = applied;
    this.scanned = applied;
  }

  long bytes() {
    return bytes;
  }

  long applied() {
    return applied;
  }

  long scanned() {
    return scanned;
  }

  List<KeyHistory> all() {
    return keys.stream().toList();
  }

  @Nullable TrackedTable table(LogView view, long number) throws SQLException {
    if (declarations.size() > MOST_DECLARATIONS) {
      declarations.clear();
    }
    return view.table(number, declarations);
  }

  /** Null if the key has none. */
  @Nullable KeyHistory get(@Nullable TrackedTable table, long keyHash) {
    KeyHistory history = keys.get(keyHash);
    if (history != null && table != null) {
      history.declaredAs(table);
    }
    return table == null ? null : history;
  }

  /** Forgets all; the next scan begins at the oldest pending row of the log. */
  void restart() {
    keys = new HistoryQueue();
    bytes = 0;
    scanned = applied;
    untrackedUpTo = 0;
    rereadUpTo = 0;
  }

  /** A history that cannot follow is forgotten; the next scan finds what the log says of it. */
  void follow(List<RenumberedRow> rows, boolean keeps) {
    for (RenumberedRow row : rows) {
      KeyHistory history = keys.get(row.from());
      boolean taken = row.from() != row.to() && keys.get(row.to()) != null;
      bytes -= keys.remove(row.from()) + keys.remove(row.to());
      if (history != null && !taken && keeps && history.follow(row)) {
        keys.add(history);
        bytes += history.bytes();
      } else if (history != null || taken) {
        rereadUpTo = Math.max(rereadUpTo, scanned);
        scanned = applied;
      }
    }
    if (!rows.isEmpty()) {
      keys.sort();
    }
  }

  /** Reads the log up to its newest row. */
  void scan(LogView view, long newest, MergePolicy policy, Source source) throws SQLException {
    if (newest - scanned > MOST_LOG_ROWS) {
      restart();
      untrackedUpTo = newest;
    } else if (newest > scanned) {
      ChangeLog log = view.log();
      log.tailWithCauses(
          scanned,
          (seq, number, cause, row) -> {
            TrackedTable table = table(view, number);
            if (cause.table() == Hooks.NO_TABLE) {
              increments =
                  Increments.Update.parse(seq + 1, log.signature(row), log.increments(row));
            } else if (table != null && table.merges(policy)) {
              List<SqliteValue> key = log.key(row, RowReader.keyArity(table.schema()));
              if (!key.contains(SqliteValue.Null.NULL)) {
                note(
                    new RowImage(table.shape(), key, List.of(), true, false, table.keyHash(key)),
                    new Write(table, seq, cause, log.effect(row, cause)),
                    source);
              }
            }
            scanned = seq;
            return true;
          });
    }
    scanned = Math.max(scanned, newest);
    if (rereadUpTo > 0 && scanned >= rereadUpTo) {
      keys.sort();
      rereadUpTo = 0;
    }
  }

  private record Write(
      TrackedTable table, long seq, ChangeLog.Cause cause, ChangeLog.Effect effect) {}

  private void note(RowImage key, Write write, Source source) throws SQLException {
    KeyHistory history = get(write.table(), key.keyHash());
    if (history != null && write.seq() <= history.newest()) {
      return; // known from the first reading
    }
    if (history != null) {
      keys.moveToEnd(history);
      bytes -= history.bytes();
      if (followsInherited(history, write, source)) {
        history.inherit(source.find(write.table(), key));
      }
    } else if (bytes < mostBytes) {
      history = begin(key, write, source);
      keys.add(history);
    } else {
      untrackedUpTo = Math.max(untrackedUpTo, write.seq());
      return;
    }
    boolean adds =
        write.effect() != ChangeLog.Effect.UNKNOWN
            || history.newest() == 0
            || !history.keptItsTriggers();
    history.logged(write.seq(), write.cause(), write.effect());
    Increments.Update added = increments;
    if (adds) {
      history.added(
          added != null && added.seq() == write.seq() && bytes < mostBytes ? added : null);
    }
    bytes += history.bytes();
  }

  /** Whether it is the application's first write after those that were pending at the start. */
  private boolean followsInherited(KeyHistory history, Write write, Source source)
      throws SQLException {
    return captured == Long.MAX_VALUE
        && history.lacksBeforeImage()
        && bytes < mostBytes
        && (write.effect() == ChangeLog.Effect.WRITTEN
            || write.effect() == ChangeLog.Effect.DELETED)
        && source.liesBetween(history.newest(), write.seq(), write.table());
  }

  private KeyHistory begin(RowImage key, Write write, Source source) throws SQLException {
    boolean isFirst =
        applied >= untrackedUpTo
            && write.seq() > rereadUpTo
            && source.precedes(write.seq(), write.table());
    RowImage before = null;
    if (isFirst) {
      before = write.cause().created() ? key : source.find(write.table(), key);
    }
    KeyHistory history = new KeyHistory(write.table(), key.keyHash(), before);
    if (before == null) {
      history.keepIncrementsAfter(
          Math.max(
              applied < untrackedUpTo ? untrackedUpTo : 0, write.seq() <= cutUpTo ? cutUpTo : 0));
    }
    if (!isFirst && (applied < untrackedUpTo || write.seq() <= captured)) {
      history.sent(captured, 0, null, false); // earlier writes may be in flight
    }
    return history;
  }

  /**
   * The key that an UPDATE has given a row which is gone; empty if it was deleted, or another row
   * has been inserted there since. The trigger logs the new key just before the old one.
   */
  List<SqliteValue> newKey(LogView view, KeyHistory gone) throws SQLException {
    long seq = gone.updatedAt();
    List<SqliteValue> key = seq > 0 ? updatedAt(view, gone.table(), seq - 1) : List.of();
    KeyHistory there = key.isEmpty() ? null : keys.get(gone.table().keyHash(key));
    return there == null
            || there.keyHash() == gone.keyHash()
            || there.insertedAfter(seq)
            || there.existedAt(seq - 2)
        ? List.of()
        : key;
  }

  /** The key that the row had before its first pending write, provided that no row is there now. */
  List<SqliteValue> formerKey(LogView view, KeyHistory row) throws SQLException {
    List<SqliteValue> key = updatedAt(view, row.table(), row.oldest() + 1);
    KeyHistory there = key.isEmpty() ? null : keys.get(row.table().keyHash(key));
    return there != null && there.updatedAt() == row.oldest() + 1 ? key : List.of();
  }

  /** The key in one row of the log; empty unless that is an update in this table. */
  private static List<SqliteValue> updatedAt(LogView view, TrackedTable table, long seq)
      throws SQLException {
    List<SqliteValue> key = new ArrayList<>();
    view.log()
        .tailWithCauses(
            seq - 1,
            (found, number, cause, row) -> {
              if (found == seq && cause.table() == table.schema().id()) {
                key.addAll(view.log().key(row, RowReader.keyArity(table.schema())));
              }
              return false;
            });
    return key.contains(SqliteValue.Null.NULL) ? List.of() : key;
  }

  /** A capture begins after this change log row. */
  void capturesAfter(long maxSeq) {
    if (maxSeq < captured) {
      keys.stream().forEach(history -> change(history, () -> history.dropAfter(maxSeq)));
    }
    captured = maxSeq;
  }

  /** It has ended with one change log row, and has seen another. */
  void capturedUpTo(long maxSeq, long newest) {
    captured = maxSeq;
    cutUpTo = newest > maxSeq ? newest : cutUpTo;
  }

  /** The same for a change set that is applied, and that an earlier process may have sent. */
  void ordered(long maxSeq, long newest) {
    if (captured == Long.MAX_VALUE && newest > maxSeq) {
      inheritedCutUpTo = Math.max(inheritedCutUpTo, newest);
    }
  }

  long inheritedCutUpTo() {
    return inheritedCutUpTo;
  }

  /**
   * Beyond the limit, only keys that have a history already keep their images, up to twice the
   * limit.
   */
  void sent(KeyHistory history, RowImage image, boolean follows) {
    bytes -= history.bytes();
    history.compact(applied);
    history.sent(captured, scanned, bytes < 2 * mostBytes ? image : null, follows);
    bytes += history.bytes();
  }

  void forget(long keyHash) {
    KeyHistory history = keys.get(keyHash);
    if (history != null) {
      change(history, history::forget);
    }
  }

  /** The key's next write begins a new history, unless it was logged again after this row. */
  void cancelled(long keyHash, long seq) {
    KeyHistory history = keys.get(keyHash);
    if (history != null && history.newest() == seq) {
      bytes -= keys.remove(keyHash);
    }
  }

  void rebased(long keyHash) {
    KeyHistory history = keys.get(keyHash);
    if (history != null) {
      change(history, () -> history.rebased(applied));
    }
  }

  private void change(KeyHistory history, Runnable change) {
    bytes -= history.bytes();
    change.run();
    bytes += history.bytes();
  }

  /** The file has this node's change sets up to this change log row. */
  void applied(long maxSeq) {
    applied = maxSeq;
    scanned = Math.max(scanned, maxSeq);
    if (rereadUpTo > 0) {
      keys.sort(); // a scan may have failed halfway
    }
    bytes -= keys.removeUpTo(maxSeq);
  }
}
