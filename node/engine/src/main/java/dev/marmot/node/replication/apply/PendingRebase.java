package dev.marmot.node.replication.apply;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.replication.apply.Resolver.Effect;
import dev.marmot.node.replication.apply.Resolver.Resolution;
import dev.marmot.node.replication.apply.RowState.Local;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.WriteResult;
import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaStore.WriterEntry.Sort;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.RowRefusedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Brings the local row of a pending key up to date with the ordered row
 * (docs/internals/merging.md#pending-keys). Confined to one apply transaction.
 *
 * @param repair is told what happens to rows in the file
 * @param checks null for a snapshot
 */
record PendingRebase(
    ApplyTransaction tx,
    MergeTarget target,
    int self,
    ForeignKeyRepair repair,
    @Nullable CheckRepair checks) {
  /**
   * Call before another node's write is resolved. A repair that has yielded changes nothing, so it
   * is withdrawn where the write cannot simply be stored. Not earlier: that reads all pending keys.
   */
  void beforeForeign(ReplicaRow row) {
    if (row.pending().isPresent()
        && !row.image().tombstone()
        && target.isRepair(row)
        && hasOrderedRow(row)
        && isObstructed(row)) {
      withdraw(row);
    }
  }

  private boolean hasOrderedRow(ReplicaRow row) {
    return row.hidden()
        .flatMap(ordered -> row.stored().filter(tx.row(ordered).image()::sameContent))
        .isPresent();
  }

  private static boolean isObstructed(ReplicaRow row) {
    try {
      return (row.image().edit().claims() && !row.colliders().isEmpty()) || row.awaitsParent();
    } catch (RowRefusedException e) {
      return false; // the ordered row is tried again when the key is settled
    }
  }

  private void withdraw(ReplicaRow row) {
    target.withdrawRepair(row);
    row.unhide();
    row.unskip();
  }

  /** This node's own row is ordered, and the key has newer writes. */
  void afterOwn(Resolution resolved, Local local) {
    ReplicaRow row = tx.row(resolved.sent());
    RowImage seen = local.seen();
    if (resolved.effect() == Effect.AS_SENT) {
      boolean concurrent = resolved.key().race().concurrent();
      boolean remembered = target.remembersSent(row);
      // The memory does not know yet of a write that this transaction has made.
      if (!concurrent && remembered && row.pending().orElse(0) < Long.MAX_VALUE) {
        row.unhide(); // so its later change sets need no transaction
        row.unskip();
        return;
      }
      // Otherwise the local row may have taken in other nodes' writes since the capture.
      boolean isNew =
          resolved.sent().edit().kind() == Edit.Kind.INSERT
              && (local.inserts() || (seen != null && seen.tombstone()));
      boolean isBase = remembered || !concurrent || isNew || resolved.sent().movable();
      seen = isBase ? resolved.sent().content() : null;
    } else if (seen != null && resolved.effect() != Effect.DROPPED) {
      seen = RowPatches.apply(seen, resolved.sent());
    } else if (resolved.effect() == Effect.MERGED && resolved.sent().edit().isWhole()) {
      seen = basedOnWhole(row).orElse(null);
    }
    row.skip();
    keep(row, seen, seen == null || target.mayInsert(row, true));
  }

  /** The local row is based on the version that was sent whole, but its counters may have moved. */
  private Optional<RowImage> basedOnWhole(ReplicaRow row) {
    RowImage sent = row.image();
    return target
        .withoutIncrements(row)
        .filter(local -> fits(local, sent))
        .flatMap(local -> target.groups(row).map(it -> it.revert(sent, local, it.counters())));
  }

  /**
   * Another node's write is ordered, by a change set or a snapshot.
   *
   * @param row with the image of that write
   * @return whether a local row without a before-image has taken in all of it
   */
  @CanIgnoreReturnValue
  boolean afterForeign(ReplicaRow row, Local local, Sort sort, int writer, long position) {
    RowImage sent = row.image();
    RowImage seen = local.seen();
    boolean replaces = sort == Sort.INSERTED || sort == Sort.DELETED;
    if (sort == Sort.OTHER) {
      // It may be a new row, so the local one will replace it. An absent one stays no delete.
      if ((seen != null && seen.tombstone()) || row.stored().isPresent()) {
        target.keepSeen(row, sent.keyOnly());
      }
    } else if (replaces && !local.inserts()) {
      replaced(row, local, writer, position);
    } else if (replaces) {
      target.keepSeen(row, sent.keyOnly()); // so it neither patches nor deletes another row
    } else if (seen != null) {
      keep(row, row.backfilled(seen), local.inserts());
    } else if (sent.edit().isPatch() && !sent.tombstone() && !local.inserts()) {
      // Without a before-image, groups that still have the former values count as unchanged.
      return rebase(row, RowPatches.before(sent), sent).sameContent(sent);
    }
    return false;
  }

  /** Stores what the local row is based on, after that has taken in the ordered row. */
  private void keep(ReplicaRow row, @Nullable RowImage seen, boolean inserts) {
    if (seen != null) {
      Optional<RowImage> ordered = inserts ? Optional.empty() : row.hidden();
      target.keepSeen(row, ordered.map(it -> rebase(row, seen, tx.row(it).image())).orElse(seen));
    }
  }

  /** Returns what the local row is based on afterwards. */
  private RowImage rebase(ReplicaRow row, RowImage seen, RowImage ordered) {
    Optional<RowImage> local = row.stored().filter(it -> fits(it, seen) && fits(it, ordered));
    Optional<ColumnGroups> groups = local.flatMap(it -> target.groups(row));
    if (groups.isEmpty() || !target.beginRebase(row)) {
      return seen;
    }
    if (isOutdatedRepair(row, groups.get(), seen, local.get(), ordered)) {
      return write(ordered.content(), local.get()) || defer(ordered.content())
          ? ordered.content()
          : seen;
    }
    ColumnGroups.Rebased rebased =
        groups.get().rebase(seen.values(), local.get().values(), ordered.values());
    if (rebased.row().equals(local.get().values())) {
      return seen.with(rebased.seen());
    }
    RowImage merged = local.get().with(rebased.row());
    RowImage taken =
        target.violatesCheck(tx.row(local.get()))
            ? merged
            : groups.get().validPart(merged, local.get(), it -> isRefused(tx.row(it)));
    if (!write(taken, local.get())) {
      return seen;
    }
    // A base that has a refused value makes the next patch undo it.
    List<Integer> behind = new ArrayList<>(RowPatches.differing(merged, taken));
    if (checks != null && checks.undoesInPending(merged, taken)) {
      behind.retainAll(groups.get().counters());
    }
    return groups.get().revert(seen.with(rebased.seen()), seen, behind);
  }

  private boolean isRefused(ReplicaRow row) {
    return target.violatesCheck(row) || (checks != null && checks.violatesNewIndex(row));
  }

  /** It will have no effect when it is ordered, so it must not hide the newer row until then. */
  private boolean isOutdatedRepair(
      ReplicaRow row, ColumnGroups groups, RowImage seen, RowImage local, RowImage ordered) {
    return target.isRepair(row)
        && !target.violatesCheck(tx.row(ordered))
        && !RowPatches.isBasedOn(
            local.edited(groups.diff(seen.values(), local.values()), false), ordered);
  }

  /**
   * Where only later claims of this node are in its way, the ordered row waits as if it had never
   * been repaired. The key must not stay pending: its missing row would be sent as a delete.
   */
  private boolean defer(RowImage ordered) {
    ReplicaRow row = tx.row(ordered);
    if (!isFirstClaim(row)) {
      return false;
    }
    withdraw(row);
    row.delete();
    row.park(0);
    repair.written(ordered);
    return true;
  }

  private boolean isFirstClaim(ReplicaRow row) {
    try {
      List<ReplicaRow> colliders = row.colliders();
      return !colliders.isEmpty()
          && colliders.stream().allMatch(it -> it.pending().isPresent() && !target.isRepair(it))
          && row.parkedColliders().isEmpty()
          && row.hiddenColliders().isEmpty()
          && target.rememberedColliders(row).isEmpty();
    } catch (RowRefusedException e) {
      return false; // the ordered row is tried again when the key is settled
    }
  }

  private static boolean fits(RowImage local, RowImage other) {
    return !other.tombstone() && local.shape().equals(other.shape());
  }

  /** False if a pending row, or the schema, is in the way. */
  private boolean write(RowImage image, RowImage earlier) {
    ReplicaRow row = tx.row(image);
    try {
      boolean written =
          row.colliders().isEmpty()
              && !row.awaitsParent()
              && row.write() instanceof WriteResult.Stored;
      if (written) {
        repair.written(image, earlier);
      }
      return written;
    } catch (RowRefusedException e) {
      return false; // the ordered row is tried again when the key is settled
    }
  }

  /**
   * The row that the local writes were meant for is gone. The file gets what has taken its place.
   *
   * @param row with that image
   */
  private void replaced(ReplicaRow row, Local local, int winner, long position) {
    RowImage ordered = row.image().content();
    Optional<RowImage> stored = row.stored();
    boolean tooLarge =
        stored
            .filter(it -> it.values().isEmpty() && !row.image().shape().columns().isEmpty())
            .isPresent();
    if (tooLarge) {
      return; // it is sent whole
    }
    if (stored.isPresent()) {

      logLost(row, stored.get(), local, winner, position);
      row.delete();
      repair.removed(stored.get());
    }
    target.forgetLocalWrites(row);
    target.keepSeen(
        row,
        !ordered.tombstone() && write(ordered, ordered.keyOnly()) ? ordered : ordered.keyOnly());
  }

  private void logLost(ReplicaRow row, RowImage stored, Local local, int winner, long position) {
    RowImage seen = local.seen();
    if (local.isOrdered() || target.isRepair(row) || stored.sameContent(row.image())) {
      return;
    }
    Optional<Edit> changed =
        seen != null && fits(stored, seen)
            ? target.groups(row).map(groups -> groups.diff(seen.values(), stored.values()))
            : Optional.empty();
    if (changed.filter(edit -> edit.former().isEmpty()).isEmpty()) {
      target.logPending(
          new Conflict(
              stored.edited(changed.orElse(Edit.NONE), false),
              self,
              winner,
              // The nearest position is for the first version that the other nodes drop.
              target.isInFlight(tx.row(stored)) ? position : position - 1,
              Reason.DELETED));
    }
  }
}
