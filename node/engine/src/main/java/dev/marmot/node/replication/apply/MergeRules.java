package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Joins the steps of merging for one change set: {@link Patches} before its rows are written, then
 * {@link PendingRebase} and {@link ForeignKeyRepair}. Confined to that change set.
 */
final class MergeRules {
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final Applying applying;
  private final Patches patches;
  private final ForeignKeyRepair repair;
  private final PendingRebase rebase;
  private final List<Patches.Resolved> resolved = new ArrayList<>();
  private final List<RowImage> unedited = new ArrayList<>();

  private MergeRules(
      ApplyTransaction tx, WriterWindow window, ProtocolRules rules, Applying applying, int self) {
    ChangeSet changes = applying.changes();
    this.tx = tx;
    this.target = tx.merging().orElseThrow();
    this.applying = applying;
    this.patches = new Patches(tx, window, rules, applying);
    this.repair =
        new ForeignKeyRepair(
            tx,
            window,
            new ForeignKeyRepair.Cause(
                changes.origin(),
                changes.file(),
                changes.base(),
                applying.position(),
                applying.own(),
                self),
            window.hasUnseen(changes)
                || (applying.own() && changes.rows().stream().anyMatch(RowImage::over))
                || target.hasPendingKeys()
                || !target.keeps(MergeRule.REPAIR_ONLY_CONCURRENT));
    this.rebase = new PendingRebase(tx, target, self, repair);
  }

  /** Null if no row says what was done to it, and none can make an orphan that is repaired. */
  static @Nullable MergeRules of(
      ApplyTransaction tx, WriterWindow window, ProtocolRules rules, Applying applying, int self) {
    ChangeSet changes = applying.changes();
    return changes.hasEdits() || tx.merging().filter(it -> repairs(it, changes)).isPresent()
        ? new MergeRules(tx, window, rules, applying, self)
        : null;
  }

  private static boolean repairs(MergeTarget target, ChangeSet changes) {
    return changes.rows().stream().anyMatch(row -> target.merges(row.table()))
        && target.foreignKeys().any();
  }

  /** Call for each row that does not say what was done to it, before any is written. */
  void unedited(ReplicaRow row) {
    if (!target.merges(row.image().table()) || !target.keeps(MergeRule.REPAIR_UNEDITED)) {
      return;
    }
    if (!row.image().tombstone()) {
      unedited.add(row.image());
    } else if (row.pending().isEmpty()) {
      repair.removing(row, false);
    }
  }

  /** Call for each row that says what was done to it, before any is written. */
  Patches.Resolved resolve(ReplicaRow row) {
    Patches.Resolved one = patches.resolve(row);
    resolved.add(one);
    ReplicaRow result = one.row();
    boolean stays = one.effect() == Patches.Effect.DROPPED && !applying.own();
    if (result != null && !stays && one.local() == null && result.image().tombstone()) {
      repair.removing(result, applying.own());
    }
    if (result == null && !stays) {
      orderedIsUnknown(row);
    }
    return one;
  }

  /** The key must not be settled. A whole row makes the ordered row known again, on all nodes. */
  private void orderedIsUnknown(ReplicaRow row) {
    if (target.isCopy()) {
      return;
    }
    row.unhide();
    row.skip();
    if (applying.own() && target.keeps(MergeRule.UNKNOWN_GOES_WHOLE)) {
      target.send(row);
    }
  }

  /** Whether the origin's patches keep a write of another node out of the conflict log. */
  boolean hidesConflict(RowImage sent, ReplicaRow row) {
    return target.keeps(MergeRule.LOOK_PAST_PATCHES)
        ? patches.overwroteOthers(sent, row)
        : patches.wroteLast(sent);
  }

  /**
   * The rows whose unique values take effect, although this node cannot tell their other values.
   */
  List<ReplicaRow> unknownClaims() {
    return resolved.stream()
        .filter(
            one ->
                one.effect() == Patches.Effect.UNKNOWN
                    && (one.sent().edit().claims()
                        || !target.keeps(MergeRule.ONLY_CLAIMS_DISPLACE)))
        .map(one -> tx.row(one.sent()))
        .toList();
  }

  /**
   * Call after the rows are written.
   *
   * @return the children that were deleted although their schema does not cascade
   */
  List<Conflict> finish(List<RowImage> displaced) {
    displaced.forEach(repair::displaced);
    unedited.forEach(repair::written);
    for (Patches.Resolved one : resolved) {
      PendingRebase.Local local = one.local();
      ReplicaRow row = one.row();
      if (one.effect() == Patches.Effect.DROPPED && !applying.own()) {
        continue;
      }
      if (local != null && applying.own()) {
        rebase.afterOwn(one, local);
      } else if (local != null && tx.row(one.sent()).pending().isPresent()) {
        rebase.afterForeign(one, local, applying);
      } else if (row != null
          && !row.image().tombstone()
          && applying.own()
          && one.sent().tombstone()) {
        repair.revealed(row.image());
      } else if (row != null && !row.image().tombstone()) {
        repair.written(row.image());
      }
    }
    repair.run();
    return repair.guessed();
  }
}
