package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.migration.apply.RemovedRows.LocalRow;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Replaces and removes pending rows that do not fit another node's schema change, and takes their
 * children along. Confined to the transaction of the change.
 */
final class PendingRowRepairs {
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final OrderedSchema change;
  private final Function<ReplicaRow, Optional<RowImage>> ordered;
  private final long covered;
  private final Predicate<RowImage> store;
  private final Map<Long, LocalRow> setAside = new LinkedHashMap<>();

  /** Rows whose children are still to be removed. */
  private final Deque<RowImage> removed = new ArrayDeque<>();

  /**
   * @param ordered what a pending key has without this node's pending writes
   * @param covered newest row of the change log that those versions contain
   * @param store writes a row, unless a constraint refuses it
   */
  PendingRowRepairs(
      ApplyTransaction tx,
      OrderedSchema change,
      Function<ReplicaRow, Optional<RowImage>> ordered,
      long covered,
      Predicate<RowImage> store) {
    this.tx = tx;
    this.target = tx.merging();
    this.change = change;
    this.ordered = ordered;
    this.covered = covered;
    this.store = store;
  }

  /** By key hash, the pending rows that are out of their tables. The caller may change it. */
  Map<Long, LocalRow> setAside() {
    return setAside;
  }

  Optional<RowImage> ordered(ReplicaRow row) {
    return ordered.apply(row).map(it -> tx.row(it).image());
  }

  /** Whether the key has writes that its ordered row lacks. */
  boolean isPending(ReplicaRow row) {
    return row.pending().orElse(0) > covered;
  }

  /** The caller has removed this row. */
  void removed(RowImage parent) {
    removed.add(parent);
  }

  /** Returns the rows that are out of their tables in the end, and forgets them. */
  List<LocalRow> finish() {
    while (!removed.isEmpty()) {
      detachChildren(removed.remove());
    }
    List<LocalRow> aside = List.copyOf(setAside.values());
    setAside.clear();
    return aside;
  }

  /** The ordered row under its key is then another one. */
  boolean isInserted(ReplicaRow row) {
    boolean existed = target.seen(row).filter(it -> !it.tombstone()).isPresent();
    return target.insertsAfter(row, covered, existed);
  }

  void replace(LocalRow local) {
    if (setAside.containsKey(local.image().keyHash()) || !store.test(local.image())) {
      tx.row(local.image()).delete();
      setAside.put(local.image().keyHash(), local);
    }
  }

  void log(RowImage lost, Reason reason) {
    tx.conflict(new Conflict(lost, 0, change.origin(), change.position(), reason));
  }

  void remove(RowImage local, RowImage written, Reason reason) {
    ReplicaRow row = tx.row(local);
    setAside.remove(local.keyHash());
    row.delete();
    row.send();
    log(written, reason);
    removed.add(local);
  }

  /** The mirror never sees an unsent parent, so it would take its children for intended orphans. */
  private void detachChildren(RowImage parent) {
    for (Reference reference : target.constraints().to(parent.table())) {
      for (RowImage child :
          reference.to(parent).map(it -> reference.children(List.of(it))).orElse(List.of())) {
        ReplicaRow row = tx.row(child);
        if (row.pending().isPresent()
            && reference.onDelete().remedy() != Constraints.Remedy.REPORT) {
          detach(row, reference);
        }
      }
    }
  }

  private void detach(ReplicaRow row, Reference reference) {
    RowImage child = row.image();
    Optional<RowImage> earlier = ordered(row).filter(it -> !it.tombstone() && !isInserted(row));
    if (earlier.isEmpty()) {
      remove(child, child, Reason.ORPHANED);
    } else if (!reference.of(earlier.get()).equals(reference.of(child))) {
      List<Integer> columns =
          reference.places().stream().map(it -> it - child.key().size()).toList();
      RowImage back = target.groups(row).orElseThrow().revert(child, earlier.get(), columns);
      log(RowPatches.losing(child, back), Reason.ORPHANED);
      replace(new LocalRow(back, child));
      row.send();
    }
  }
}
