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
import dev.marmot.sqlite.capture.patch.StoredTimes.Write;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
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
    DROPPED,
    /** A delete that yields to another node's update; {@link UpdatedRows} undoes it. */
    OUTDATED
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

    /** The same with another result, which lacks the values of this entry. */
    Resolution undoing(RowImage other, Conflict entry) {
      return new Resolution(
          effect, sent, key, other, Stream.concat(losses.stream(), Stream.of(entry)).toList());
    }

    /** The same where another row takes the key, and may have an entry of its own there. */
    Resolution asDelete() {
      List<Conflict> deleted =
          losses.stream().map(it -> it.with(it.losing(), Reason.DELETED)).toList();
      return new Resolution(effect, sent, key, result, deleted);
    }
  }

  /**
   * What can keep a write, or a part of it, from taking effect.
   *
   * @param violatedBy the CHECK constraints of a table with counters or expressions; a CHECK's
   *     other columns form one group
   * @param rivals by column, the concurrent writes whose values the ordered row has
   * @param outdated whether a delete, or an update of a deleted row, loses as a whole
   */
  record Checks(
      ColumnGroups groups,
      Predicate<RowImage> violatedBy,
      Map<Integer, Write> rivals,
      boolean outdated) {}

  /** Whether it is applied to the ordered row, instead of replacing it. */
  public static boolean isMerged(RowImage sent, RowState.Race race) {
    return race.concurrent() && sent.edit().isPatch() && race.replacer() == null;
  }

  /**
   * @param checks null if nothing can keep the write from taking effect
   */
  Resolution resolve(RowImage sent, RowState key, @Nullable Checks checks) {
    RowImage ordered = key.ordered();
    WriterEntry replacer = key.race().replacer();
    if (replacer != null) {
      return new Resolution(Effect.DROPPED, sent, key, ordered, dropped(sent, replacer));
    }
    if (checks != null && checks.outdated()) {
      return sent.tombstone()
          ? new Resolution(Effect.OUTDATED, sent, key, sent, List.of())
          : new Resolution(
              Effect.DROPPED,
              sent,
              key,
              ordered,
              List.of(
                  new Conflict(
                      sent.plain(), origin, key.race().writer(), position, Reason.DELETED)));
    }
    RowImage patch = sent;
    if (!isMerged(sent, key.race())) {
      if (checks == null || checks.rivals().values().stream().noneMatch(it -> it.isAfter(sent))) {
        boolean meets = key.race().overwrites() || (checks != null && !checks.rivals().isEmpty());
        return new Resolution(
            Effect.AS_SENT, sent, key, sent, meets ? overwrittenRow(sent, key) : List.of());
      }
      patch = settingAll(sent);
    }

    List<Conflict> losses = new ArrayList<>();
    RowImage effective = effective(patch, ordered, key.race().writer(), checks, losses);
    RowImage result =
        effective == null
            ? ordered
            : RowPatches.apply(ordered, effective).edited(Edit.of(sent.edit().kind()), false);
    return new Resolution(Effect.MERGED, sent, key, result, losses);
  }

  /** An update without a before-image, as a patch of all columns. */
  private static RowImage settingAll(RowImage row) {
    List<Edit.Former> all =
        IntStream.range(0, row.values().size())
            .mapToObj(column -> new Edit.Former(column, row.values().get(column), false))
            .toList();
    return row.edited(new Edit(Edit.Kind.WHOLE_ADDING, all), false);
  }

  /**
   * What becomes of an insert that would replace a newer row under its key: that row stays, and
   * gets none of the insert's updates.
   */
  Resolution outdated(Resolution insert) {
    RowImage sent = insert.sent();
    Conflict lost =
        new Conflict(
            sent.plain(),
            origin,
            insert.key().race().writer(),
            position,
            reason(sent, insert.key().ordered()));
    return new Resolution(
        Effect.DROPPED, sent, insert.key(), insert.key().ordered(), List.of(lost));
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

  /**
   * The entry of the row that a whole one replaces. One that is only resent, and is equal, takes
   * nothing.
   */
  List<Conflict> overwrittenRow(RowImage sent, RowState key) {
    RowImage loser = key.ordered();
    if (loser.tombstone() || (sent.resent() && sent.sameContent(loser))) {
      return List.of();
    }
    return List.of(
        new Conflict(loser.plain(), key.race().writer(), origin, position, reason(sent, loser)));
  }

  private static Reason reason(RowImage sent, RowImage ordered) {
    if (sent.tombstone() || sent.sameContent(ordered)) {
      return sent.tombstone() ? Reason.DELETED : Reason.EQUAL;
    }
    return sent.inserted() ? Reason.INSERTED_TWICE : Reason.OVERWRITTEN;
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
    RowImage newer = checks == null ? patch : withoutOutdated(patch, ordered, checks, losses);
    List<Integer> undone = checks == null ? List.of() : violating(newer, ordered, checks);
    if (!undone.isEmpty()) {
      losses.add(
          new Conflict(
              RowPatches.part(newer, undone::contains), origin, writer, position, Reason.UNDONE));
    }
    RowImage valid = undone.isEmpty() ? newer : RowPatches.part(newer, it -> !undone.contains(it));
    losses.addAll(overwritten(valid, ordered, writer, checks == null ? Map.of() : checks.rivals()));
    return valid;
  }

  /** A patch without the groups in which a newer write has set other values. */
  private RowImage withoutOutdated(
      RowImage patch, RowImage ordered, Checks checks, List<Conflict> losses) {
    if (checks.rivals().isEmpty()) {
      return patch;
    }
    List<Integer> differing =
        RowPatches.differing(patch, patch.with(RowPatches.valuesFor(ordered, patch)));
    List<Integer> outdated = new ArrayList<>();
    int winner = 0;
    for (List<Integer> group : checks.groups().groups()) {
      Optional<Write> newest =
          group.stream()
              .flatMap(it -> Stream.ofNullable(checks.rivals().get(it)))
              .max(Write.BY_TIME)
              .filter(it -> it.isAfter(patch));
      if (newest.isPresent() && !Collections.disjoint(group, differing)) {
        outdated.addAll(group);
        winner = newest.get().origin();
      }
    }
    if (outdated.isEmpty()) {
      return patch;
    }
    RowImage lost = naming(patch, differing.stream().filter(outdated::contains).toList());
    losses.add(new Conflict(lost, origin, winner, position, Reason.OVERWRITTEN));
    return RowPatches.part(patch, it -> !outdated.contains(it));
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

  /** An entry for each node whose values the patch replaces, or one for values that are equal. */
  private List<Conflict> overwritten(
      RowImage patch, RowImage ordered, int writer, Map<Integer, Write> rivals) {
    List<Integer> columns = RowPatches.overwritten(ordered, patch);
    if (columns.isEmpty() || !keeps.test(MergeRule.CONFLICT_BY_VALUE)) {
      return List.of();
    }
    RowImage row = patch.plain().with(RowPatches.valuesFor(ordered, patch));
    Map<Integer, List<Integer>> byLoser = new TreeMap<>();
    for (int column : columns) {
      if (!row.values().get(column).equals(patch.values().get(column))) {
        Write rival = rivals.get(column);
        byLoser
            .computeIfAbsent(rival == null ? writer : rival.origin(), _ -> new ArrayList<>())
            .add(column);
      }
    }
    if (byLoser.isEmpty()) {
      return List.of(new Conflict(naming(row, List.of()), writer, origin, position, Reason.EQUAL));
    }
    return byLoser.entrySet().stream()
        .map(
            it ->
                new Conflict(
                    naming(row, it.getValue()), it.getKey(), origin, position, Reason.OVERWRITTEN))
        .toList();
  }

  /** An entry's image names the columns that lost, as a patch names those that it changes. */
  private static RowImage naming(RowImage row, List<Integer> columns) {
    List<Edit.Former> lost =
        columns.stream()
            .map(column -> new Edit.Former(column, SqliteValue.Null.NULL, false))
            .toList();
    return row.plain().edited(new Edit(Edit.Kind.PATCH, lost), false);
  }
}
