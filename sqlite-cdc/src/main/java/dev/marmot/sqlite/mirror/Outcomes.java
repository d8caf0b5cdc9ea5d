package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Decision;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.scratch.Scratch;
import dev.marmot.sqlite.mirror.Resolver.Effect;
import dev.marmot.sqlite.mirror.Resolver.Resolution;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Puts a finished {@link Draft} in terms of keys and conflict entries. Confined to one change set.
 */
final class Outcomes {
  private final Draft draft;
  private final Scratch scratch;
  private final Map<Long, Sent> sent;
  private final List<Sent> redirected;
  private final List<Conflict> conflicts;

  /** What counts of a {@link Resolution}, with the change that it has led to. */
  private record Sent(
      Effect effect,
      RowImage image,
      RowImage ordered,
      RowImage result,
      List<Conflict> losses,
      Optional<Change> change) {
    Sent with(Change other) {
      return new Sent(effect, image, ordered, result, losses, Optional.of(other));
    }
  }

  Outcomes(Draft draft) {
    this.draft = draft;
    this.scratch = draft.scratch();
    this.sent = scratch.map();
    this.redirected = scratch.list();
    this.conflicts = scratch.list();
  }

  /** What was under its key before the change set. */
  static RowImage ordered(Resolution one) {
    return Objects.requireNonNull(one.key().ordered());
  }

  /** A row of the change set has no effect under its key, and loses nothing there. */
  void ignored(Resolution one) {
    sent.putIfAbsent(
        one.sent().keyHash(),
        new Sent(
            Effect.DROPPED, one.sent(), ordered(one), ordered(one), List.of(), Optional.empty()));
  }

  /** Call after {@link #ignored}: the row that had left this key is back by that change. */
  void returned(Resolution left, Change change) {
    sent.computeIfPresent(left.sent().keyHash(), (key, it) -> it.with(change));
  }

  /** A row of the change set, or one that was redirected to another key after {@link #ignored}. */
  void add(Resolution one, Optional<Change> change, boolean underItsKey) {
    Sent row = new Sent(one.effect(), one.sent(), ordered(one), one.result(), one.losses(), change);
    if (underItsKey) {
      sent.put(one.sent().keyHash(), row);
    } else {
      redirected.add(row);
    }
  }

  void log(Conflict entry) {
    conflicts.add(entry);
  }

  Decision decision() {
    Fit fit = draft.fit();
    List<RowImage> merged = scratch.list();
    List<RowImage> kept = scratch.list();
    List<RowImage> outdated = scratch.list();
    Map<Long, RowImage> derived = scratch.map();
    for (Change change : fit.changes()) {
      Stream.of(change.former(), change.row())
          .filter(it -> !it.tombstone())
          .forEach(key -> netChange(key).ifPresent(it -> derived.put(key.keyHash(), it)));
    }
    for (Sent row : sent.values()) {
      RowImage image = row.image();
      RowImage now = now(image, row.ordered());
      boolean changed = derived.containsKey(image.keyHash());
      if (changed && !isOwnWork(row, now)) {
        // The derived row tells the other files what has happened. The origin's row is elsewhere.
        row.change()
            .filter(_ -> image.edit().kind() == Edit.Kind.INSERT)
            .map(it -> linked(now.content(), it))
            .filter(it -> !it.edit().newKey().isEmpty())
            .ifPresent(kept::add);
        continue;
      }
      RowImage net = derived.remove(image.keyHash());
      if (!now.tombstone() && row.losses().stream().anyMatch(this::isOutdated)) {
        outdated.add(asPatch(now, row.ordered()));
      }
      if (draft.joining(image).isPresent() && !now.tombstone() && isOwnWork(row, now)) {
        merged.add(now.content().edited(Edit.WHOLE, false));
      } else if (!changed && !(row.effect() != Effect.DROPPED && isAsResolved(row, now))) {
        kept.add(row.change().map(it -> linked(now, it)).orElse(now));
      } else if (!now.tombstone()
          && row.change().filter(this::returnsInPlaceOfAnother).isPresent()) {
        merged.add(now.content().edited(Edit.INSERT, false));
      } else if (net != null
          && fit.formerly(image).isPresent()
          && !net.edit().newKey().equals(image.edit().newKey())) {
        merged.add(net);
      } else if (!Change.same(now, image)) {
        merged.add(now);
      }
    }
    Stream.concat(sent.values().stream(), redirected.stream())
        .filter(it -> !draft.isRescued(it.image()))
        .forEach(this::logLosses);
    draft.entries().forEach(conflicts::add);
    return new Decision(
        merged,
        kept,
        scratch.list(derived.values().stream()),
        outdated,
        conflicts,
        draft.notUndone());
  }

  private boolean returnsInPlaceOfAnother(Change change) {
    return !change.isNew() && draft.departure(change).isPresent();
  }

  private static RowImage asPatch(RowImage now, RowImage before) {
    List<SqliteValue> values = RowPatches.valuesFor(before, now);
    List<Edit.Former> changed =
        RowPatches.differing(now, now.with(values)).stream()
            .map(column -> new Edit.Former(column, values.get(column), false))
            .toList();
    return now.content().edited(new Edit(Edit.Kind.PATCH, changed), false);
  }

  private static boolean isAsResolved(Sent row, RowImage now) {
    return row.image().tombstone() == now.tombstone() && Change.same(now, row.result());
  }

  /** Whether the key has what the row's own change has made of it. */
  private boolean isOwnWork(Sent row, RowImage now) {
    RowImage image = row.image();
    return row.change().isPresent()
        && (image.tombstone() ? now.tombstone() : draft.fit().under(image).equals(row.change()));
  }

  private RowImage now(RowImage key, RowImage before) {
    Fit fit = draft.fit();
    return fit.under(key)
        .map(Change::row)
        .orElse(fit.formerly(key).isPresent() ? key.keyOnly() : before);
  }

  /** The row under a key, with an edit that says how it differs from the former one. */
  private Optional<RowImage> netChange(RowImage key) {
    Optional<Change> before = draft.fit().formerly(key);
    Optional<Change> now = draft.fit().under(key);
    if (now.isEmpty()) {
      return before.map(it -> linked(key.keyOnly().edited(Edit.DELETE, false), it));
    }
    RowImage row = now.get().row().content();
    return now.equals(before)
        ? Optional.of(row.edited(Edit.WHOLE, false))
            .filter(it -> !it.sameContent(now.get().former()))
        : Optional.of(row.edited(Edit.INSERT, false))
            .map(image -> before.map(it -> linked(image, it)).orElse(image));
  }

  /** Names the key that the change's row has instead, so that a file changes both together. */
  private RowImage linked(RowImage image, Change change) {
    RowImage row =
        draft
            .departure(change)
            .flatMap(it -> draft.survivor(change))
            .flatMap(draft::present)
            .orElse(change.row());
    Edit.Kind kind = image.tombstone() ? Edit.Kind.DELETE : Edit.Kind.INSERT;
    return row.tombstone() || row.keyHash() == image.keyHash()
        ? image
        : image.edited(new Edit(kind, List.of(), row.key()), false);
  }

  /** The {@link Resolver}'s entries, less those of values that are back since. */
  private void logLosses(Sent row) {
    for (Conflict loss : row.losses()) {
      Change change = row.change().orElse(null);
      Conflict entry =
          change != null && row.effect() == Effect.MERGED ? underKey(loss, change.row()) : loss;
      if (change == null || isOutdated(entry)) {
        conflicts.add(entry);
      } else if (entry.reason() == Reason.UNDONE) {
        draft.entries(change).merge(Reason.UNDONE, entry, Draft::united);
      } else if (row.effect() == Effect.MERGED) {
        overwritten(entry, change).ifPresent(conflicts::add);
      } else {
        replaced(entry, row.image()).ifPresent(conflicts::add);
      }
    }
  }

  /** Lost values are restored to the row under the key that it has now. */
  private static Conflict underKey(Conflict entry, RowImage row) {
    return Change.moves(entry.losing(), row)
        ? entry.with(entry.losing().under(row.key(), row.keyHash()), entry.reason())
        : entry;
  }

  /** The change set's own values have lost to newer ones, whatever becomes of its row. */
  boolean isOutdated(Conflict entry) {
    int origin = draft.applying().changes().origin();
    return (entry.reason() == Reason.OVERWRITTEN || entry.reason() == Reason.INSERTED_TWICE)
        && entry.losingOrigin() == origin
        && entry.winningOrigin() != origin;
  }

  private Optional<Conflict> overwritten(Conflict entry, Change change) {
    if (change.row().values().equals(change.wanted().values())) {
      return Optional.of(entry);
    }
    List<Integer> changed = change.row().tombstone() ? List.of() : change.columns();
    RowImage lost = RowPatches.part(entry.losing(), changed::contains);
    if (!lost.edit().former().isEmpty()) {
      return Optional.of(entry.with(lost, entry.reason()));
    }
    // A whole row can equal the one that it replaces by chance, although each has its own
    // increments.
    return Optional.of(entry.with(lost, Reason.EQUAL))
        .filter(_ -> !changed.isEmpty() && draft.overwrites(lost));
  }

  private Optional<Conflict> replaced(Conflict entry, RowImage key) {
    Change earlier = draft.fit().formerly(key).orElse(null);
    if (earlier == null || entry.reason() == Reason.EQUAL) {
      return Optional.of(entry);
    }
    if (Change.same(earlier.row(), earlier.former())) {
      // A whole row can equal the ordered one by chance, although each has its own increments.
      return Optional.of(entry.with(entry.losing(), Reason.EQUAL))
          .filter(it -> !earlier.isDerived() && !earlier.wanted().tombstone());
    }
    return Optional.of(entry);
  }
}
