package dev.marmot.node.replication.apply;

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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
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
    /** Another row had one of its values first. Format 5 rejects it until a repair arrives. */
    CONTESTED
  }

  private final ApplyTransaction tx;
  private final WriterWindow window;
  private final ProtocolRules rules;
  private final ChangeSet changes;
  private final boolean own;
  private final long position;
  private final int self;
  private final List<Conflict> entries = new ArrayList<>();
  private boolean displaced;
  private @Nullable Map<Long, RowImage> claims;

  Collisions(
      ApplyTransaction tx, WriterWindow window, ProtocolRules rules, Applying applying, int self) {
    this.self = self;
    this.tx = tx;
    this.window = window;
    this.rules = rules;
    this.changes = applying.changes();
    this.own = applying.own();
    this.position = applying.position();
  }

  /** Whether a stored row has left its table for an image of this change set. */
  boolean anyDisplaced() {
    return displaced;
  }

  /** The conflict entries of all rows that were removed so far. */
  List<Conflict> entries() {
    return entries;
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
    Optional<MergeTarget> firstWins =
        colliders.isEmpty()
            ? Optional.empty()
            : tx.merging().filter(it -> keepsFirstClaim(it, row));
    if (firstWins.filter(MergeTarget::usesMirror).isPresent()
        && !colliders.stream().allMatch(other -> isAboutToChange(other.image()))) {
      return Outcome.CONTESTED;
    }
    boolean outdated =
        row.predatesConstraint(changes.origin(), changes.base())
            || firstWins.filter(it -> !it.isCopy() && !tx.hasOneWriter()).isPresent();
    if (outdated && colliders.stream().anyMatch(other -> other.pending().isEmpty())) {
      colliders.forEach(ReplicaRow::resend); // nodes that decide otherwise have displaced them
      return Outcome.REJECTED;
    }
    boolean blocked = false;
    for (ReplicaRow collider : colliders) {
      if (collider.pending().isEmpty()) {
        displace(collider);
      } else if (own || !(collider.setAside() || rollsBack(collider))) {
        blocked = true;
      }
    }
    if (rules.keep(Rule.PARKED_IS_DISPLACED) && claims) {
      row.parkedColliders().forEach(this::displaceParked);
    }
    if (rules.keep(Rule.HIDDEN_IS_DISPLACED) && !outdated && claims) {
      row.hiddenColliders().forEach(this::displaceHidden);
    }
    return blocked ? Outcome.BLOCKED : Outcome.FREE;
  }

  /**
   * Whether the row's table merges. It comes here under the rules of format 5, and where schema
   * changes do not replicate, so that there is no mirror.
   */
  private boolean keepsFirstClaim(MergeTarget target, ReplicaRow row) {
    return target.policyMerges(row.image().table());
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

  /** Rows that claim are written last, but the origin's file has them already. */
  private boolean losesToClaim(ReplicaRow row, List<ReplicaRow> colliders) {
    Optional<RowImage> claim =
        colliders.stream()
            .filter(other -> other.pending().isEmpty())
            .flatMap(other -> claim(other).stream())
            .findFirst();
    if (claim.isPresent()) {
      displaced(row.image());

      row.delete();
    }
    return claim.isPresent();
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
    remove(new Conflict(row.image().plain(), changes.origin(), 0, position, Reason.DISPLACED));
    row.reject();
  }

  private void displace(ReplicaRow collider) {
    boolean waits = !own && isAboutToChange(collider.image());
    if (!waits) {
      displaced(collider.image());
    }
    collider.delete();
    if (waits) {
      collider.hold(changes.origin(), Held.WAITING);
    }
    displaced = true;
  }

  private void displaceParked(Parked parked) {
    displaced(parked.image());

    tx.unpark(parked);
    tx.row(parked.image()).displaced();
  }

  private void displaceHidden(RowImage hidden) {
    if (!isAboutToChange(hidden)) {
      displaced(hidden);
    }
    ReplicaRow row = tx.row(hidden.keyOnly());
    row.hide();
  }

  /**
   * The origin's file cannot hold both rows, so if it had seen this one, a later part changes it.
   */
  private boolean isAboutToChange(RowImage collider) {
    RowImage row = collider.plain();
    return changes.unfinished()
        && (!window.isUnseen(changes, row, rules) || window.forgotten(changes, row).isPresent());
  }

  private void displaced(RowImage image) {
    remove(conflict(image));
  }

  /** Logs a row that goes with the row that it references. */
  void orphaned(RowImage image, int writer) {

    remove(orphan(image, writer));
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

  private void remove(Conflict conflict) {
    tx.conflict(conflict);
    entries.add(conflict);
  }

  /** The window knows the writer of the losing row on every node. */
  private Conflict conflict(RowImage image) {
    WriterEntry writer = window.lastWriter(image.keyHash(), changes.origin(), changes.file());
    return new Conflict(
        image.plain(),
        writer == null ? 0 : writer.origin(),
        changes.origin(),
        position,
        Reason.DISPLACED);
  }

  /** Logs a pending row, in place of an older version that has lost in the same way. */
  void lost(RowImage image, Reason reason) {
    Resends.logLost(tx, new Conflict(image.content(), self, changes.origin(), position, reason));
  }
}
