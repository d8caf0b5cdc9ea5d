package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.WriteResult;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowRefusedException;

/**
 * Marmot's own writes to this file, which are sent like an application's
 * (docs/internals/merging.md#repairs). Confined to one apply transaction.
 *
 * @param yields whether all members know repairs; otherwise these travel as ordinary writes
 */
record Repairs(ApplyTransaction tx, MergeTarget target, boolean yields) {
  /** Stores an image; false if a constraint refuses it. */
  boolean write(RowImage image) {
    ReplicaRow row = tx.row(image);
    try {
      if (target.violatesCheck(row)
          || !row.parkedColliders().isEmpty()
          || !row.colliders().isEmpty()) {
        return false;
      }
      send(row);
      return row.write() instanceof WriteResult.Stored;
    } catch (RowRefusedException e) {
      return false; // the caller logs the row and tries another remedy
    }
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
    if (yields && target.keeps(MergeRule.REPAIRS_YIELD)) {
      target.sendRepair(row);
    } else {
      target.send(row);
    }
  }
}
