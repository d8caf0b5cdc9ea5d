package dev.marmot.node.replication.apply;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.replication.apply.Resolver.Effect;
import dev.marmot.node.replication.apply.Resolver.Resolution;
import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.RowRefusedException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Undoes the values of one change set that violate a constraint which their writer did not know
 * (docs/internals/merging.md#new-constraints). Confined to that change set.
 */
final class CheckRepair {
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final Applying applying;
  private final Repairs repairs;
  private final ForeignKeyRepair references;
  private final List<Violation> violations = new ArrayList<>();

  /** By table, whether the origin did not know its declaration. */
  private final Map<String, Boolean> altered = new HashMap<>();

  /**
   * @param valid the row before this change set; a tombstone if it is new
   */
  private record Violation(RowImage row, RowImage valid, int writer) {}

  CheckRepair(Applying applying, Repairs repairs, ForeignKeyRepair references) {
    this.tx = repairs.tx();
    this.target = repairs.target();
    this.applying = applying;
    this.repairs = repairs;
    this.references = references;
  }

  /**
   * Call for each row before any is written. A row that its writer has checked is not read.
   *
   * @param wasResent whether the image has cancelled a resend, which may have been an undo
   */
  void note(ReplicaRow row, Resolution one, boolean wasResent) {
    RowImage result = one.result();
    ChangeSet changes = applying.changes();
    if ((wasResent || one.key().race().concurrent() || isAltered(row))
        && result != null
        && one.key().local() == null
        && one.effect() != Effect.DROPPED
        && target.merges(result.table())
        && isInvalid(result)) {
      int writer = applying.own() ? one.key().race().writer() : changes.origin();
      validVersion(row).ifPresent(it -> violations.add(new Violation(result.plain(), it, writer)));
    }
  }

  private boolean isAltered(ReplicaRow row) {
    Boolean known = altered.get(row.image().table());
    if (known == null) {
      known = target.isAlteredAfter(row, applying.changes().origin(), applying.changes().base());
      altered.put(row.image().table(), known);
    }
    return known;
  }

  private boolean isInvalid(RowImage row) {
    return !row.tombstone() && target.violatesCheck(tx.row(row));
  }

  /** Empty if this file has none. The constraint's author has one then. */
  private Optional<RowImage> validVersion(ReplicaRow row) {
    RowImage image = row.image();
    return row.stored()
        .or(() -> Optional.of(image.keyOnly()).filter(key -> image.inserted()))
        .filter(it -> it.tombstone() || it.values().size() == image.values().size())
        .filter(it -> !isInvalid(it));
  }

  /** Call after the rows are written. */
  void run() {
    for (Violation violation : violations) {
      ReplicaRow row = tx.row(violation.row());
      if (row.stored().filter(violation.row()::sameContent).isEmpty() && row.held().isEmpty()) {
        continue; // it collides with another row, which is decided first
      }
      if (violation.valid().tombstone()) {
        row.unhold();
        repairs.send(row, violation.row());
        row.delete();
        references.displaced(violation.row());
        log(violation.writer(), violation.row(), Reason.DROPPED);
      } else {
        undo(row, violation);
      }
    }
  }

  private void undo(ReplicaRow row, Violation violation) {
    ColumnGroups groups = target.groups(row).orElseThrow();
    RowImage part =
        groups.validPart(
            violation.row(), violation.valid(), it -> isInvalid(it) || collides(tx.row(it)));
    ReplicaRow kept = tx.row(part);
    if (collides(kept)) {
      target.notUndone(log(violation.writer(), violation.row(), Reason.DROPPED));
      return; // the same change set has given its former value to another row
    }
    row.unhold();
    if (groups.haveEqualCounters(part, violation.row())) {
      repairs.send(row, violation.row());
    } else {
      row.resend(); // as patches, the repairs of several nodes would add up
    }
    RowWrites.store(kept, applying.changes().origin());
    log(violation.writer(), RowPatches.losing(violation.row(), part), Reason.UNDONE);
  }

  /** Whether the row collides in a UNIQUE index that the change set's origin did not know. */
  boolean violatesNewIndex(ReplicaRow row) {
    return predatesIndex(row) && collides(row);
  }

  private static boolean collides(ReplicaRow row) {
    try {
      return !(row.colliders().isEmpty() && row.parkedColliders().isEmpty());
    } catch (RowRefusedException e) {
      return true; // the index's expression fails for it
    }
  }

  private boolean predatesIndex(ReplicaRow row) {
    return !applying.own()
        && row.predatesConstraint(applying.changes().origin(), applying.changes().base());
  }

  /**
   * A pending row has taken in only a part of the change set's write. The writer undoes nothing
   * that a new constraint refuses, so this node does, except for counters.
   *
   * @return whether the key is sent again for that
   */
  boolean undoesInPending(RowImage merged, RowImage taken) {
    ReplicaRow row = tx.row(taken);
    ChangeSet changes = applying.changes();
    ColumnGroups groups = target.groups(row).orElseThrow();
    RowImage kept = groups.revert(taken, merged, groups.counters());
    if (applying.own() || kept.sameContent(merged) || !(predatesIndex(row) || isAltered(row))) {
      return false;
    }
    if (target.isRepair(row)) {
      target.sendRepair(row);
    } else {
      target.send(row);
    }
    log(changes.origin(), RowPatches.losing(merged, kept), Reason.UNDONE);
    return true;
  }

  @CanIgnoreReturnValue
  private Conflict log(int writer, RowImage lost, Reason reason) {
    Conflict entry = new Conflict(lost, writer, 0, applying.position(), reason);
    tx.conflict(entry);
    return entry;
  }
}
