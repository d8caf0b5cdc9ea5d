package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.RowEvent;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.mirror.Resolver.Resolution;
import dev.marmot.sqlite.mirror.RowState.Race;
import java.util.Optional;

/**
 * The rule {@code keep}: an update keeps its row against a concurrent delete, whichever is ordered
 * first. Under {@code overwrite}, the newest write stays. Confined to one change set.
 */
record UpdatedRows(MergeTarget target, Draft draft, RowHistory history, Applying applying) {
  /**
   * Whether an update is to have an effect although an application has deleted or replaced its row.
   * Once the row is back, so does a change of its key or a delete, which {@link #decide} may still
   * undo. A change of key does not take along another row that was inserted in its row's place.
   */
  boolean outlasts(RowImage update, RowImage ordered, WriterEntry replacer, boolean changesKey) {
    if (!ordered.tombstone() && history.hasReturned(update)) {
      return true;
    }
    String table = update.table();
    return ((target.overwrites(table)
                && !meetsChangedKey(update, ordered)
                && !(changesKey && history.isInserted(ordered)))
            || (replacer.sort() == WriterEntry.Sort.DELETED
                && target.keepsUpdatedRows(table)
                && (ordered.tombstone() || history.departure(update).isEmpty())))
        && replacer.origin() != 0
        && !(update.tombstone() && ordered.tombstone())
        && !update.resent()
        && !(update.edit().isPatch() && update.edit().former().isEmpty())
        && (!ordered.tombstone() || deleteOf(update).isPresent());
  }

  /** Empty if the row is back, perhaps under another key. */
  private Optional<RowEvent> deleteOf(RowImage key) {
    return history
        .departure(key)
        .filter(it -> it.kind() == RowEvent.Kind.CHANGED && it.after().tombstone())
        .filter(it -> history.successor(it).isEmpty());
  }

  /** The write would double a row that has left the key, or remove an old one that has got it. */
  private boolean meetsChangedKey(RowImage update, RowImage ordered) {
    return history.hasHadOtherKey(ordered)
        || history.isBackElsewhere(update)
        || history
            .departure(update)
            .flatMap(history::successor)
            .filter(it -> it.keyHash() != update.keyHash())
            .isPresent();
  }

  /**
   * Undoes a delete that had not seen an update, and logs the delete that loses in either order.
   *
   * @param gone how the row had left its key
   */
  void decide(Resolution one, Change change, Optional<RowEvent> gone) {
    Race race = one.key().race();
    String table = change.former().table();
    boolean keeps = target.keepsUpdatedRows(table);
    boolean outdated = one.effect() == Resolver.Effect.OUTDATED;
    if (!race.concurrent() || !(outdated || keeps || target.overwrites(table))) {
      return;
    }
    RowImage key = change.former().keyOnly();
    if (outdated || (keeps && change.wanted().tombstone() && race.overwrites())) {
      draft.log(change, key, Reason.DELETED, race.writer(), Optional.empty());
      draft.set(change, change.former());
    } else if (change.isNew() && gone.filter(it -> !it.kind().isOfOrigin()).isPresent()) {
      int origin = applying.changes().origin();
      draft.departed(change, gone.get());
      draft
          .entries(change)
          .put(
              Reason.DELETED,
              new Conflict(key, race.writer(), origin, applying.position(), Reason.DELETED));
    } else if (!change.isNew()
        && !change.wanted().tombstone()
        && !history.hasMoved(change.former())) {
      // The update has brought its row back in place of another one. A plain write leaves no event.
      RowEvent unrecorded =
          new RowEvent(0, applying.position(), 0, RowEvent.Kind.CHANGED, change.former(), key);
      deleteOf(one.sent())
          .or(
              () ->
                  Optional.of(unrecorded)
                      .filter(
                          _ ->
                              target.overwrites(table)
                                  && history.isNew(key)
                                  && history.departure(key).isEmpty()))
          .ifPresent(it -> draft.departed(change, it));
    }
  }
}
