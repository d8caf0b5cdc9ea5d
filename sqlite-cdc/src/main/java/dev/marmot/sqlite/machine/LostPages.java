package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.ReplicaRow;
import java.util.ArrayList;
import java.util.List;

/**
 * Gives a file that has lost pages in a crash the rows of its mirror. What the file had goes to the
 * conflict log. Confined to one apply transaction.
 */
public record LostPages(ApplyTransaction tx, int self) {
  /** Takes the mirror's rows and tombstones at the file's position */
  public void restore(List<RowImage> ordered) {
    List<ReplicaRow> rows = new ArrayList<>();
    for (RowImage image : ordered) {
      ReplicaRow row = tx.row(image);
      if (row.pending().isEmpty() && tx.merging().isUntouched(row)) {
        row.stored().filter(local -> !local.sameContent(row.image())).ifPresent(this::log);
        rows.add(row);
      }
    }
    new PlainWrites(tx).write(rows, self, this::giveWay);
  }

  /**
   * A later batch writes the ordered row under that key. A pending row stays, and has this one
   * rejected.
   */
  private void giveWay(ReplicaRow other) {
    if (other.pending().isEmpty()) {
      log(other.image());
      other.delete();
    }
  }

  private void log(RowImage local) {
    tx.conflict(
        new Conflict(local.plain(), self, 0, tx.state().position(), Conflict.Reason.ROLLED_BACK));
  }
}
