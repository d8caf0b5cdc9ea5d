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
import dev.marmot.sqlite.file.scratch.Scratch;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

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
  private final Map<Change, List<Conflict>> entries;

  /** The steps that each change has caused are numbered from 1. */
  private final Map<Change, Integer> steps;

  private final Map<Step, Consequence> consequences;
  private final Map<Change, RowImage> survivors;
  private final Map<Change, Conflict> notUndone;
  private final Map<Change, RowEvent> departures;
  private final Map<Change, RowImage> overwrittenKeys;
  private final Map<Change, Edit> inserts;
  private final Map<Long, RowImage> dropped;

  /** The {@linkplain Vacancies#key values} by which children can reference those rows. */
  private final Set<List<Object>> droppedParents;

  /** By key hash, the inserts that mean the ordered row. */
  private final Map<Long, RowImage> joining;

  private final Set<Change> returned;
  private final Set<Change> replacements;

  /** The key hashes of the dropped updates that a returned row has taken in after all. */
  private final Set<Long> rescued;

  private record Step(Change cause, int number) {}

  /** A step that is taken back once its cause is again the parent that these values name. */
  private record Consequence(
      Change change,
      RowImage before,
      RowImage after,
      Reference reference,
      List<SqliteValue> values) {}

  Draft(ApplyTransaction tx, WriterWindow window, Applying applying) {
    this.tx = tx;
    this.target = tx.merging();
    this.applying = applying;
    this.window = window;
    this.fit = new Fit(tx, applying.changes().origin());
    Scratch scratch = tx.merging().scratch();
    this.entries = scratch.map();
    this.steps = scratch.map();
    this.consequences = scratch.map();
    this.survivors = scratch.map();
    this.notUndone = scratch.map();
    this.departures = scratch.map();
    this.overwrittenKeys = scratch.map();
    this.inserts = scratch.map();
    this.dropped = scratch.map();
    this.droppedParents = scratch.set();
    this.joining = scratch.map();
    this.returned = scratch.set();
    this.replacements = scratch.set();
    this.rescued = scratch.set();
  }

  Scratch scratch() {
    return tx.merging().scratch();
  }

  boolean overwrites(RowImage row) {
    return target.overwrites(row.table());
  }

  Applying applying() {
    return applying;
  }

  Fit fit() {
    return fit;
  }

  /** The change of a stored row, which is made if the change set has none. */
  Change of(RowImage stored) {
    return fit.under(stored).orElseGet(() -> fit.add(stored, stored, Change.Source.CONSTRAINT));
  }

  void set(Change change, RowImage row) {
    fit.set(change, row);
    for (int number = 1, last = steps.getOrDefault(change, 0); number <= last; number++) {
      Consequence step = consequences.get(new Step(change, number));
      if (step != null && step.reference().names(step.values(), row)) {
        consequences.remove(new Step(change, number));
        takeBack(step);
      }
    }
  }

  private void takeBack(Consequence step) {
    Change change = step.change();
    if (change.row().equals(step.after())) {
      notUndone.remove(change);
      entries(change).remove(Reason.ORPHANED);
      if (change.wanted().tombstone()) { // its delete loses after all
        log(
            change,
            change.former().keyOnly(),
            Reason.DELETED,
            window.originOf(change.former()),
            Optional.empty());
      }
      set(change, step.before());
    }
  }

  /**
   * The same as {@link #set} for a child, but only for as long as its parent lacks these values.
   */
  void setFor(
      Change parent, Reference reference, List<SqliteValue> values, Change change, RowImage row) {
    consequences.put(
        new Step(parent, steps.merge(parent, 1, Integer::sum)),
        new Consequence(change, change.row(), row, reference, values));
    set(change, row);
  }

  /** The change's row with the former values in the parts that have these columns. */
  RowImage without(Change change, Collection<Integer> columns, boolean key) {
    RowImage former = change.former();
    if (replacements.contains(change)) {
      return former;
    }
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

  /** The same where a plain write has put another row under that key, which leaves no event. */
  void overwritten(Change change, RowImage formerKey) {
    overwrittenKeys.put(change, formerKey.keyOnly());
  }

  Optional<RowImage> overwrittenKey(Change change) {
    return Optional.ofNullable(overwrittenKeys.get(change));
  }

  /** The change is this insert of an application. */
  void inserted(Change change, RowImage sent) {
    inserts.put(change, sent.edit());
  }

  /** An insert is an update of the row that has its key, so concurrent updates of that stay. */
  void joins(RowImage insert) {
    joining.put(insert.keyHash(), insert);
  }

  Optional<RowImage> joining(RowImage key) {
    return Optional.ofNullable(joining.get(key.keyHash()));
  }

  /** The wanted row is another one than the former, so an undo must not mix their values. */
  void replaces(Change change) {
    replacements.add(change);
  }

  /** The change's row with the edit of that insert; empty for any other change. */
  Optional<RowImage> asInsert(Change change) {
    return Optional.ofNullable(inserts.get(change)).map(it -> change.row().edited(it, false));
  }

  /** The origin has this row, but its update has had no effect. */
  void dropped(RowImage sent) {
    dropped.put(sent.keyHash(), sent);
    for (Reference reference : target.constraints().to(sent.table())) {
      reference.to(sent).ifPresent(values -> droppedParents.add(Vacancies.key(reference, values)));
    }
  }

  Collection<RowImage> dropped() {
    return dropped.values();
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
        && droppedParents.contains(Vacancies.key(reference, values));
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
    return tx.merging().scratch().list(notUndone.values().stream());
  }

  Map<Reason, Conflict> entries(Change change) {
    return new Entries(entries, change);
  }

  Stream<Conflict> entries() {
    return entries.values().stream().flatMap(List::stream);
  }
}
