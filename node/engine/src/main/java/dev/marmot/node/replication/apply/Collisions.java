package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.apply.RowWrites.Step;
import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.node.replication.order.ProtocolRules.Rule;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.ApplyTransaction.Parked;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowRefusedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides between the images of one change set and the rows with which they collide on a secondary
 * UNIQUE index (docs/internals/protocol.md#apply). Confined to the applier thread.
 */
final class Collisions {
  /** What is to become of an image. */
  enum Outcome {
    /** Nothing is in its way any more. */
    FREE,
    /** A pending row is in its way. */
    BLOCKED,
    /**
     * It loses: its writer did not know the constraint, and the other row may be older than that.
     */
    REJECTED,
    /** It keeps unique values that another row of its change set has taken. */
    DISPLACED,
    /** Another row had one of its values first, so {@link UniqueRepair} undoes it. */
    LOST
  }

  private final ApplyTransaction tx;
  private final WriterWindow window;
  private final ProtocolRules rules;
  private final ChangeSet changes;
  private final boolean own;
  private final long position;
  private final int self;
  private final List<Conflict> removed = new ArrayList<>();
  private final List<RowImage> left = new ArrayList<>();
  private boolean displaced;
  private @Nullable Map<Long, RowImage> claims;

  Collisions(
      ApplyTransaction tx,
      WriterWindow window,
      ProtocolRules rules,
      ChangeSet changes,
      boolean own,
      long position,
      int self) {
    this.self = self;
    this.tx = tx;
    this.window = window;
    this.rules = rules;
    this.changes = changes;
    this.own = own;
    this.position = position;
  }

  /** Whether a stored row has left its table for an image of this change set. */
  boolean anyDisplaced() {
    return displaced;
  }

  /** The stored and deferred rows that were displaced or orphaned so far. */
  List<RowImage> left() {
    return left;
  }

  /**
   * Removes what collides with an image, unless the image loses.
   *
   * @param stored the table already has the image, so no other stored row can collide
   * @param claims false for an ordered row that keeps its unique values
   */
  Outcome resolve(ReplicaRow row, boolean stored, boolean claims) {
    if (!row.hasUniqueIndexes()) {
      return Outcome.FREE;
    }
    List<ReplicaRow> colliders = stored ? List.of() : row.colliders();
    if (own && !claims && losesToClaim(row, colliders)) {
      return Outcome.DISPLACED;
    }
    boolean outdated = row.predatesConstraint(changes.origin(), changes.base());
    if (outdated && colliders.stream().anyMatch(other -> other.pending().isEmpty())) {
      colliders.forEach(ReplicaRow::resend); // nodes that decide otherwise have displaced them
      return Outcome.REJECTED;
    }
    boolean blocked = false;
    for (ReplicaRow collider : colliders) {
      if (collider.pending().isEmpty()) {
        displace(collider, row.image());
      } else if (own || !(collider.setAside() || rollsBack(collider))) {
        blocked = true;
      }
    }
    if (rules.keep(Rule.PARKED_IS_DISPLACED) && claims) {
      row.parkedColliders().forEach(parked -> displaceParked(parked, row.image()));
    }
    if (rules.keep(Rule.HIDDEN_IS_DISPLACED) && !outdated && claims) {
      row.hiddenColliders().forEach(hidden -> displaceHidden(hidden, row.image()));
      tx.merging()
          .filter(target -> !own || window.hasUnseen(changes))
          .ifPresent(
              target ->
                  target
                      .rememberedColliders(row)
                      .forEach(before -> displaceHidden(before, row.image())));
    }
    return blocked ? Outcome.BLOCKED : Outcome.FREE;
  }

  /** An unsent row of a deposed primary yields to what its successor has acknowledged. */
  private boolean rollsBack(ReplicaRow pending) {
    boolean deposed = tx.hasOneWriter() && rules.keep(Rule.UNSENT_ROWS_YIELD);
    if (deposed) {
      tx.conflict(
          new Conflict(
              pending.image().plain(), self, changes.origin(), position, Reason.ROLLED_BACK));
      pending.delete();
    }
    return deposed;
  }

  /** The same as {@link #resolve} where the first claim wins: no other row is removed. */
  Outcome contest(Step step, UniqueRepair undo) {
    ReplicaRow row = step.row();
    MergeTarget target = tx.merging().orElseThrow();
    Outcome outcome = Outcome.FREE;
    for (ReplicaRow other :
        step.pending() || step.unchanged() ? List.<ReplicaRow>of() : row.colliders()) {
      if (other.pending().isEmpty() && !own && isAboutToChange(other.image())) {
        displace(other, row.image());
      } else if ((own && !step.claims() && claim(other).isPresent())
          || undo.waits(row)
          || (other.pending().isPresent() && !cameFirst(other, row, target))) {
        outcome = Outcome.BLOCKED;
      } else if (target.isCopy()) {
        row.hold(changes.origin(), Held.CONTESTED);
        return Outcome.LOST;
      } else {
        undo.lost(row.image(), other.image());
        return Outcome.LOST;
      }
    }
    if (!step.claims() || target.isCopy()) {
      return outcome;
    }
    boolean lost =
        own
            ? (!row.image().isRepair() || !row.parkedColliders().isEmpty())
                && undo.lostOwn(step, this::isAboutToChange)
            : losesToDeferred(step, undo);
    return lost ? Outcome.LOST : outcome;
  }

  private boolean losesToDeferred(Step step, UniqueRepair undo) {
    if (step.pending() || undo.waits(step.row())) {
      return false;
    }
    Optional<RowImage> first =
        step.row().parkedColliders().stream()
            .map(parked -> tx.row(parked.image()).image())
            .filter(it -> !isAboutToChange(it) && !undo.keepsValues(step.row().image()))
            .findFirst();
    first.ifPresent(winner -> undo.lost(step.row().image(), winner));
    return first.isPresent();
  }

  /**
   * Whether a pending row's value is no new claim. Of two repairs the one that is ordered first
   * stays: otherwise their nodes would undo each other's for ever.
   */
  private boolean cameFirst(ReplicaRow pending, ReplicaRow row, MergeTarget target) {
    boolean meetsRepair =
        target.isRepair(pending) && !own && claim(row).filter(RowImage::isRepair).isPresent();
    return (target.isRepair(pending) && !meetsRepair)
        || Stream.concat(row.hiddenColliders().stream(), target.rememberedColliders(row).stream())
            .anyMatch(ordered -> ordered.keyHash() == pending.image().keyHash());
  }

  /** Rows that claim are written last, but the origin's file has them already. */
  private boolean losesToClaim(ReplicaRow row, List<ReplicaRow> colliders) {
    Optional<RowImage> claim =
        colliders.stream()
            .filter(other -> other.pending().isEmpty())
            .flatMap(other -> claim(other).stream())
            .findFirst();
    if (claim.isPresent()) {
      displaced(row.image(), claim.get());
      left.add(row.image());
      row.delete();
    }
    return claim.isPresent();
  }

  /**
   * Whether the change set gives one of the row's unique values to another, and not as a repair.
   */
  boolean isClaimedByApplication(ReplicaRow row) {
    try {
      return row.colliders().stream()
          .anyMatch(other -> claim(other).filter(it -> !it.isRepair()).isPresent());
    } catch (RowRefusedException e) {
      return false; // the write meets the same refusal, and holds the row
    }
  }

  private Optional<RowImage> claim(ReplicaRow row) {
    if (claims == null) {
      claims =
          changes.rows().stream()
              .filter(it -> it.edit().claims())
              .collect(Collectors.toMap(RowImage::keyHash, it -> it, (first, again) -> first));
    }
    return Optional.ofNullable(claims.get(row.image().keyHash()));
  }

  /** Logs an image whose outcome is {@link Outcome#REJECTED}, and keeps the row that was there. */
  void reject(ReplicaRow row) {
    remove(
        new Conflict(row.image().plain(), changes.origin(), 0, position, Reason.DISPLACED), false);
    row.reject();
  }

  private void displace(ReplicaRow collider, RowImage winner) {
    boolean waits = !own && isAboutToChange(collider.image());
    if (!waits) {
      displaced(collider.image(), winner);
      left.add(collider.image());
    }
    collider.delete();
    if (waits) {
      collider.hold(changes.origin(), Held.WAITING);
    }
    displaced = true;
  }

  private void displaceParked(Parked parked, RowImage winner) {
    displaced(parked.image(), winner);
    left.add(tx.row(parked.image()).image());
    tx.unpark(parked);
    tx.row(parked.image()).displaced();
  }

  private void displaceHidden(RowImage hidden, RowImage winner) {
    if (!isAboutToChange(hidden)) {
      displaced(hidden, winner);
    }
    ReplicaRow row = tx.row(hidden.keyOnly());
    Optional<MergeTarget> merging =
        tx.merging().filter(target -> target.merges(row.image().table()));
    Optional<RowImage> seen = merging.flatMap(target -> target.seen(row));
    row.hide();
    merging.ifPresent(target -> row.skip());
    seen.ifPresent(image -> merging.orElseThrow().keepSeen(row, image));
  }

  /**
   * The origin's file cannot hold both rows, so if it had seen this one, a later part changes it.
   */
  private boolean isAboutToChange(RowImage collider) {
    RowImage row = collider.plain();
    return changes.unfinished()
        && (!window.isUnseen(changes, row, rules) || window.forgotten(changes, row).isPresent());
  }

  /** The entry names the winner if that takes over the loser's children. */
  private void displaced(RowImage image, RowImage winner) {
    boolean passes =
        tx.merging().filter(target -> target.foreignKeys().passChildren(image, winner)).isPresent();
    remove(
        conflict(
            image, Reason.DISPLACED, passes ? Optional.of(winner.keyOnly()) : Optional.empty()),
        isNew(image, winner));
  }

  /** Only tables that merge record inserts. In others, what yields to a new row counts as new. */
  private boolean isNew(RowImage loser, RowImage winner) {
    WriterEntry writer = window.lastWriter(loser.keyHash());
    return (writer == null || writer.sort() == WriterEntry.Sort.OTHER)
        ? winner.inserted()
        : window.insertedAt(loser.keyHash(), -1, 0, 0) == writer.position();
  }

  /** Logs a row that goes with the row that it references. */
  void orphaned(RowImage image, int writer, boolean isNew) {
    left.add(image);
    remove(orphan(image, writer), isNew);
  }

  /** Logs a row that stays, although another row has taken its parent's key. */
  Conflict keptOrphan(RowImage image, int writer) {
    Conflict entry = orphan(image, writer);
    tx.conflict(entry);
    return entry;
  }

  private Conflict orphan(RowImage image, int writer) {
    return new Conflict(image.plain(), writer, changes.origin(), position, Reason.ORPHANED);
  }

  private void remove(Conflict conflict, boolean isNew) {
    tx.conflict(conflict);
    if (!isNew) {
      removed.add(conflict);
    }
  }

  /** What the circuit breaker counts: rows that a new constraint rejects, and old rows. */
  List<Conflict> removed() {
    return removed;
  }

  /** The window knows the writer of the losing row on every node. */
  private Conflict conflict(RowImage image, Reason reason, Optional<RowImage> now) {
    WriterEntry writer = window.lastWriter(image.keyHash(), changes.origin(), changes.file());
    return new Conflict(
        image.plain(),
        writer == null ? 0 : writer.origin(),
        changes.origin(),
        position,
        reason,
        now);
  }

  /** Logs a pending row, in place of an older version that has lost in the same way. */
  void lost(RowImage image, int loser, Reason reason) {
    Conflict entry = new Conflict(image.content(), loser, changes.origin(), position, reason);
    tx.merging().ifPresentOrElse(target -> target.replaceConflict(entry), () -> tx.conflict(entry));
  }
}
