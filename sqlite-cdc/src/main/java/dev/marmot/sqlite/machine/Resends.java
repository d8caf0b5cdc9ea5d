package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.mirror.Applying;
import dev.marmot.sqlite.mirror.Resolver;
import dev.marmot.sqlite.mirror.RowState;
import dev.marmot.sqlite.mirror.RowStates;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A row that Marmot only resends yields to every write that it has not seen. Confined to one change
 * set.
 *
 * @param covered newest row of this file's change log that the transaction has applied
 */
record Resends(ApplyTransaction tx, WriterWindow window, int self, long covered) {
  /**
   * A row that is only resent has no effect where another node wrote it meanwhile. Its origin sends
   * the present row instead.
   */
  ChangeSet withoutStale(ChangeSet changes, boolean own) {
    if (!window.hasUnseen(changes)) {
      return changes;
    }
    List<RowImage> fresh = new ArrayList<>();
    for (RowImage image : changes.rows()) {
      WriterEntry writer =
          image.resent() && !image.over()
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
   * Makes a key pending if another node updates a row that has left this file without a trigger.
   * The comparison of its table would come too late to find that delete.
   */
  void noteUnseenDelete(ReplicaRow row, Applying applying) {
    MergeTarget target = tx.merging();
    if (target.mayHaveUnseenWrites(row)
        && updatesExistingRow(row.image())
        && row.pending().isEmpty()
        && row.stored().isEmpty()
        && target.isUntouched(row)) {
      target.send(row);
    }
  }

  /** A row that is sent whole may be new, unless the window has an earlier write of it. */
  private boolean updatesExistingRow(RowImage sent) {
    Edit edit = sent.edit();
    if (sent.tombstone() || edit.kind() == Edit.Kind.UPSERT) {
      return false;
    } else if (!edit.isWhole()) {
      return edit.isPatch();
    }
    WriterEntry last = window.lastWriter(sent.keyHash());
    return last != null && last.sort().leavesRow();
  }

  /**
   * Settles a key that is pending only for a resend, because another node's row has come. The local
   * row may hold a write that no trigger saw, so it is merged and resent, or else logged.
   *
   * @return the row to go on with
   */
  ReplicaRow override(ReplicaRow row, RowState.Race race, Applying applying) {
    ChangeSet changes = applying.changes();
    RowImage sent = row.image();

    if (applying.own() || race.replacer() != null) {

      return row;
    }
    boolean keptDelete = isKeptDelete(row);
    if (keptDelete) {
      if (updatesExistingRow(sent)) {
        return row; // only an update from before the term has an edit, and a delete wins over it
      }
      row.unskip(); // or the delete would win over the primary's write, too
    }
    ReplicaRow winner = row.overrideResend(covered).orElse(null);
    if (winner == null) {
      return row;
    }
    RowImage image = winner.image();
    long position = applying.position();
    Optional<RowImage> local = winner.stored().filter(it -> !it.sameContent(image));
    if (Resolver.isMerged(sent, race)) {
      winner.resend();
    } else if (local.isPresent()
        && !(image.edit().hasBeforeImage() && local.get().sameContent(RowPatches.before(image)))) {
      Reason reason = image.tombstone() ? Reason.DELETED : Reason.OVERWRITTEN;
      logLost(tx, new Conflict(local.get().content(), self, changes.origin(), position, reason));
    } else if (keptDelete && !image.tombstone()) {
      logLost(
          tx, new Conflict(image.keyOnly(), self, changes.origin(), position, Reason.ROLLED_BACK));
    }
    return winner;
  }

  /**
   * Logs the local rows that {@code verify --repair} is about to replace. The mirror cannot do
   * that: it has the right rows, whatever has happened to the file.
   */
  void logRepaired(List<RowImage> effective, RowStates states) {
    if (states.applying().own() || tx.merging().isCopy()) {
      return;
    }
    for (RowImage sent : effective) {
      ReplicaRow row = mayBeFromVerify(sent) ? tx.row(sent) : null;
      if (row != null && row.pending().isEmpty()) {
        states.replaced(row, states.race(sent, row).writer()).forEach(tx::conflict);
      }
    }
  }

  private static boolean mayBeFromVerify(RowImage sent) {
    return sent.over() && (RowRules.isBareTombstone(sent) || sent.resent());
  }

  /** Logs a pending row, in place of an older version that has lost in the same way. */
  static void logLost(ApplyTransaction tx, Conflict entry) {
    tx.merging().replaceConflict(entry);
  }

  /** A standby applies rows under pending keys only after {@code marmot primary keep-unsent}. */
  private boolean isKeptDelete(ReplicaRow row) {
    return tx.hasOneWriter() && row.pending().isPresent() && row.stored().isEmpty();
  }
}
