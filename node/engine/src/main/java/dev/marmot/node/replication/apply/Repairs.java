package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.WriteResult;
import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.RowRefusedException;
import java.util.Optional;

/**
 * Marmot's own writes to this file, which are sent like an application's
 * (docs/internals/merging.md#repairs). Confined to one apply transaction.
 *
 * @param yields whether all members know repairs; otherwise these travel as ordinary writes
 */
record Repairs(ApplyTransaction tx, MergeTarget target, boolean yields) {
  /** Stores an image; false if a constraint refuses it. */
  boolean write(RowImage image) {
    return write(image, false);
  }

  /**
   * @param inFlight whether the image's claims are yet to be ordered, so deferred rows wait for it
   */
  boolean write(RowImage image, boolean inFlight) {
    ReplicaRow row = tx.row(image);
    try {
      if (target.violatesCheck(row)
          || (!inFlight && !row.parkedColliders().isEmpty())
          || !row.colliders().isEmpty()) {
        return false;
      }
      send(row);
      return row.write() instanceof WriteResult.Stored;
    } catch (RowRefusedException e) {
      return false; // the caller logs the row and tries another remedy
    }
  }

  /**
   * Adds a removed row to the one that has its UNIQUE value, as an upsert would have. That is an
   * ordinary write, since its increments must not yield. False if a constraint refuses the sum.
   */
  boolean upsert(RowImage removed, RowImage key) {
    ReplicaRow winner = tx.row(key);
    Optional<RowImage> found =
        winner
            .parked()
            .map(it -> tx.row(it.image()).image())
            .or(winner::stored)
            .filter(it -> it.shape().equals(removed.shape()))
            .map(RowImage::plain);
    if (found.isEmpty()) {
      return false;
    }
    RowImage before = found.get();
    ColumnGroups groups = target.groups(winner).orElseThrow();
    RowImage sum =
        RowPatches.apply(
            before, before.with(removed.values()).edited(groups.upsert(removed.values()), false));
    ReplicaRow row = tx.row(groups.revert(sum, before, groups.unique()));
    try {
      if (target.violatesCheck(row)
          || !row.colliders().isEmpty()
          || row.awaitsParent()
          || !(row.write() instanceof WriteResult.Stored)) {
        return false;
      }
    } catch (RowRefusedException e) {
      return false; // the removed row stays in the conflict log
    }
    row.unpark();
    new Repairs(tx, target, false).send(row, before);
    return true;
  }

  void delete(RowImage image) {
    ReplicaRow row = tx.row(image);
    send(row);
    row.delete();
  }

  private void send(ReplicaRow row) {
    send(row, row.stored().orElse(row.image().keyOnly()));
  }

  /** Makes a key pending, so that the file may differ from this ordered row. */
  void send(ReplicaRow row, RowImage ordered) {
    if (row.pending().isEmpty()) {
      tx.row(ordered).hide();
      row.skip();
      target.keepSeen(row, ordered);
    }
    if (yields) {
      target.sendRepair(row);
    } else {
      target.send(row);
    }
  }

  /** A stored row that has one of the row's UNIQUE values. */
  static Optional<RowImage> collider(ReplicaRow row) {
    try {
      return row.colliders().stream().map(ReplicaRow::image).findFirst();
    } catch (RowRefusedException e) {
      return Optional.empty(); // an index's expression fails for the row
    }
  }
}
