package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A row that Marmot only resends yields to every write that it has not seen. Confined to one apply
 * transaction.
 */
record Resends(ApplyTransaction tx, WriterWindow window, int self) {
  /**
   * A row that is only resent has no effect where another node wrote it meanwhile. Its origin sends
   * the present row instead, for nodes of a release without this rule.
   */
  ChangeSet withoutStale(ChangeSet changes, boolean own) {
    if (!changes.resendsYield() || !window.hasUnseen(changes)) {
      return changes;
    }
    List<RowImage> fresh = new ArrayList<>();
    for (RowImage image : changes.rows()) {
      WriterEntry writer =
          image.resent() && !image.over() && !image.isRepair()
              ? window.lastWriter(image.keyHash(), changes.origin(), changes.file())
              : null;
      if (writer == null
          || writer.position() <= changes.base()
          || (writer.origin() == changes.origin() && writer.file() == changes.file())) {
        fresh.add(image);
      } else if (own) {
        tx.row(image).resend();
      }
    }
    return changes.with(fresh);
  }

  /**
   * Settles a key that is pending only for a resend, because another node's row has come. The local
   * row may hold a write that no trigger saw, so it is kept in the conflict log.
   *
   * @param covered newest row of this file's change log that the transaction has applied
   */
  ReplicaRow override(ReplicaRow row, long covered, Collisions collisions) {
    Optional<ReplicaRow> winner = row.overrideResend(covered);
    winner.ifPresent(
        now ->
            now.stored()
                .filter(local -> !local.sameContent(now.image()))
                .ifPresent(
                    local ->
                        collisions.lost(
                            local,
                            self,
                            now.image().tombstone() ? Reason.DELETED : Reason.OVERWRITTEN)));
    return winner.orElse(row);
  }
}
