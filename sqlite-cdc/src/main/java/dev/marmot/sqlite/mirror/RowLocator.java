package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowEvent;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.mirror.Resolver.Effect;
import dev.marmot.sqlite.mirror.Resolver.Resolution;
import dev.marmot.sqlite.mirror.RowState.Race;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Finds the ordered row that a write means, which may have another key by now, and resolves the
 * write against it. It changes no row. Confined to one change set.
 *
 * @param contended false if the origin had seen all ordered rows
 */
record RowLocator(
    ApplyTransaction tx,
    WriterWindow window,
    RowStates states,
    Resolver resolver,
    RowHistory history,
    SentRows sent,
    OtherKeys otherKeys,
    UpdatedRows updatedRows,
    Outcomes outcomes,
    boolean contended) {
  Resolution resolve(RowImage image) {
    ReplicaRow row = tx.row(image);
    Optional<RowImage> backfill = contended ? states.asBackfill(row) : Optional.empty();
    RowImage written = backfill.orElse(row.image());
    RowImage ordered = Decider.ordered(tx, row);
    Race race = contended ? states.race(image, row) : Race.NONE;
    WriterEntry replacer = race.replacer();
    if (replacer != null
        && backfill.isEmpty()
        && updatedRows.outlasts(written, ordered, replacer, sent.isPaired(image))) {
      boolean overwrites = race.overwrites() && (!written.tombstone() || isUpdatedByOther(written));
      race = new Race(true, overwrites, race.writer(), null);
      written = ordered.tombstone() ? written.edited(Edit.WHOLE, false) : written;
    }
    boolean lacksColumn = written.edit().isPatch() && !written.shape().equals(image.shape());
    if ((lacksColumn || backfill.isPresent())
        && race.replacer() == null
        && meetsOtherRow(written, ordered, replacer)) {
      // A new column does not pass from one row to another.
      race = backfill.isPresent() ? replaced() : race;
      written = backfill.isPresent() ? written : written.edited(Edit.WHOLE, false);
    }
    // Also where no other node has written it: the mirror may have undone the origin's last write.
    if (contended
        && written.edit().isPatch()
        && ordered.values().size() == (ordered.tombstone() ? 0 : ordered.shape().columns().size())
        && (written.tombstone() || !isBasedOn(written, ordered))) {
      race = new Race(true, race.overwrites(), race.writer(), race.replacer());
    }
    RowState key = new RowState(race, ordered);
    return resolver.resolve(
        written,
        key,
        backfill.isEmpty() ? states.checks(row, key) : states.checks(row, key, Map::of));
  }

  /** Whether the last writer has put another row under the key than the one that a patch means. */
  private boolean meetsOtherRow(RowImage patch, RowImage ordered, @Nullable WriterEntry replacer) {
    return replacer != null
        ? history.isNew(ordered)
        : contended
            && !ordered.tombstone()
            && tx.merging().overwrites(patch.table())
            && history.isBack(ordered);
  }

  /** False if only the origin's own updates have followed a delete of the row. */
  private boolean isUpdatedByOther(RowImage key) {
    WriterEntry last =
        window.lastWriter(key.keyHash(), resolver.origin(), states.applying().changes().file());
    return last != null
        && last.sort() != WriterEntry.Sort.DELETED
        && last.origin() != resolver.origin();
  }

  /** Without a before-image, only the former values of the counters are known. */
  private static boolean isBasedOn(RowImage patch, RowImage ordered) {
    if (patch.edit().hasBeforeImage() || ordered.tombstone()) {
      return RowPatches.before(patch).sameContent(ordered);
    }
    List<SqliteValue> values = RowPatches.valuesFor(ordered, patch);
    return patch.edit().former().stream()
        .allMatch(it -> !it.counter() || it.value().equals(values.get(it.column())));
  }

  /** The same for an update or delete, whose row the mirror may have put under another key. */
  Resolution locate(RowImage image) {
    Resolution one = resolve(image);
    RowEvent gone = correction(one.sent()).orElse(null);
    if (gone == null) {
      return followed(one).orElseGet(() -> revivesForgotten(one) ? dropped(one) : one);
    }
    boolean moves = gone.kind() == RowEvent.Kind.CORRECTED && !gone.after().tombstone();
    Optional<RowImage> there = moves ? successor(gone) : Optional.empty();
    if (there.isEmpty()) {
      // Only a removed new row can come back, and only under a free key.
      boolean free = !moves && Outcomes.ordered(one).tombstone();
      return free || one.effect() == Effect.DROPPED ? one : dropped(one);
    }
    return redirected(one, there.get());
  }

  /** A patch follows its row to the key that a concurrent write has given it. */
  private Optional<Resolution> followed(Resolution one) {
    RowImage patch = one.sent();
    if (patch.tombstone()
        || !patch.edit().hasBeforeImage()
        || patch.edit().kind() == Edit.Kind.UPSERT) {
      return Optional.empty();
    }
    return departure(one).flatMap(this::successor).map(row -> redirected(one, row));
  }

  /**
   * The ordered row that has left a key by this event, unless the change set writes it directly.
   */
  Optional<RowImage> successor(RowEvent gone) {
    return history
        .successor(gone)
        .filter(it -> !isWritten(it))
        .map(it -> Decider.ordered(tx, tx.row(it)))
        .filter(it -> !it.tombstone());
  }

  private Resolution redirected(Resolution one, RowImage row) {
    outcomes.ignored(one);
    return otherKeys.merge(one.sent(), row);
  }

  /** Whether a patch would bring back a row that has left its key before the history begins. */
  private boolean revivesForgotten(Resolution one) {
    Edit edit = one.sent().edit();
    return edit.hasBeforeImage()
        && edit.kind() != Edit.Kind.UPSERT
        && Outcomes.ordered(one).tombstone()
        && !one.result().tombstone()
        && isForgotten(one.sent());
  }

  /** Whether the history may lack what has happened under a key since the origin saw it. */
  boolean isForgotten(RowImage key) {
    return contended && history.isIncomplete(key) && history.departure(key).isEmpty();
  }

  /** Present if the mirror has not left the origin's row under that key. */
  Optional<RowEvent> correction(RowImage key) {
    return contended
        ? history.departure(key).filter(it -> it.kind().isOfOrigin())
        : Optional.empty();
  }

  /** Whether the change set also writes the ordered row under its present key. */
  private boolean isWritten(RowImage key) {
    RowImage image = sent.under(key);
    return image != null
        && (image.tombstone()
            ? image.edit().replaces()
            : !sent.isInsert(image) || sent.next(image) != null)
        && history.departure(key).isEmpty();
  }

  private Resolution dropped(Resolution one) {
    return resolver.resolve(one.sent(), new RowState(replaced(), Outcomes.ordered(one)), null);
  }

  /** The race of a write whose row the mirror has removed. */
  private Race replaced() {
    WriterEntry mirror =
        new WriterEntry(
            states.applying().position(), WriterEntry.Sort.DELETED.in(0), 0, 0, new long[0]);
    return new Race(true, false, 0, mirror);
  }

  /** How the row that an update or delete means has left its key; empty if it has not. */
  Optional<RowEvent> departure(Resolution one) {
    return contended && (Outcomes.ordered(one).tombstone() || one.effect() == Effect.DROPPED)
        ? history.departure(one.sent())
        : Optional.empty();
  }
}
