package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import java.util.ArrayList;
import java.util.List;

/**
 * What another node's rows that do not say what was done to them mean for the pending keys of
 * tables that merge. Confined to one change set.
 */
final class UneditedRows {
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final List<RowImage> rows = new ArrayList<>();

  /** Their local writes are based on no row, so the absence of one is not a delete. */
  private final List<RowImage> absent = new ArrayList<>();

  /** Call before any row of the change set is written. */
  UneditedRows(ApplyTransaction tx, MergeTarget target, ChangeSet changes) {
    this.tx = tx;
    this.target = target;
    for (RowImage image : changes.rows()) {
      if (image.edit().kind() == Edit.Kind.NONE && target.merges(image.table())) {
        rows.add(image);
        ReplicaRow row = tx.row(image);
        if (row.pending().isPresent() && target.seen(row).filter(RowImage::tombstone).isPresent()) {
          absent.add(image);
        }
      }
    }
  }

  /** Call after they are written. */
  void written() {
    absent.forEach(image -> target.keepSeen(tx.row(image), image.keyOnly()));
    rows.forEach(image -> PendingRebase.afterUnedited(target, tx.row(image)));
  }
}
