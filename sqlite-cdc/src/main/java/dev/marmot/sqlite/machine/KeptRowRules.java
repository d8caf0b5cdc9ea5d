package dev.marmot.sqlite.machine;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowRefusedException;
import dev.marmot.sqlite.WriteResult;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.ReplicaRow;
import java.util.List;
import java.util.Optional;

/** Stores rejected (held) rows once nothing is in their way. Confined to one apply transaction. */
record KeptRowRules(ApplyTransaction tx) {
  /** The application has written the key of a row that is still rejected. */
  private void shadow(ReplicaRow row) {
    Optional<RowImage> seen =
        tx.merging().usesMirror() && !tx.merging().isCopy()
            ? tx.merging().seen(row)
            : Optional.empty();
    row.hide();
    row.skip();
    seen.ifPresent(it -> tx.merging().keepSeen(row, it));
  }

  /**
   * Tries a held image again, outside any change set. Whatever came for its key since has ended the
   * holding, so the image still is what the order log put under the key.
   *
   * @return whether it is not held any more
   */
  @CanIgnoreReturnValue
  boolean retry(Held held) {
    ReplicaRow row = tx.row(held.image());
    try {
      return tryAgain(row);
    } catch (RowRefusedException e) {
      row.stillHeld(e.reason());
      return false;
    }
  }

  private boolean tryAgain(ReplicaRow row) {
    if (row.pending().isPresent()) {
      shadow(row);
      row.unhold();
      return true;
    }
    if (tx.merging().deferrals().contains(row)) {
      row.unhold(); // a new constraint has refused the version that the deferred row replaces
      return true;
    }
    List<ReplicaRow> colliders = row.colliders();
    if (colliders.stream()
        .anyMatch(
            other -> other.pending().isEmpty() && !tx.merging().deferrals().contains(other))) {
      // Which of the two came later in the order is not known any more: neither is dropped.
      row.stillHeld(Held.CONTESTED);
      return false;
    }
    if (!colliders.isEmpty()) {
      tx.merging().deferrals().defer(row, tx.state().position());
    } else if (row.write() instanceof WriteResult.Refused refused) {
      row.stillHeld(refused.reason());
      return false;
    }
    row.unhold();
    return true;
  }
}
