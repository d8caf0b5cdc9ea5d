package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowEvent;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.Reference;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * What the mirror is about to make of one change set: its changes, what has followed from them, and
 * the conflict entry of each loss. Confined to that change set.
 */
public final class Draft {
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final Applying applying;
  private final WriterWindow window;
  private final Fit fit;
  private final Map<Change, Map<Reason, Conflict>> entries = new LinkedHashMap<>();
  private final Map<Change, List<Consequence>> consequences = new HashMap<>();
  private final Map<Change, RowImage> survivors = new HashMap<>();
  private final Map<Change, Conflict> notUndone = new LinkedHashMap<>();

  private final Map<Change, RowEvent> departures = new HashMap<>();

  private final Map<Change, Edit> inserts = new HashMap<>();
  private final Map<Long, RowImage> dropped = new HashMap<>();
  private final Set<Change> returned = new HashSet<>();

  /** The key hashes of the dropped updates that a returned row has taken in after all. */
  private final Set<Long> rescued = new HashSet<>();

  /**
   * A step that is taken back if its cause is.
   *
   * @param endsWith whether the cause is gone, given the causing change's row
   */
  private record Consequence(
      Change change, RowImage before, RowImage after, Predicate<RowImage> endsWith) {}

  Draft(ApplyTransaction tx, WriterWindow window, Applying applying) {
    this.tx = tx;
    this.target = tx.merging();
    this.applying = applying;
    this.window = window;
    this.fit = new Fit(tx, applying.changes().origin());
  }

  Applying applying() {
    return applying;
  }

  Fit fit() {
    return fit;
  }

  /** The change of a stored row, which is made if the change set has none. */
  Change of(RowImage stored) {
    return fit.under(stored)
        .orElseGet(() -> fit.add(new Change(stored, stored, Change.Source.CONSTRAINT)));
  }

  void set(Change change, RowImage row) {
    fit.set(change, row);
    List<Consequence> steps = consequences.getOrDefault(change, List.of());
    for (Consequence step : List.copyOf(steps)) {
      if (step.endsWith().test(row) && steps.remove(step)) {
        takeBack(step);
      }
    }
  }

  private void takeBack(Consequence step) {
    Change change = step.change();
    if (change.row().equals(step.after())) {
      notUndone.remove(change);
      entries(change).remove(Reason.ORPHANED);
      set(change, step.before());
    }
  }

  /** The same as {@link #set}, but only for as long as another change needs it. */
  void setFor(Change cause, Predicate<RowImage> endsWith, Change change, RowImage row) {
    consequences
        .computeIfAbsent(cause, it -> new ArrayList<>())
        .add(new Consequence(change, change.row(), row, endsWith));
    set(change, row);
  }

  /** The change's row with the former values in the parts that have these columns. */
  RowImage without(Change change, Collection<Integer> columns, boolean key) {
    RowImage former = change.former();
    RowImage row = revert(change.row(), change.row(), former, columns);
    row = key ? tx.under(row, former.key()) : row;
    if (!target.violatesCheck(tx.row(row)) || target.violatesCheck(tx.row(former))) {
      return row;
    }
    return Change.moves(former, row)
        ? former
        : groups(row).validPart(row, former, it -> target.violatesCheck(tx.row(it)));
  }

  /** The same for a reference, or for the values that it names. */
  RowImage without(Change change, List<Integer> places) {
    return without(change, columns(change.row(), places), isInKey(change.row(), places));
  }

  /** A row without those parts of a step between two of its versions that have these columns. */
  RowImage revert(RowImage row, RowImage after, RowImage before, Collection<Integer> columns) {
    ColumnGroups groups = groups(row);
    return groups.revert(
        row,
        before,
        groups.changes(after, before).stream()
            .filter(part -> !Collections.disjoint(part, columns))
            .flatMap(List::stream)
            .toList());
  }

  public static List<Integer> columns(RowImage row, List<Integer> places) {
    return places.stream().map(it -> it - row.key().size()).filter(it -> it >= 0).toList();
  }

  static boolean isInKey(RowImage row, List<Integer> places) {
    return places.stream().anyMatch(it -> it < row.key().size());
  }

  ColumnGroups groups(RowImage row) {
    return target.groups(tx.row(row)).orElseThrow();
  }

  /** Gives an old row a version that is nearer to its former one, and logs what it loses. */
  void undo(Change change, RowImage row, int winner) {
    if (!change.isDerived()) {
      RowImage lost = change.row();
      RowImage image = Change.moves(lost, row) ? change.wanted() : RowPatches.losing(lost, row);
      entries(change)
          .merge(
              Reason.UNDONE,
              entry(change, image, Reason.UNDONE, winner, Optional.empty()),
              Draft::united);
    }
    set(change, row);
  }

  /** One entry for the columns that two have lost; the whole row if one has lost its key. */
  static Conflict united(Conflict first, Conflict second) {
    if (first.lostColumns().isEmpty() || second.lostColumns().isEmpty()) {
      return first.lostColumns().isEmpty() ? first : second;
    }
    return first.with(RowPatches.united(second.losing(), first.losing(), true), first.reason());
  }

  /**
   * Removes a new row that another one keeps out.
   *
   * @param now the key of the row that gets its children, as the entry names it
   */
  void displace(Change change, int winner, Optional<RowImage> now) {
    displace(change, Reason.DISPLACED, winner, now);
  }

  void displace(Change change, Reason reason, int winner, Optional<RowImage> now) {
    log(change, change.row().edited(Edit.INSERT, false), reason, winner, now);
    now.ifPresent(key -> survivors.put(change, key.keyOnly()));
    set(change, change.wanted().keyOnly());
  }

  /** This new row is an old one under another key, but had left its former key by that event. */
  void departed(Change change, RowEvent event) {
    departures.put(change, event);
  }

  Optional<RowEvent> departure(Change change) {
    return Optional.ofNullable(departures.get(change));
  }

  /** The change is this insert of an application. */
  void inserted(Change change, RowImage sent) {
    inserts.put(change, sent.edit());
  }

  /** The change's row with the edit of that insert; empty for any other change. */
  Optional<RowImage> asInsert(Change change) {
    return Optional.ofNullable(inserts.get(change)).map(it -> change.row().edited(it, false));
  }

  /** The origin has this row, but its update has had no effect. */
  void dropped(RowImage sent) {
    dropped.put(sent.keyHash(), sent);
  }

  Optional<RowImage> droppedUnder(RowImage key) {
    return Optional.ofNullable(dropped.get(key.keyHash()));
  }

  /**
   * The change brings back a row that the origin still has, and that has left by this event.
   *
   * @param updated whether the row has the origin's dropped update
   */
  void returned(Change change, RowEvent event, boolean updated) {
    departed(change, event);
    returned.add(change);
    if (updated) {
      rescued.add(change.wanted().keyHash());
    }
  }

  boolean hasReturned(Change change) {
    return returned.contains(change);
  }

  boolean isRescued(RowImage sent) {
    return rescued.contains(sent.keyHash());
  }

  /** Whether such a row is the parent that a child with these values has at the origin. */
  boolean isDroppedParent(Reference reference, List<SqliteValue> values) {
    return reference.parentKey(values).isEmpty()
        && dropped.values().stream()
            .anyMatch(
                it -> it.table().equals(reference.parentTable()) && reference.names(values, it));
  }

  /** The key of the row that stands for a removed one. */
  Optional<RowImage> survivor(Change change) {
    return Optional.ofNullable(survivors.get(change));
  }

  /** False if a removed row differs from its survivor, and only the rule "follow" links them. */
  boolean isDuplicate(Change change, RowImage survivor) {
    return entries(change).values().stream()
        .filter(Conflict::isDisplaced)
        .allMatch(it -> it.isAbsorbed() || target.areEqual(it.losing(), survivor));
  }

  /** What the row that had a key before the change set is now. */
  Optional<RowImage> present(RowImage key) {
    return fit.formerly(key)
        .map(Change::row)
        .or(() -> tx.row(key).stored())
        .filter(it -> !it.tombstone());
  }

  /**
   * Adds a patch of a removed row to the row that stands for it; false if a CHECK refuses the sum.
   */
  boolean absorb(RowImage patch, RowImage key) {
    Optional<Change> survivor =
        fit.under(key)
            .or(() -> tx.row(key).stored().map(this::of))
            .filter(it -> !it.row().tombstone() && it.row().shape().equals(patch.shape()));
    if (survivor.isEmpty()) {
      return false;
    }
    RowImage row = survivor.get().row();
    ColumnGroups groups = groups(row);
    RowImage sum =
        groups.revert(row.with(RowPatches.apply(row, patch).values()), row, groups.unique());
    boolean valid = !target.violatesCheck(tx.row(sum));
    if (valid) {
      set(survivor.get(), sum);
    }
    return valid;
  }

  /** Replaces the change's entry with that reason. */
  void log(Change change, RowImage lost, Reason reason, int winner, Optional<RowImage> now) {
    entries(change).put(reason, entry(change, lost, reason, winner, now));
  }

  private Conflict entry(
      Change change, RowImage lost, Reason reason, int winner, Optional<RowImage> now) {
    int loser = change.isDerived() ? window.originOf(change.former()) : applying.changes().origin();
    return new Conflict(
        lost, loser, winner == loser ? 0 : winner, applying.position(), reason, now);
  }

  /** An old row cannot return to its parent, or to valid values. */
  void warn(Change change, Reason reason) {
    notUndone.put(change, entry(change, change.former(), reason, 0, Optional.empty()));
  }

  List<Conflict> notUndone() {
    return List.copyOf(notUndone.values());
  }

  Map<Reason, Conflict> entries(Change change) {
    return entries.computeIfAbsent(change, it -> new EnumMap<>(Reason.class));
  }

  List<Conflict> entries() {
    return entries.values().stream().flatMap(it -> it.values().stream()).toList();
  }
}
