package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ForeignKeyChecks.Orphan;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Keeps an old row that was moved to a parent which is gone
 * (docs/internals/merging.md#foreign-keys). Confined to one change set or snapshot.
 */
final class MoveUndo {
  private final Repairs repairs;
  private final ApplyTransaction tx;
  private final MergeTarget target;

  /** By key hash, the parents that the change set deletes. */
  private final Map<Long, RowImage> deleted = new HashMap<>();

  private final Set<Long> back = new HashSet<>();

  MoveUndo(Repairs repairs) {
    this.repairs = repairs;
    this.tx = repairs.tx();
    this.target = repairs.target();
  }

  void deleted(RowImage parent) {
    deleted.put(parent.keyHash(), parent);
  }

  /** Whether its delete was undone. */
  boolean isBack(RowImage parent) {
    return back.contains(parent.keyHash());
  }

  /**
   * The child with the reference of an earlier version, and with its key if that has the reference.
   */
  Optional<RowImage> restored(Orphan orphan, RowImage child, RowImage before) {
    RowImage row = orphan.isInKey() ? tx.under(child, before.key()) : child;
    // A position that is unique under its parent was chosen for the new one.
    return target
        .groups(tx.row(child))
        .map(
            groups ->
                groups.revert(
                    row,
                    before,
                    groups.changes(child, before).stream()
                        .filter(part -> !Collections.disjoint(part, orphan.columns()))
                        .flatMap(List::stream)
                        .toList()));
  }

  /** The key of that version's parent, if it is gone, too. */
  Optional<RowImage> missingParent(Orphan orphan, RowImage restored) {
    return target.foreignKeys().missingParentsOf(restored).stream()
        .filter(it -> it.places().equals(orphan.places()))
        .map(Orphan::parent)
        .findFirst();
  }

  /** Stores a parent again that the change set, or a pending write, has deleted. */
  boolean undoDelete(RowImage parent) {
    ReplicaRow gone = tx.row(parent.keyOnly());
    if (gone.stored().isPresent() || target.isRepair(gone)) {
      return false;
    }
    boolean pending = gone.pending().isPresent();
    // No other node can undo a pending delete, so that write must not yield.
    Repairs writes = pending ? new Repairs(tx, target, false) : repairs;
    RowImage last = deleted.get(parent.keyHash());
    Stream<RowImage> versions =
        last == null && pending
            ? Stream.concat(target.inFlight(gone).stream(), target.ordered(gone).stream())
            : Stream.ofNullable(last);
    return versions
            .filter(it -> !it.tombstone() && target.foreignKeys().missingParentsOf(it).isEmpty())
            .anyMatch(writes::write)
        && back.add(parent.keyHash());
  }
}
