package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What another node's rows that do not say what was done to them mean for the pending keys of
 * tables that merge. Confined to one change set.
 */
final class UneditedRows {
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final List<Arriving> rows = new ArrayList<>();

  private record Arriving(RowImage image, @Nullable RowImage seen) {}

  /** Call before any row of the change set is written. */
  UneditedRows(ApplyTransaction tx, MergeTarget target, ChangeSet changes) {
    this.tx = tx;
    this.target = target;
    for (RowImage image : changes.rows()) {
      if (image.edit().kind() == Edit.Kind.NONE && target.merges(image.table())) {
        ReplicaRow row = tx.row(image);
        RowImage seen = row.pending().isPresent() ? target.seen(row).orElse(null) : null;
        rows.add(new Arriving(image, seen));
      }
    }
  }

  /** Call after they are written. */
  void written() {
    rows.forEach(row -> PendingRebase.afterUnedited(target, tx.row(row.image()), row.seen()));
  }
}
