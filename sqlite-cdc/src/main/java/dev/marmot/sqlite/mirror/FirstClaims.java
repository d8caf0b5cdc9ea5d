package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.Constraints.Collision;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.ReplicaRow;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * In the mirror, the row that had a key or a UNIQUE value first keeps it
 * (docs/internals/merging.md#unique-values). Confined to one change set.
 *
 * @param contended false if its origin had seen all ordered rows
 */
record FirstClaims(
    ApplyTransaction tx,
    WriterWindow window,
    ChangeSet changes,
    Draft draft,
    RowHistory history,
    boolean contended)
    implements Fit.Rules {
  @Override
  public void collides(Change change, Collision collision) {
    RowImage other = collision.other();
    if (draft.fit().under(other).isEmpty()
        && (isAboutToChange(other) || isMigrated(change, collision))) {
      ReplicaRow waiting = tx.row(other);
      waiting.delete();
      waiting.hold(changes.origin(), Held.WAITING);
      draft.fit().enqueue(change);
    } else if (!contended || !change.claims(collision)) {
      // A new index may refuse former values, too. The correction follows this decision.
      boolean corrected = contended && !changes.schema().isEmpty();
      draft.fit().hold(change, corrected ? Held.WAITING : Held.CONTESTED);
    } else if (replaces(change, collision)) {
      Reason reason =
          tx.merging().overwrites(other.table()) ? Reason.DISPLACED : Reason.OVERWRITTEN;
      if (new WriteTimes(tx, window, draft.applying()).isOlder(change.wanted(), other)) {
        draft.displace(change, reason, window.originOf(other), Optional.empty());
      } else {
        draft.displace(draft.of(other), reason, changes.origin(), Optional.empty());
        draft.fit().enqueue(change);
      }
    } else if (change.isNew() || !tx.merging().keeps(MergeRule.FIRST_CLAIM_WINS)) {
      boolean twice =
          draft.asInsert(change).filter(it -> it.keyHash() == other.keyHash()).isPresent();
      draft.displace(
          change,
          twice ? Reason.INSERTED_TWICE : Reason.DISPLACED,
          window.originOf(other),
          absorbing(change, other).or(() -> survivor(change.row(), other)));
    } else {
      boolean key = Collections.disjoint(collision.columns(), change.columns());
      draft.undo(change, draft.without(change, collision.columns(), key), window.originOf(other));
    }
  }

  /**
   * The newer of two different new rows keeps the value under the rule {@code overwrite}, and where
   * it replaces an older row with that value.
   */
  private boolean replaces(Change change, Collision collision) {
    MergeTarget target = tx.merging();
    RowImage other = collision.other();
    return draft.asInsert(change).isPresent()
        && draft.fit().under(other).isEmpty()
        && history.isNew(other)
        && (target.overwrites(other.table())
            || (!collision.inKey() && history.isVacated(change.row(), collision.columns())))
        && !target.areDuplicates(change.row(), other);
  }

  /** The origin's file cannot hold both rows, so if it had seen this one, it has yet to send it. */
  private boolean isAboutToChange(RowImage other) {
    WriterEntry writer = window.lastWriter(other.keyHash());
    return !contended
        || (changes.unfinished()
            && (writer == null
                || writer.position() <= changes.base()
                || writer.file() == changes.file()));
  }

  /**
   * A migration has given an old row this value so that it fits a new index. Its former value may
   * not, so {@link Corrections} finds another one for the row in its way.
   */
  private boolean isMigrated(Change change, Collision collision) {
    MergeTarget target = tx.merging();
    if (change.isNew() || !change.claims(collision) || target.newIndexes(collision) == 0) {
      return false;
    }
    // A claim that an older index refuses too is an ordinary one.
    List<Collision> all =
        target.constraints().collisions(change.row()).stream()
            .filter(it -> it.other().keyHash() == collision.other().keyHash())
            .toList();
    return all.stream().allMatch(it -> Collections.frequency(all, it) <= target.newIndexes(it));
  }

  /** The key of the row that has got the additions of a duplicate, which then loses nothing. */
  private Optional<RowImage> absorbing(Change change, RowImage winner) {
    Duplicates duplicates = new Duplicates(tx, changes);
    return draft
        .asInsert(change)
        .filter(it -> !tx.merging().upserts(it.table()))
        .filter(it -> duplicates.losesNothing(it, winner))
        .map(it -> duplicates.additions(it, winner))
        .filter(it -> it.edit().former().isEmpty() || draft.absorb(it, winner))
        .map(it -> Conflict.absorbing(winner));
  }

  /** The key of the row that gets the children, and perhaps the counters, of a removed one. */
  Optional<RowImage> survivor(RowImage lost, RowImage winner) {
    MergeTarget target = tx.merging();
    if (target.upserts(lost.table())
        && draft.absorb(lost.edited(draft.groups(lost).upsert(lost.values()), false), winner)) {
      return Optional.of(Conflict.absorbing(winner));
    }
    return Optional.of(winner.keyOnly()).filter(key -> target.areDuplicates(lost, winner));
  }

  @Override
  public void refused(Change change, String reason) {
    draft.fit().hold(change, reason);
  }
}
