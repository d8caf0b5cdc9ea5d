package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriterEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What an image makes of the ordered row under its key (docs/internals/merging.md#ordering). A pure
 * function of the image, the {@link RowState} and the table's constraints, for whole rows and
 * patches alike. Constraints that span rows are decided afterwards.
 */
public record Resolver(int origin, long position, Predicate<MergeRule> keeps) {
  /** What becomes of an image. */
  enum Effect {
    /** It is the ordered row. */
    AS_SENT,
    /** A patch was applied to the ordered row. */
    MERGED,
    /** Its row was deleted or replaced: the ordered row stays. */
    DROPPED
  }

  /**
   * @param result the ordered row from now on
   * @param losses the conflict entries, at the image's position
   */
  record Resolution(
      Effect effect, RowImage sent, RowState key, RowImage result, List<Conflict> losses) {
    Resolution withoutLosses() {
      return new Resolution(effect, sent, key, result, List.of());
    }
  }

  /**
   * The CHECK constraints of a table with counters or expressions; a CHECK's other columns form one
   * group.
   */
  record Checks(ColumnGroups groups, Predicate<RowImage> violatedBy) {}

  /** Whether it is applied to the ordered row, instead of replacing it. */
  public static boolean isMerged(RowImage sent, RowState.Race race) {
    return race.concurrent() && sent.edit().isPatch() && race.replacer() == null;
  }

  /**
   * @param checks null if a merged row needs no check
   */
  Resolution resolve(RowImage sent, RowState key, @Nullable Checks checks) {
    RowImage ordered = key.ordered();
    WriterEntry replacer = key.race().replacer();
    if (replacer != null) {
      return new Resolution(Effect.DROPPED, sent, key, ordered, dropped(sent, replacer));
    }
    if (!isMerged(sent, key.race())) {
      return new Resolution(Effect.AS_SENT, sent, key, sent, replaced(sent, key));
    }

    List<Conflict> losses = new ArrayList<>();
    RowImage effective = effective(sent, ordered, key.race().writer(), checks, losses);
    RowImage result =
        effective == null
            ? ordered
            : RowPatches.apply(ordered, effective).edited(Edit.of(sent.edit().kind()), false);
    return new Resolution(Effect.MERGED, sent, key, result, losses);
  }

  /** A delete or an insert wins over the updates and deletes that had not seen it. */
  private List<Conflict> dropped(RowImage sent, WriterEntry replacer) {
    if ((sent.tombstone() && replacer.sort() == WriterEntry.Sort.DELETED)
        || (sent.edit().isPatch() && sent.edit().former().isEmpty())) {
      return List.of();
    }
    RowImage lost = sent.edited(sent.edit().isWhole() ? Edit.WHOLE : sent.edit(), false);
    return List.of(new Conflict(lost, origin, replacer.origin(), position, Reason.DELETED));
  }

  /** Of whole rows, the last one wins. One that is only resent, and is equal, takes nothing. */
  List<Conflict> replaced(RowImage sent, RowState key) {
    RowImage loser = key.ordered();
    if (!key.race().overwrites()
        || loser.tombstone()
        || (sent.resent() && sent.sameContent(loser))) {
      return List.of();
    }
    Reason reason = sent.inserted() ? Reason.INSERTED_TWICE : Reason.OVERWRITTEN;
    if (sent.tombstone() || sent.sameContent(loser)) {
      reason = sent.tombstone() ? Reason.DELETED : Reason.EQUAL;
    }
    return List.of(new Conflict(loser.plain(), key.race().writer(), origin, position, reason));
  }

  /** The part of a concurrent patch that takes effect; null if the ordered row stays. */
  private @Nullable RowImage effective(
      RowImage patch,
      RowImage ordered,
      int writer,
      @Nullable Checks checks,
      List<Conflict> losses) {
    if (patch.tombstone()) {
      return null; // its row was inserted and deleted again
    }

    if (ordered.tombstone()) {
      boolean restores = patch.edit().claims();
      if (!restores && !patch.edit().former().isEmpty()) {
        Reason reason = patch.edit().kind() == Edit.Kind.PATCH ? Reason.DELETED : Reason.DISPLACED;
        losses.add(new Conflict(patch.edited(patch.edit(), false), origin, 0, position, reason));
      }
      return restores ? patch : null;
    }
    List<Integer> undone = checks == null ? List.of() : violating(patch, ordered, checks);
    if (!undone.isEmpty()) {
      losses.add(
          new Conflict(
              RowPatches.part(patch, undone::contains), origin, writer, position, Reason.UNDONE));
    }
    RowImage valid = undone.isEmpty() ? patch : RowPatches.part(patch, it -> !undone.contains(it));
    overwritten(valid, ordered, writer).ifPresent(losses::add);
    return valid;
  }

  /** The group or counter that would violate a CHECK; all changed columns if there are several. */
  private static List<Integer> violating(RowImage patch, RowImage ordered, Checks checks) {
    List<Integer> changed = patch.edit().former().stream().map(Edit.Former::column).toList();
    Predicate<List<Integer>> validWithout =
        columns ->
            !checks
                .violatedBy()
                .test(
                    RowPatches.apply(ordered, RowPatches.part(patch, it -> !columns.contains(it))));
    return validWithout.test(List.of()) || !validWithout.test(changed)
        ? List.of()
        : checks.groups().around(changed).stream().filter(validWithout).findFirst().orElse(changed);
  }

  /** The entry's image names the columns that lost, as a patch names those that it changes. */
  private Optional<Conflict> overwritten(RowImage patch, RowImage ordered, int writer) {
    List<Integer> columns = RowPatches.overwritten(ordered, patch);
    if (columns.isEmpty() || !keeps.test(MergeRule.CONFLICT_BY_VALUE)) {
      return Optional.empty();
    }
    List<SqliteValue> values = RowPatches.valuesFor(ordered, patch);
    List<Edit.Former> lost =
        columns.stream()
            .filter(column -> !values.get(column).equals(patch.values().get(column)))
            .map(column -> new Edit.Former(column, SqliteValue.Null.NULL, false))
            .toList();
    return Optional.of(
        new Conflict(
            patch.plain().with(values).edited(new Edit(Edit.Kind.PATCH, lost), false),
            writer,
            origin,
            position,
            lost.isEmpty() ? Reason.EQUAL : Reason.OVERWRITTEN));
  }
}
