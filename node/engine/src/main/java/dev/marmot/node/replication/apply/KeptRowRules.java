package dev.marmot.node.replication.apply;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.node.replication.order.ProtocolRules.Rule;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.ApplyTransaction.Parked;
import dev.marmot.sqlite.ApplyTransaction.WriteResult;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowRefusedException;
import java.util.List;
import java.util.Optional;

/**
 * Stores deferred (parked) and rejected (held) rows once nothing is in their way. Confined to one
 * apply transaction.
 */
final class KeptRowRules {
  private final ApplyTransaction tx;
  private final ProtocolRules rules;

  KeptRowRules(ApplyTransaction tx, ProtocolRules rules) {
    this.tx = tx;
    this.rules = rules;
  }

  /** After the last record of a transaction: parked images whose obstacle is gone are stored. */
  void rejudgeParked() {
    tx.forEachParked(
        parked -> {
          ReplicaRow row = tx.row(parked.image());
          if (row.pending().isPresent() && rules.keep(Rule.PARKED_GIVES_WAY)) {
            shadow(row);
            tx.unpark(parked);
          } else {
            rejudge(parked, row);
          }
        });
  }

  /** The application has written the key of a row that is still deferred or rejected. */
  private void shadow(ReplicaRow row) {
    Optional<RowImage> seen =
        tx.merging()
            .filter(it -> it.merges(row.image().table()) && !it.isCopy())
            .flatMap(it -> it.seen(row));
    hide(row, rules);
    row.skip();
    seen.ifPresent(it -> tx.merging().orElseThrow().keepSeen(row, it));
  }

  private void rejudge(Parked parked, ReplicaRow row) {
    try {
      if (awaitsParent(row, rules)) {
        return;
      }
      List<ReplicaRow> colliders = row.colliders();
      if (colliders.isEmpty()) {
        tx.unpark(parked);
        RowWrites.store(row, parked.origin());
      } else if (tx.merging().isPresent()
          && colliders.stream().allMatch(other -> other.pending().isEmpty())) {
        // Which of the two came later is not known any more, so the status shows this one.
        tx.unpark(parked);
        row.hold(parked.origin(), Held.CONTESTED);
      }
    } catch (RowRefusedException e) {
      tx.unpark(parked);
      row.hold(parked.origin(), e.reason());
    }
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
      return tryAgain(row, held.origin());
    } catch (RowRefusedException e) {
      row.stillHeld(e.reason());
      return false;
    }
  }

  private boolean tryAgain(ReplicaRow row, int origin) {
    if (row.pending().isPresent()) {
      shadow(row);
      row.unhold();
      return true;
    }
    List<ReplicaRow> colliders = row.colliders();
    boolean decided = colliders.stream().anyMatch(other -> other.pending().isEmpty());
    if (decided || !row.parkedColliders().isEmpty()) {
      // Which of the two came later in the order is not known any more: neither is dropped.
      row.stillHeld(Held.CONTESTED);
      return false;
    }
    if (!colliders.isEmpty()) {
      row.delete();
      row.park(origin);
    } else if (row.write() instanceof WriteResult.Refused refused) {
      row.stillHeld(refused.reason());
      return false;
    }
    row.unhold();
    return true;
  }

  static void hide(ReplicaRow row, ProtocolRules rules) {
    if (rules.keep(Rule.HIDDEN_IS_REMEMBERED)) {
      row.hide();
    }
  }

  /** Whether the image would belong to a pending row that is going to move. */
  static boolean awaitsParent(ReplicaRow row, ProtocolRules rules) {
    return row.awaitsParent() && rules.keep(Rule.CHILDREN_WAIT);
  }
}
