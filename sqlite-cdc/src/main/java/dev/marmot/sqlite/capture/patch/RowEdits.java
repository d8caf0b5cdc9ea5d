package dev.marmot.sqlite.capture.patch;

import dev.marmot.proto.v1.DeferredKeys;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.codec.Slicer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Says of each captured row whether it is an insert, a patch, a whole row or a delete
 * (docs/internals/merging.md#capture). Confined to one capture.
 */
public final class RowEdits {
  /** Rows without a rowid come first. */
  public static final Comparator<RowImage> BY_ROWID =
      Comparator.comparingLong(row -> row.rowid().orElse(Long.MIN_VALUE));

  private final PendingVersions versions;
  private final MergePolicy policy;
  private final StoreOptions options;
  private final Shadowed shadowed;
  private final PendingVersions.Base base;
  private final DeferredKeys deferred;
  private final Tail tail;
  private int fallbacks;

  /** Reads what the file keeps under a pending key that another node has written. */
  public interface Shadowed {
    /**
     * The ordered row, then the values on which the local row is based; as far as they are known.
     */
    List<RowImage> under(RowImage row, boolean inserted) throws SQLException;
  }

  /**
   * The part of the change log that the capture reads.
   *
   * @param afterSeq newest change log row of the change sets before
   * @param rekeyed whether rows of any part have changed their keys; false if it has only one
   */
  record Tail(LogView view, long afterSeq, KeyMoves moves, boolean rekeyed) {}

  RowEdits(
      BeforeImages images,
      PendingVersions versions,
      Shadowed shadowed,
      CapturedChanges captured,
      Tail tail) {
    this.tail = tail;
    this.deferred = captured.deferred();

    this.versions = versions;
    this.policy = images.policy();
    this.options = images.options();
    this.shadowed = shadowed;
    this.base = new PendingVersions.Base(captured.base(), versions.applied(), Set.of());
  }

  int fallbacks() {
    return fallbacks;
  }

  List<RowImage> describe(List<RowImage> rows) throws SQLException {
    LogView view = tail.view();
    long afterSeq = tail.afterSeq();
    List<RowImage> described = new ArrayList<>(rows.size());
    List<@Nullable KeyHistory> histories = new ArrayList<>(rows.size());
    boolean rekeyed = tail.rekeyed();
    for (RowImage row : rows) {
      TrackedTable table = versions.table(view, view.number(row.table()));
      KeyHistory history = table == null ? null : versions.get(table, row.keyHash());
      histories.add(history);
      if (table == null) {
        described.add(row);
        continue;
      }
      RowImage edited;
      if (row.resent()) {
        edited = row.tombstone() ? row : row.edited(Edit.WHOLE, row.over());
      } else {
        edited = history == null ? whole(row, row.inserted()) : describe(row, history, afterSeq);
        if (history != null && edited.reusesKey() && !row.shape().rowidKey()) {
          edited = edited.inserted(history.insertsAfreshAfter(afterSeq));
        }
      }
      if (history != null && edited.edit().kind() != Edit.Kind.NONE) {
        rekeyed |= history.wasLeftAfter(afterSeq);
        if (row.tombstone() && history.updatedAt() > afterSeq) {
          edited =
              moved(edited, edited.edit().kind(), versions.nextKey(view, history, this::earlier));
        }
      }
      described.add(
          history != null && edited.edit().kind() == Edit.Kind.INSERT
              ? withFirstCounts(edited, history, afterSeq)
              : edited);
    }
    if (rekeyed) {
      followMoves(described);
    }
    List<RowImage> sent = new ArrayList<>(rows.size());
    Map<TableShape, RowImage> largestTransient = new LinkedHashMap<>();
    for (int i = 0; i < rows.size(); i++) {
      KeyHistory history = histories.get(i);
      RowImage row = described.get(i);
      if (history != null && !row.resent() && row.edit().kind() != Edit.Kind.NONE) {
        row = row.writtenAt(history.writtenMillis());
      }
      if (history != null && isTransient(row, history, afterSeq)) {
        largestTransient.merge(row.shape(), row, BinaryOperator.maxBy(BY_ROWID));
      } else {
        sent.add(row);
      }
      if (history != null) {
        versions.sent(history, row);
      }
    }
    sent.addAll(largestTransient.values());
    return sent;
  }

  /**
   * Whether a row was inserted and deleted again, so that no other node has to hear of it. Only the
   * largest such key of a table is sent, because other nodes must not choose it again.
   */
  private boolean isTransient(RowImage row, KeyHistory history, long afterSeq) {
    if (!row.isTransient()
        || row.over()
        || row.resent()
        || !row.edit().newKey().isEmpty()
        || history.resendsAfter(afterSeq)) {
      return false;
    }
    RowImage before = row.edit().isPatch() ? row : before(row, history, List.of(), afterSeq);
    return before != null && before.tombstone();
  }

  private void followMoves(List<RowImage> rows) throws SQLException {
    KeyMoves moves = tail.moves().read(tail.view(), this::earlier);
    for (int i = 0; i < rows.size(); i++) {
      rows.set(i, withMovedValues(withNewKey(withoutPassedKey(rows.get(i), moves), moves), moves));
    }
  }

  /** A new row may have passed through a key that an old row has now. */
  private RowImage withoutPassedKey(RowImage row, KeyMoves moves) throws SQLException {
    List<SqliteValue> key = row.edit().newKey();
    TrackedTable table =
        key.isEmpty() ? null : versions.table(tail.view(), tail.view().number(row.table()));
    boolean passed =
        table != null
            && row.edit().replaces()
            && moves.source(table.keyHash(key)).filter(it -> it != row.keyHash()).isPresent();
    return passed ? moved(row, row.edit().kind(), List.of()) : row;
  }

  /** If the row that had the key has left, a row that is there now is an insert. */
  private static RowImage withNewKey(RowImage row, KeyMoves moves) {
    List<SqliteValue> key = moves.newKey(row.keyHash()).orElse(null);
    if (key == null || row.resent() || row.edit().kind() == Edit.Kind.NONE) {
      return row;
    }
    if (row.tombstone()) {
      return row.edit().replaces() ? moved(row, Edit.Kind.DELETE, key) : row;
    }
    if (key.equals(row.key())) { // it is back, so it has only been updated
      return row.edit().replaces() ? row.edited(Edit.WHOLE, row.over()) : row;
    }
    return moved(row, Edit.Kind.INSERT, key);
  }

  /** A row that has changed its key is compared with what it was under the former one. */
  private RowImage withMovedValues(RowImage row, KeyMoves moves) throws SQLException {
    Long source = moves.source(row.keyHash()).orElse(null);
    if (source == null || row.resent() || row.values().isEmpty()) {
      return row;
    }
    boolean isBack = source == row.keyHash();
    if (row.edit().kind() != (isBack ? Edit.Kind.WHOLE : Edit.Kind.INSERT)) {
      return row;
    }
    TrackedTable table = versions.table(tail.view(), tail.view().number(row.table()));
    KeyHistory left = versions.get(table, source);
    RowImage before =
        left == null || left.resendsAfter(tail.afterSeq())
            ? null
            : earlier(left, tail.afterSeq(), true);
    if (table == null
        || before == null
        || before.tombstone()
        || !before.shape().equals(row.shape())) {
      return row;
    }
    Edit patch = table.groups(policy, options).diff(before.values(), row.values());
    return row.edited(isBack ? patch : asMovedValues(patch, row), row.over());
  }

  /** Where no value has changed, the shortest one says that the others are known. */
  private static Edit asMovedValues(Edit patch, RowImage row) {
    List<Edit.Former> former =
        patch.former().stream().map(it -> new Edit.Former(it.column(), it.value(), false)).toList();
    if (former.isEmpty()) {
      SqliteValue shortest = Collections.min(row.values(), Comparator.comparingLong(Slicer::bytes));
      former = List.of(new Edit.Former(row.values().indexOf(shortest), shortest, false));
    }
    return new Edit(Edit.Kind.INSERT, former, row.edit().newKey());
  }

  private static RowImage moved(RowImage row, Edit.Kind kind, List<SqliteValue> newKey) {
    return row.edited(new Edit(kind, List.of(), newKey), row.over());
  }

  private RowImage describe(RowImage row, KeyHistory history, long afterSeq) throws SQLException {
    boolean resends = history.resendsAfter(afterSeq);
    if (resends && row.tombstone() && !history.isDeleted()) {
      return row;
    }
    if (row.movable()) {
      return whole(row, true);
    }
    boolean reinserted = history.reinsertsAfter(afterSeq);
    List<RowImage> kept =
        row.over() ? shadowed.under(row, history.insertsAfter(afterSeq)) : List.of();
    RowImage before = resends ? null : before(row, history, kept, afterSeq);

    if (before == null) {
      RowImage whole =
          whole(
              row,
              reinserted
                  || (kept.size() == 2 && kept.get(1).tombstone())
                  || history.insertsAfter(afterSeq)
                  || row.ownership() != RowImage.KeyOwnership.NONE);
      return whole.edit().isWhole() ? withIncrements(whole, history, afterSeq) : whole;
    }
    boolean over = row.over() && !kept.get(0).sameContent(kept.get(1));

    if (row.tombstone()) {
      return before.tombstone()
          ? row.edited(Edit.of(Edit.Kind.PATCH), over)
          : row.edited(Edit.DELETE, over);
    }
    if (before.tombstone() && row.shape().rowidKey() && history.insertsAfter(afterSeq)) {
      return row.numbered(true, row.ownership()).edited(Edit.INSERT, row.over());
    }
    if (reinserted || before.tombstone()) {
      // A shadowed row can stand as a tombstone, and a reused rowid makes its row movable.
      boolean knows = !row.shape().rowidKey() && !(row.over() && before.tombstone());
      RowImage told = knows ? row.inserted(before.tombstone()) : row;
      return reinserted ? told.edited(Edit.INSERT, over) : insert(told, history, over);
    }
    return row.edited(
        history.table().groups(policy, options).diff(before.values(), row.values()), over);
  }

  /** Under a deferred key, the file has not had the mirror's row. */
  private @Nullable RowImage earlier(KeyHistory history, long maxSeq) throws SQLException {
    return earlier(
        history, maxSeq, deferred.hasOthersSince() || deferred.containsSince(history.keyHash()));
  }

  private @Nullable RowImage earlier(KeyHistory history, long maxSeq, boolean mayBeShadowed)
      throws SQLException {
    List<RowImage> kept = mayBeShadowed ? shadowed.under(history.key(), false) : List.of();
    if (kept.isEmpty()) {
      return versions.at(history, maxSeq, base);
    }
    return kept.size() == 2 ? history.advance(kept.get(1), versions.applied(), maxSeq) : null;
  }

  private RowImage withIncrements(RowImage whole, KeyHistory history, long afterSeq) {
    RowImage before =
        history.withoutIncrements(whole, afterSeq, versions.inheritedCutUpTo(), policy, options);
    if (before == null) {
      return whole;
    }
    Edit edit = history.table().groups(policy, options).wholeAdding(before.values());
    return whole.edited(edit, whole.over());
  }

  /** The increments of a new row still count if it turns out to be a duplicate. */
  private RowImage withFirstCounts(RowImage insert, KeyHistory history, long afterSeq) {
    RowImage first =
        history.asInserted(insert, afterSeq, versions.inheritedCutUpTo(), policy, options);
    if (first == null) {
      return insert;
    }
    Edit counts = history.table().groups(policy, options).diff(first.values(), insert.values());
    return insert.edited(new Edit(Edit.Kind.INSERT, counts.former()), insert.over());
  }

  private RowImage insert(RowImage row, KeyHistory history, boolean over) {
    if (policy.says(PolicyRule.Kind.UPSERT, row.table())) {
      ColumnGroups groups = history.table().groups(policy, options);
      if (!groups.counters().isEmpty()) {
        return row.edited(groups.upsert(row.values()), over);
      }
    }
    return row.edited(Edit.INSERT, over);
  }

  /** The row without the writes that this capture takes; null if it is not known. */
  private @Nullable RowImage before(
      RowImage row, KeyHistory history, List<RowImage> kept, long afterSeq) {
    long upTo = options.keeps(MergeRule.DIFF_AFTER_FLIGHT) ? afterSeq : versions.applied();
    if (!row.over()) {
      return versions.at(history, upTo, base);
    }
    return kept.size() == 2 && (kept.get(1).tombstone() || kept.get(1).shape().equals(row.shape()))
        ? history.advance(kept.get(1), versions.applied(), upTo)
        : null;
  }

  private RowImage whole(RowImage row, boolean inserted) {
    Edit edit = row.tombstone() ? Edit.DELETE : inserted ? Edit.INSERT : Edit.WHOLE;
    fallbacks += edit.kind() == Edit.Kind.WHOLE ? 1 : 0;
    return row.edited(edit, row.over());
  }
}
