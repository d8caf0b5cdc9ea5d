package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What {@link KeyChanges} does for pending rows, where a snapshot brings the other node's delete or
 * change of the key. Confined to one installation.
 */
final class InstallKeyChanges {
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final WriterWindow writers;
  private final ForeignKeyRepair.Cause cause;
  private final List<Departure> departures = new ArrayList<>();

  /**
   * A key that its row has left both here and in the snapshot.
   *
   * @param localKey empty if this node has deleted the row
   */
  private record Departure(RowImage key, WriterEntry first, List<SqliteValue> localKey) {}

  InstallKeyChanges(ApplyTransaction tx, WriterWindow writers, ForeignKeyRepair.Cause cause) {
    this.tx = tx;
    this.target = tx.merging().orElseThrow();
    this.writers = writers;
    this.cause = cause;
  }

  /** Call for each pending key that has lost its row. */
  void note(ReplicaRow row) {
    WriterEntry first =
        writers.unseenReplacer(row.image().keyHash(), cause.base(), cause.self(), cause.file());
    if (first != null
        && first.sort() == WriterEntry.Sort.DELETED
        && target.repairsYield()
        && !target.isRepair(row)) {
      departures.add(new Departure(row.image(), first, target.newKey(row).orElse(List.of())));
    }
  }

  /** Call when the file has the snapshot's rows. */
  void decide(Repairs repairs, ForeignKeyRepair references) {
    for (Departure one : departures) {
      int other = one.first().origin();
      long position = one.first().position();
      boolean changedThere = references.storedKeys().wasChanged(one.key());
      boolean changedHere = !one.localKey().isEmpty();
      if (changedThere != changedHere) {
        tx.conflict(
            new Conflict(
                one.key(),
                changedHere ? other : cause.self(),
                changedHere ? cause.self() : other,
                position,
                Conflict.Reason.DELETED));
      } else if (changedHere) {
        Optional<RowImage> first = references.storedKeys().successor(one.key());
        Optional<RowImage> copy = tx.row(tx.under(one.key(), one.localKey())).stored();
        if (first.isPresent()
            && copy.isPresent()
            && first.get().keyHash() != copy.get().keyHash()) {
          tx.conflict(
              new Conflict(
                  copy.get().plain().edited(Edit.INSERT, false),
                  cause.self(),
                  other,
                  position,
                  Conflict.Reason.DISPLACED,
                  first));
          repairs.delete(copy.get());
          references.displaced(copy.get());
        }
      }
    }
  }
}
