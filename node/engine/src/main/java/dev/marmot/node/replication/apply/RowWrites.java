package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.node.replication.order.ProtocolRules.Rule;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.ApplyTransaction.WriteResult;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowRefusedException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The passes of {@link WholeRows} that change the file: rows make room, then images are written.
 * Confined to one change set.
 */
record RowWrites(
    ApplyTransaction tx, ProtocolRules rules, ChangeSet changes, Collisions collisions) {
  void write(List<Step> steps) {
    List<Step> left = new ArrayList<>(steps.size());
    for (Step step : steps) {
      try {
        makeRoom(step);
        left.add(step);
      } catch (RowRefusedException e) {
        refused(step, e);
      }
    }
    // A row that keeps its unique values loses them to one that claims them.
    left.sort(
        Comparator.comparingInt(
            step -> (step.row().isWrittenLast() ? 2 : 0) + (step.claims() ? 1 : 0)));
    tx.writeAhead(left.stream().filter(Step::isPlainWrite).map(Step::row).toList());
    for (Step step : left) {
      try {
        write(present(step));
      } catch (RowRefusedException e) {
        refused(step, e);
      }
    }
  }

  /** Where SQLite refuses an image, it is held, unless a local row stands in its place anyway. */
  private void refused(Step step, RowRefusedException refusal) {
    if (!step.pending() && !step.unchanged()) {
      step.row().hold(changes.origin(), refusal.reason());
    }
  }

  private void makeRoom(Step step) {
    ReplicaRow row = step.row();
    row.unpark();
    row.unhold();
    if (step.pending()) {
      KeptRowRules.hide(row, rules);
    } else {
      row.unhide();
    }
    if (step.pending() || step.unchanged()) {
      return;
    }
    if (row.image().tombstone()) {
      row.delete();
    } else if (row.hasUniqueIndexes() && rules.keep(Rule.MAKE_ROOM_FIRST)) {
      row.vacate();
    }
  }

  /**
   * Images of one change set can collide when its origin did not know a UNIQUE index yet. Then the
   * last one stays, everywhere, so one that was stored here may have to be written after all.
   */
  private Step present(Step step) {
    return step.unchanged() && collisions.anyDisplaced() && step.row().stored().isEmpty()
        ? new Step(step.row(), step.pending(), step.own(), false, step.claims())
        : step;
  }

  /** Rules 3 and 4: displaces colliders, then writes, parks or keeps the image away. */
  private void write(Step step) {
    ReplicaRow row = step.row();
    boolean tombstone = row.image().tombstone();
    if (step.pending() && !step.own()) {
      row.skip();
      row.backfill();
    }
    boolean displaces =
        !tombstone && (!step.pending() || (step.claims() && rules.keep(Rule.SKIPPED_DISPLACES)));
    Collisions.Outcome outcome =
        displaces
            ? collisions.resolve(row, step.unchanged(), step.claims())
            : Collisions.Outcome.FREE;
    if (step.pending()
        || tombstone
        || step.unchanged()
        || outcome == Collisions.Outcome.DISPLACED) {
      return;
    }
    if (outcome == Collisions.Outcome.CONTESTED) {
      row.hold(changes.origin(), Held.CONTESTED);
    } else if (outcome == Collisions.Outcome.REJECTED) {
      collisions.reject(row);
    } else if (outcome == Collisions.Outcome.BLOCKED
        || (!step.own() && KeptRowRules.awaitsParent(row, rules))) {
      row.delete();
      row.park(changes.origin());
    } else {
      store(row, changes.origin());
      if (!step.own() && row.isConvertedAhead()) {
        row.resend();
      }
    }
  }

  /** Writes the image of a row; holds it where SQLite refuses it. */
  static void store(ReplicaRow row, int origin) {
    if (row.write() instanceof WriteResult.Refused refused) {
      row.hold(origin, refused.reason());
    }
  }

  /**
   * One row on its way through the passes.
   *
   * @param unchanged an own image that equals the stored row: nothing to write
   * @param claims whether its unique values are new to the ordered row, so that it displaces others
   */
  record Step(ReplicaRow row, boolean pending, boolean own, boolean unchanged, boolean claims) {
    /** Whether it is written in any case, and displaces nothing. */
    boolean isPlainWrite() {
      return !(pending
          || unchanged
          || row.image().tombstone()
          || row.hasUniqueIndexes()
          || row.awaitsParent());
    }
  }
}
