package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.node.replication.order.ProtocolRules.Rule;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.ApplyTransaction.Parked;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides between the images of one change set and the rows with which they collide on a secondary
 * UNIQUE index (docs/internals/protocol.md#apply). Confined to the applier thread.
 */
final class Collisions {
  /** What is to become of an image. */
  enum Outcome {
    /** Nothing is in its way any more. */
    FREE,
    /** A pending row is in its way. */
    BLOCKED,
    /**
     * It loses: its writer did not know the constraint, and the other row may be older than that.
     */
    REJECTED
  }

  private final ApplyTransaction tx;
  private final WriterWindow window;
  private final ProtocolRules rules;
  private final ChangeSet changes;
  private final boolean own;
  private final long position;
  private final List<Conflict> removed = new ArrayList<>();
  private boolean displaced;

  Collisions(
      ApplyTransaction tx,
      WriterWindow window,
      ProtocolRules rules,
      ChangeSet changes,
      boolean own,
      long position) {
    this.tx = tx;
    this.window = window;
    this.rules = rules;
    this.changes = changes;
    this.own = own;
    this.position = position;
  }

  /** Whether a stored row has left its table for an image of this change set. */
  boolean anyDisplaced() {
    return displaced;
  }

  /**
   * Removes what collides with an image, unless the image loses.
   *
   * @param stored the table already has the image, so no other stored row can collide
   */
  Outcome resolve(ReplicaRow row, boolean stored) {
    if (!row.hasUniqueIndexes()) {
      return Outcome.FREE;
    }
    List<ReplicaRow> colliders = stored ? List.of() : row.colliders();
    boolean outdated = row.predatesConstraint(changes.origin(), changes.base());
    if (outdated && colliders.stream().anyMatch(other -> other.pending().isEmpty())) {
      colliders.forEach(ReplicaRow::resend); // nodes that decide otherwise have displaced them
      return Outcome.REJECTED;
    }
    boolean blocked = false;
    for (ReplicaRow collider : colliders) {
      if (collider.pending().isEmpty()) {
        displace(collider);
      } else if (own || !collider.setAside()) {
        blocked = true;
      }
    }
    if (rules.keep(Rule.PARKED_IS_DISPLACED)) {
      row.parkedColliders().forEach(this::displaceParked);
    }
    if (rules.keep(Rule.HIDDEN_IS_DISPLACED) && !outdated) {
      row.hiddenColliders().forEach(this::displaceHidden);
    }
    return blocked ? Outcome.BLOCKED : Outcome.FREE;
  }

  /** Logs an image whose outcome is {@link Outcome#REJECTED}, and keeps the row that was there. */
  void reject(ReplicaRow row) {
    remove(new Conflict(row.image().plain(), changes.origin(), 0, position, Reason.DISPLACED));
    row.reject();
  }

  private void displace(ReplicaRow collider) {
    boolean waits = !own && isAboutToChange(collider.image());
    if (!waits) {
      lost(collider.image(), Reason.DISPLACED);
    }
    collider.delete();
    if (waits) {
      collider.hold(changes.origin(), Held.WAITING);
    }
    displaced = true;
  }

  private void displaceParked(Parked parked) {
    lost(parked.image(), Reason.DISPLACED);
    tx.unpark(parked);
    tx.row(parked.image()).displaced();
  }

  private void displaceHidden(RowImage hidden) {
    if (!isAboutToChange(hidden)) {
      lost(hidden, Reason.DISPLACED);
    }
    tx.row(hidden.keyOnly()).hide();
  }

  /**
   * The origin's file cannot hold both rows, so if it had seen this one, a later part changes it.
   */
  private boolean isAboutToChange(RowImage collider) {
    RowImage row = collider.plain();
    return changes.unfinished()
        && (!window.isUnseen(changes, row, rules) || window.forgotten(changes, row).isPresent());
  }

  /** Logs the row that an image replaces without having seen it. */
  void overwritten(RowImage winner, RowImage loser, Reason reason) {
    if (reason != Reason.EQUAL || !window.repeated().repeats(changes, winner, position)) {
      tx.conflict(conflict(loser, reason).onlyIfWrittenIn(window.forgotten(changes, winner)));
    }
  }

  private void lost(RowImage image, Reason reason) {
    remove(conflict(image, reason));
  }

  /** Logs a row that goes with the row that it references. */
  void orphaned(RowImage image, int writer) {
    remove(new Conflict(image.plain(), writer, changes.origin(), position, Reason.ORPHANED));
  }

  private void remove(Conflict conflict) {
    tx.conflict(conflict);
    removed.add(conflict);
  }

  /** The rows that were displaced or rejected so far; not those that only wait. */
  List<Conflict> removed() {
    return removed;
  }

  /** The window knows the writer of the losing row on every node. */
  private Conflict conflict(RowImage image, Reason reason) {
    WriterEntry writer = window.lastWriter(image.keyHash());
    return new Conflict(
        image.plain(), writer == null ? 0 : writer.origin(), changes.origin(), position, reason);
  }

  void lost(RowImage image, int loser, Reason reason) {
    tx.conflict(new Conflict(image.plain(), loser, changes.origin(), position, reason));
  }
}
