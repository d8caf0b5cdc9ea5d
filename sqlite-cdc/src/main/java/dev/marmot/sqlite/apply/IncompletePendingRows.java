package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.MissingValues.Gap;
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
 * Completes the pending rows to which another node's schema change has given a mere fill
 * (docs/internals/schema.md#rows-that-lack-a-value). The mirror cannot, since they would be sent
 * with that fill. Confined to the transaction of the change.
 */
final class IncompletePendingRows {
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final OrderedSchema change;
  private final Function<ReplicaRow, Optional<RowImage>> ordered;
  private final long covered;
  private final long millis;
  private final Predicate<RowImage> store;
  private final Map<Long, LocalRow> setAside = new LinkedHashMap<>();

  /** Rows whose children are still to be removed. */
  private final Deque<RowImage> removed = new ArrayDeque<>();

  /**
   * @param ordered what a pending key has without this node's pending writes
   * @param covered newest row of the change log that those versions contain
   * @param millis the time for a default that reads the clock
   * @param store writes a row, unless a constraint refuses it
   */
  IncompletePendingRows(
      ApplyTransaction tx,
      OrderedSchema change,
      Function<ReplicaRow, Optional<RowImage>> ordered,
      long covered,
      long millis,
      Predicate<RowImage> store) {
    this.tx = tx;
    this.target = tx.merging();
    this.change = change;
    this.ordered = ordered;
    this.covered = covered;
    this.millis = millis;
    this.store = store;
  }

  /**
   * Returns the pending rows that are out of their tables afterwards.
   *
   * @param aside those that are out of them now
   */
  List<LocalRow> complete(List<LocalRow> aside) {
    aside.forEach(it -> setAside.put(it.image().keyHash(), it));
    for (RowImage written : target.missingValues().beforeChange()) {
      ReplicaRow row = tx.row(written);
      List<Gap> gaps = target.missingValues().gaps(written);
      Optional<RowImage> local =
          setAside.containsKey(written.keyHash()) ? Optional.of(row.image()) : row.stored();
      if (!gaps.isEmpty() && local.isPresent() && row.pending().orElse(0) > covered) {
        complete(new LocalRow(local.get(), written), gaps);
      }
    }
    while (!removed.isEmpty()) {
      detachChildren(removed.remove());
    }
    return List.copyOf(setAside.values());
  }

  private void complete(LocalRow local, List<Gap> gaps) {
    ReplicaRow row = tx.row(local.image());
    ReplicaRow former = target.underFormerKey(row).orElse(row);
    Optional<RowImage> earlier = ordered.apply(former).map(it -> tx.row(it).image());
    List<Gap> nulls = gaps.stream().filter(Gap::wasNull).toList();
    if (isInserted(former) || earlier.filter(RowImage::tombstone).isPresent()) {
      completeNew(local, gaps);
    } else if (earlier.isPresent()) {
      RowImage wanted = MissingValues.takenFrom(earlier.get(), local.image(), gaps);
      RowImage seen = target.seen(former).filter(it -> !it.tombstone()).orElse(earlier.get());
      logNulls(
          wanted,
          nulls.stream().filter(it -> hadValue(local.image(), seen, earlier.get(), it)).toList());
      if (!wanted.sameContent(local.image())) {
        replace(new LocalRow(wanted, local.written()));
      }
    } else {
      logNulls(local.image(), nulls); // the author has sent no value, so its row has the fill
    }
  }

  /** The ordered row under its key is then another one. */
  private boolean isInserted(ReplicaRow row) {
    boolean existed = target.seen(row).filter(it -> !it.tombstone()).isPresent();
    return target.insertsAfter(row, covered, existed);
  }

  /** It is not sent again, since the mirror completes a version in flight by itself. */
  private void completeNew(LocalRow local, List<Gap> gaps) {
    Optional<RowImage> wanted =
        target.missingValues().withDefaults(local.image(), gaps, tx.state().file(), millis);
    if (wanted.isEmpty()) {
      remove(local.image(), local.written(), Reason.DROPPED);
      return;
    }
    logNulls(wanted.get(), gaps.stream().filter(Gap::wasNull).toList());
    setAside.remove(local.image().keyHash());
    replace(new LocalRow(wanted.get(), local.written()));
  }

  private void replace(LocalRow local) {
    if (setAside.containsKey(local.image().keyHash()) || !store.test(local.image())) {
      tx.row(local.image()).delete();
      setAside.put(local.image().keyHash(), local);
    }
  }

  /**
   * Whether the application has set the NULL. A before-image shows the fill for a NULL too, but
   * then the author has usually sent another value.
   */
  private boolean hadValue(RowImage local, RowImage seen, RowImage earlier, Gap gap) {
    SqliteValue fill = gap.column().fill();
    if (!local.values().get(gap.place()).equals(fill)) {
      return false; // it has taken that value, as a column that was not written does
    }
    return !seen.values().get(gap.place()).equals(fill)
        || (earlier.values().get(gap.place()).equals(fill)
            && !target.missingValues().hasRightFill(seen, gap));
  }

  private void logNulls(RowImage row, List<Gap> nulls) {
    if (!nulls.isEmpty()) {
      log(MissingValues.lostNulls(row, nulls), Reason.UNDONE);
    }
  }

  private void log(RowImage lost, Reason reason) {
    tx.conflict(new Conflict(lost, 0, change.origin(), change.position(), reason));
  }

  private void remove(RowImage local, RowImage written, Reason reason) {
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
    Optional<RowImage> earlier =
        ordered
            .apply(row)
            .map(it -> tx.row(it).image())
            .filter(it -> !it.tombstone() && !isInserted(row));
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
