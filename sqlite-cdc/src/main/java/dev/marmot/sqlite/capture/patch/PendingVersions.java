package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.scratch.Scratch;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.triggers.Hooks;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The versions of all pending keys: their {@link KeyHistory}, which follows the change log, and
 * their ordered rows in the mirror. Guarded by the lock of {@link BeforeImages}.
 */
final class PendingVersions {

  private static final int MOST_DECLARATIONS = 20_000;

  private final Supplier<MirrorLink> mirror;
  private final Map<TrackedTable.Signature, TrackedTable> declarations = new HashMap<>();

  private final KeyHistories keys;
  private final long maxBytes;
  private long scanned;
  private long applied;

  /** Of the newest capture. Before the first one, the newest row that an earlier process had. */
  private long captured;

  private boolean hasCaptured;

  /**
   * A change set that a limit has cut has some later writes of its keys, and lacks some earlier
   * ones. This is the newest change log row that the last such change set had seen.
   */
  private long cutUpTo;

  /** The same of those that an earlier process has sent, so that no history knows their rows. */
  private long inheritedCutUpTo;

  /** For the applier's questions; null after any change that it cannot read from the log. */
  private @Nullable KeyMoves moves;

  private @Nullable Scratch movesScratch;

  /** The newest change log row by which a row has left its key. */
  private long moved;

  /** The increments in the change log row that was read last. */
  private Increments.@Nullable Update increments;

  /**
   * A position at which the mirror is read.
   *
   * @param ownSeq the ordered rows have this node's change sets up to this change log row
   * @param vacated hashes of the keys whose ordered rows have moved away since
   */
  record Base(long position, long ownSeq, Set<Long> vacated) {}

  /** Reads what the file had under a key. */
  interface EarlierRow {
    /** After this node's change sets up to a change log row; null if it is not known. */
    @Nullable RowImage at(KeyHistory history, long maxSeq) throws SQLException;
  }

  PendingVersions(long applied, long newest, long maxBytes, Supplier<MirrorLink> mirror) {
    this.keys = new KeyHistories(maxBytes);
    this.maxBytes = maxBytes;
    this.mirror = mirror;
    this.applied = applied;
    this.scanned = applied;
    this.captured = newest;
  }

  long bytes() {
    return keys.bytes();
  }

  long applied() {
    return applied;
  }

  long scanned() {
    return scanned;
  }

  @Nullable TrackedTable table(LogView view, long number) throws SQLException {
    if (declarations.size() > MOST_DECLARATIONS) {
      declarations.clear();
    }
    return view.table(number, declarations);
  }

  /** Null if the key has none. */
  @Nullable KeyHistory get(@Nullable TrackedTable table, long keyHash) throws SQLException {
    KeyHistory history = keys.get(keyHash);
    if (history != null && table != null) {
      history.declaredAs(table);
    }
    return table == null ? null : history;
  }

  /** Forgets all; the next scan begins at the oldest pending row of the log. */
  void restart() {
    forgetMoves();
    scanned = applied;
    try {
      keys.close();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("close a temporary database", e);
    }
  }

  /**
   * The row after this node's change sets up to a change log row, where no other node has written
   * it since it became pending; null if it is not known.
   */
  @Nullable RowImage at(KeyHistory history, long maxSeq, Base base) {
    RowImage sent = history.sentUpTo(maxSeq);
    if (sent != null
        || history.mayHaveSent(base.ownSeq(), maxSeq)
        || history.isDetachedAfter(base.ownSeq())) {
      return sent;
    }
    if (base.vacated().contains(history.keyHash())) {
      return history.key();
    }
    TrackedTable table = history.table();
    return table.fitted(
        mirror.get().find(table.schema().identity(), history.key(), base.position()));
  }

  /** A history that cannot follow is forgotten; the next scan finds what the log says of it. */
  void follow(List<RenumberedRow> rows) throws SQLException {
    forgetMoves();
    for (RenumberedRow row : rows) {
      KeyHistory history = keys.get(row.from());
      boolean taken = row.from() != row.to() && keys.get(row.to()) != null;
      keys.remove(row.from());
      keys.remove(row.to());
      if (history != null && !taken) {
        history.follow(row);
        keys.changed(history);
        keys.trim();
      } else if (history != null || taken) {
        scanned = applied;
      }
    }
  }

  /** Reads the log up to this row, which ends a transaction. */
  void scan(LogView view, long newest, MergePolicy policy) throws SQLException {
    if (newest > scanned) {
      ChangeLog log = view.log();
      boolean counts = policy.has(PolicyRule.Kind.COUNTER);
      log.tailWithCauses(
          scanned,
          (seq, number, cause, row) -> {
            TrackedTable table = table(view, number);
            if (cause.table() == Hooks.NO_TABLE) {
              increments =
                  Increments.Update.parse(seq + 1, log.signature(row), log.increments(row));
            } else if (table != null) {
              List<SqliteValue> key = log.key(row, RowReader.keyArity(table.schema()));
              if (!key.contains(SqliteValue.Null.NULL)) {
                note(
                    new RowImage(table.shape(), key, List.of(), true, false, table.keyHash(key)),
                    new Write(table, seq, cause, log.effect(row, cause), log.writtenMillis(row)),
                    counts);
              }
            }
            scanned = seq;
            return seq < newest;
          });
    }
    scanned = Math.max(scanned, newest);
  }

  private record Write(
      TrackedTable table, long seq, ChangeLog.Cause cause, ChangeLog.Effect effect, long millis) {}

  private void note(RowImage key, Write write, boolean counts) throws SQLException {
    keys.trim();
    KeyHistory known = get(write.table(), key.keyHash());
    if (known != null && write.seq() <= known.newest()) {
      return; // from an earlier reading
    }
    KeyHistory history = known == null ? begin(key, write, counts) : known;
    boolean adds =
        write.effect() != ChangeLog.Effect.UNKNOWN || known == null || !history.keptItsTriggers();
    history.logged(write.seq(), write.cause(), write.effect(), write.millis());
    Increments.Update added = increments;
    if (adds) {
      history.added(added != null && added.seq() == write.seq() ? added : null);
    }
    keys.logged(history);
    moved = history.wasLeftAfter(moved) ? write.seq() : moved;
  }

  boolean hasMovesAfter(long seq) {
    return moved > seq;
  }

  private void forgetMoves() {
    moves = null;
    if (movesScratch != null) {
      movesScratch.close();
    }
  }

  private KeyHistory begin(RowImage key, Write write, boolean counts) {
    boolean unsent = write.seq() > captured;
    KeyHistory history = new KeyHistory(write.table(), key, unsent && write.cause().created());
    if (counts) {
      history.keepIncrementsAfter(write.seq() <= cutUpTo ? cutUpTo : 0);
    }
    if (!unsent) {
      history.sent(captured, 0, null); // it may be in flight
    }
    return history;
  }

  /**
   * The key that pending UPDATEs have given the row that was under a key, even if another row is
   * there now. If that row is deleted, it is the same key where that has another row, else empty.
   * UPDATEs in flight count too, because a restart may have to capture them again.
   *
   * @param vacant whether the file has no row under that key, perhaps only during a migration
   */
  List<SqliteValue> newKey(LogView view, KeyHistory left, boolean vacant, EarlierRow earlier)
      throws SQLException {
    List<SqliteValue> key = vacant && left.mayBeLeft() ? nextKey(view, left, earlier) : List.of();
    if (!key.isEmpty() || !left.wasLeftAfter(applied)) {
      return key;
    }
    KeyMoves pending = pendingMoves(view, earlier);
    key = pending.newKey(left.keyHash()).orElse(List.of());
    return key.isEmpty() && pending.isReused(left.keyHash()) ? left.key().key() : key;
  }

  private KeyMoves pendingMoves(LogView view, EarlierRow earlier) throws SQLException {
    if (moves == null || !moves.beginsAfter(applied)) {
      forgetMoves();
      movesScratch = new Scratch(view.connection(), maxBytes);
      moves = new KeyMoves(this, applied, Long.MAX_VALUE, movesScratch);
    }
    return moves.read(view, earlier);
  }

  /**
   * The key that the last UPDATE has given a row which is gone; empty if it was deleted, or another
   * row has been inserted there since. The trigger logs the new key just before the old one.
   */
  List<SqliteValue> nextKey(LogView view, KeyHistory gone, EarlierRow earlier) throws SQLException {
    long seq = gone.updatedAt();
    List<SqliteValue> key = seq > 0 ? updatedAt(view, gone.table(), seq - 1) : List.of();
    KeyHistory there = key.isEmpty() ? null : keys.get(gone.table().keyHash(key));
    return there == null
            || there.keyHash() == gone.keyHash()
            || there.insertedAfter(seq)
            || existedAt(there, seq - 2, earlier)
        ? List.of()
        : key;
  }

  /** Whether the row is known to have been there, and not deleted, up to this change log row. */
  private static boolean existedAt(KeyHistory history, long seq, EarlierRow earlier)
      throws SQLException {
    RowImage row = earlier.at(history, seq);
    return row != null && !row.tombstone() && !history.reinsertsAfter(seq);
  }

  /** The key from which pending UPDATEs have brought a row here, by any way; empty if none have. */
  List<SqliteValue> sourceKey(LogView view, KeyHistory row, EarlierRow earlier)
      throws SQLException {
    Long source =
        hasMovesAfter(applied)
            ? pendingMoves(view, earlier).source(row.keyHash()).orElse(null)
            : null;
    KeyHistory left = source == null || source == row.keyHash() ? null : keys.get(source);
    return left == null ? formerKey(view, row) : left.key().key();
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
  void capturesAfter(LogView view, long maxSeq) throws SQLException {
    if (maxSeq < captured) {
      keys.dropAfter(maxSeq);
    }
    if (!hasCaptured && maxSeq > applied) {
      inherit(view, maxSeq);
    }
    hasCaptured = true;
    captured = maxSeq;
  }

  /** An earlier process has sent these change sets, and the file waits to apply them. */
  private void inherit(LogView view, long upTo) throws SQLException {
    long[] oldest = {Long.MAX_VALUE};
    boolean complete =
        mirror
            .get()
            .forEachSent(
                applied, upTo, (row, base, maxSeq) -> oldest[0] = Math.min(oldest[0], base));
    if (complete) {
      Predicate<RowImage> usable = view.keptKeysAfter(oldest[0]);
      var unused =
          mirror
              .get()
              .forEachSent(
                  applied,
                  upTo,
                  (row, base, maxSeq) -> {
                    KeyHistory history = keys.get(row.keyHash());
                    if (history != null
                        && usable.test(history.key())
                        && !history.isDetachedAfter(applied)) {
                      history.inherited(maxSeq, history.table().fitted(row));
                      keys.changed(history);
                      keys.trim();
                    }
                  });
    }
  }

  /** It has ended with one change log row, and has seen another. */
  void capturedUpTo(long maxSeq, long newest) {
    captured = maxSeq;
    cutUpTo = newest > maxSeq ? newest : cutUpTo;
  }

  /** The same for a change set that is applied, and that an earlier process may have sent. */
  void ordered(long maxSeq, long newest) {
    if (!hasCaptured && newest > maxSeq) {
      inheritedCutUpTo = Math.max(inheritedCutUpTo, newest);
    }
  }

  long inheritedCutUpTo() {
    return inheritedCutUpTo;
  }

  /** The present capture has this version. */
  void sent(KeyHistory history, RowImage image) throws SQLException {
    history.compact(applied);
    history.sent(captured, scanned, image);
    keys.changed(history);
    keys.trim();
  }

  void forget(long keyHash) throws SQLException {
    forgetMoves();
    change(keyHash, KeyHistory::forget);
  }

  /** The key's next write begins a new history, unless it was logged again after this row. */
  void cancelled(long keyHash, long seq) throws SQLException {
    forgetMoves();
    KeyHistory history = keys.get(keyHash);
    if (history != null && history.newest() == seq) {
      keys.remove(keyHash);
    }
  }

  void rebased(long keyHash) throws SQLException {
    change(keyHash, history -> history.rebased(applied));
  }

  private void change(long keyHash, Consumer<KeyHistory> change) throws SQLException {
    KeyHistory history = keys.get(keyHash);
    if (history != null) {
      change.accept(history);
      keys.changed(history);
      keys.trim();
    }
  }

  /** The file has this node's change sets up to this change log row. */
  void applied(long maxSeq) throws SQLException {
    applied = maxSeq;
    scanned = Math.max(scanned, maxSeq);
    keys.applied(maxSeq);
  }
}
