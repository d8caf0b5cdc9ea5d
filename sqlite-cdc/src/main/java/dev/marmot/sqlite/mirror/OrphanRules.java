package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.RowEvent;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.Constraints.OnDelete;
import dev.marmot.sqlite.apply.Constraints.Remedy;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.Reference;
import dev.marmot.sqlite.mirror.Vacancies.Vacancy;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * In the mirror, decides about the children whose parents a concurrent write has taken
 * (docs/internals/merging.md#foreign-keys). An orphan that an application has made by itself stays.
 * Confined to one change set.
 */
final class OrphanRules {
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final WriterWindow window;
  private final int origin;
  private final Draft draft;
  private final RowHistory history;
  private final Vacancies vacancies;
  private final UsedParents usedParents;

  /** No row is given the same version twice, so the rounds end. */
  private final Set<List<Object>> tried;

  /** The changes in which a remedy for one reference has changed another one. */
  private final List<Change> strays;

  private int checkedStrays;

  /** A stored row and one of its references. */
  private record Child(RowImage row, Reference reference, List<SqliteValue> values) {
    boolean isIn(RowImage version) {
      return reference.of(version).filter(values::equals).isPresent();
    }

    boolean hasParent(Optional<RowImage> parent) {
      return parent.filter(it -> reference.names(values, it)).isPresent();
    }
  }

  /**
   * What has become of a parent.
   *
   * @param vacancy present if that is the work of this change set
   * @param successor the row itself, or the one that stands for it
   * @param follows whether children follow it whatever they declare, since no application moved it
   */
  private record Fate(
      Optional<Vacancy> vacancy, Optional<RowImage> successor, boolean follows, int winner) {
    static final Fate UNKNOWN = new Fate(Optional.empty(), Optional.empty(), false, 0);
  }

  OrphanRules(
      ApplyTransaction tx, WriterWindow window, int origin, Draft draft, RowHistory history) {
    this.tx = tx;
    this.target = tx.merging();
    this.window = window;
    this.origin = origin;
    this.draft = draft;
    this.history = history;
    this.vacancies = new Vacancies(tx);
    this.tried = tx.merging().scratch().set();
    this.strays = tx.merging().scratch().list();
    this.usedParents = new UsedParents(tx, window, draft, history, vacancies);
  }

  /** Gives other rows to some changes; those are checked again once they are written. */
  void check(Collection<Change> written) {
    if (!target.keeps(MergeRule.ORPHANS_ARE_RESOLVED)) {
      return;
    }
    for (RowImage row : vacancies.suspects(written)) {
      for (Reference reference : target.constraints().from(row.table())) {
        Optional<List<SqliteValue>> values = reference.of(row);
        if (values.isPresent() && draft.fit().under(row).map(draft.fit()::isSettled).orElse(true)) {
          Child child = new Child(row, reference, values.get());
          fate(child).ifPresent(fate -> resolve(child, fate));
        }
      }
    }
    // A stray's parent may be about to follow, too.
    while (draft.fit().isSettled() && checkedStrays < strays.size()) {
      Change stray = strays.get(checkedStrays++);
      target.constraints().from(stray.row().table()).stream()
          .flatMap(
              it -> it.of(stray.row()).map(values -> new Child(stray.row(), it, values)).stream())
          .filter(it -> !it.isIn(stray.former()) && !it.isIn(stray.wanted()) && !isTaken(it))
          .findFirst()
          .ifPresent(it -> resolve(it, Fate.UNKNOWN));
    }
  }

  /** Whether each reference of an earlier version of a row still names the same parent. */
  boolean hasIntactParents(RowImage row) {
    return target.constraints().from(row.table()).stream()
        .allMatch(it -> it.of(row).map(values -> usedParents.isIntact(it, values)).orElse(true));
  }

  /**
   * An earlier version of a row, whose references have followed their parents or else are the
   * row's.
   */
  RowImage withPresentParents(RowImage version, RowImage row) {
    RowImage next = version;
    for (Reference reference : target.constraints().from(row.table())) {
      Optional<List<SqliteValue>> values = reference.of(next);
      Optional<RowEvent> gone =
          values
              .filter(_ -> !values.equals(reference.of(row)))
              .flatMap(it -> history.departure(reference, it));
      if (gone.isPresent()) {
        Child child = new Child(next, reference, values.orElseThrow());
        next =
            history
                .successor(gone.get())
                .flatMap(draft::present)
                .flatMap(reference::to)
                .map(it -> withReference(child, it))
                .filter(it -> !Change.moves(it, row))
                .orElse(
                    draft.groups(row).revert(next, row, Draft.columns(row, reference.places())));
      }
    }
    return next;
  }

  /** The parents that a row has followed, with the referenced values that they had before. */
  Stream<RowImage> formerParents(RowImage row) {
    return target.constraints().from(row.table()).stream().flatMap(it -> formerParents(row, it));
  }

  private Stream<RowImage> formerParents(RowImage row, Reference reference) {
    RowImage parent =
        reference
            .of(row)
            .flatMap(reference::parent)
            .flatMap(it -> tx.row(it).stored())
            .orElse(null);
    if (parent == null) {
      return Stream.empty();
    }
    return history.steps(row).stream()
        .flatMap(step -> reference.of(step.before()).stream())
        .flatMap(values -> history.departure(reference, values).stream())
        .filter(event -> event.keepsKey() && event.after().keyHash() == parent.keyHash())
        .map(event -> before(event, parent, reference.parentPlaces()));
  }

  /** Empty if the child has its parent, or its application wanted it to have none. */
  private Optional<Fate> fate(Child child) {
    Optional<Change> own = draft.fit().under(child.row());
    List<Vacancy> left = vacancies.of(child.reference(), child.values());
    boolean attached =
        own.filter(it -> !it.isDerived() && child.isIn(it.wanted()) && !child.isIn(it.former()))
            .isPresent();
    if (left.isEmpty() && !attached) {
      return Optional.empty();
    }
    Optional<RowImage> parent = child.reference().parent(child.values());
    Optional<Change> holder = parent.flatMap(draft.fit()::under);
    for (Vacancy vacancy : left) {
      if (!holder.equals(Optional.of(vacancy.parent()))
          && (attached
              ? wasPromised(child, vacancy)
              : isLeftBehind(child, vacancy, left, parent.isPresent()))) {
        // The row that stands for the parent may have its very key.
        return Optional.of(fate(child, vacancy)).filter(it -> !child.hasParent(it.successor()));
      }
    }
    boolean supplied =
        holder
                .filter(
                    it -> !it.isDerived() && !child.reference().names(child.values(), it.former()))
                .isPresent()
            || child.hasParent(parent.flatMap(draft::joining));
    if (!attached || supplied) {
      return Optional.empty();
    }
    // A row that has these values only because its own change of them has lost is another parent.
    return earlierFate(child, parent.isPresent())
        .or(
            () ->
                holder
                    .filter(it -> !child.reference().names(child.values(), it.wanted()))
                    .filter(_ -> draft.isDroppedParent(child.reference(), child.values()))
                    .map(_ -> Fate.UNKNOWN));
  }

  /** Whether the change set has given the child to a version that has lost. */
  private static boolean wasPromised(Child child, Vacancy vacancy) {
    Change parent = vacancy.parent();
    return !parent.isDerived() && child.reference().names(child.values(), parent.wanted());
  }

  /** Whether the origin has left the child without its parent only because it did not know. */
  private boolean isLeftBehind(Child child, Vacancy vacancy, List<Vacancy> left, boolean taken) {
    Optional<Change> own = draft.fit().under(child.row());
    if (own.filter(it -> !child.isIn(it.former())).isPresent()) {
      return !taken; // these rules have chosen the reference
    }
    RowImage ordered = own.map(Change::former).orElse(child.row());
    Predicate<Vacancy> wanted = it -> child.reference().names(child.values(), it.parent().wanted());
    return vacancy.isFormer()
        && (wanted.test(vacancy)
            || (!taken && left.stream().anyMatch(wanted))
            || own.filter(it -> !child.isIn(it.wanted())).isPresent()
            || history.isIncomplete(ordered)
            || history.isInserted(ordered)
            || history.steps(ordered).stream().anyMatch(it -> !child.isIn(it.before()))
            || (!taken && hasOtherParentAtOrigin(child, vacancy)));
  }

  /** Whether the referenced value belongs to another row in the origin's file. */
  private boolean hasOtherParentAtOrigin(Child child, Vacancy vacancy) {
    return draft.isDroppedParent(child.reference(), child.values())
        || history.steps(vacancy.version()).stream()
            .anyMatch(it -> !child.reference().names(child.values(), it.before()));
  }

  private Fate fate(Child child, Vacancy vacancy) {
    Change parent = vacancy.parent();
    return new Fate(
        Optional.of(vacancy),
        Optional.of(parent.row())
            .filter(it -> !it.tombstone())
            .or(() -> draft.survivor(parent).flatMap(draft::present)),
        !vacancy.isFormer() || child.reference().names(child.values(), parent.wanted()),
        origin);
  }

  private static boolean isTaken(Child child) {
    return child.reference().parent(child.values()).isPresent();
  }

  private Optional<Fate> earlierFate(Child child, boolean taken) {
    Reference reference = child.reference();
    Optional<RowEvent> event = history.departure(reference, child.values());
    if (event.isEmpty()) {
      return Optional.of(Fate.UNKNOWN)
          .filter(it -> !taken && history.mayHaveHad(reference, child.values()));
    }
    Optional<RowImage> successor = history.successor(event.get()).flatMap(draft::present);
    boolean corrected = event.get().kind().isOfOrigin();
    if (child.hasParent(successor)) {
      return Optional.empty();
    }
    return Optional.of(
        new Fate(
            Optional.empty(),
            successor,
            corrected || event.get().file() == 0,
            window.originOf(event.get().before())));
  }

  private void resolve(Child child, Fate fate) {
    int user =
        draft.fit().under(child.row()).filter(it -> !it.isDerived()).isPresent()
            ? origin
            : window.originOf(child.row());
    if (usedParents.bringBack(child.row(), child.reference(), child.values(), user)) {
      return;
    }
    Change change = draft.of(child.row());
    if (change.wanted().tombstone()
        && target.keepsUpdatedRows(child.row().table())
        && give(change, Optional.of(change.wanted()), child, fate)) {
      draft.entries(change).remove(Reason.DELETED); // an update keeps no row whose parent goes
      return;
    }
    keepEntryOfGroup(change, child);
    OnDelete action = child.reference().onDelete();
    boolean isNew =
        change.isNew()
            || !target.keeps(MergeRule.MOVES_ARE_UNDONE)
            || (change.isDerived() && history.isNew(change.former()));
    if (action.remedy() == Remedy.REPORT) {
      draft.log(change, child.row().plain(), Reason.ORPHANED, fate.winner(), Optional.empty());
      return;
    }
    Optional<RowImage> follow =
        fate.successor().flatMap(child.reference()::to).map(it -> withReference(child, it));
    if ((fate.follows() || child.reference().cascadesUpdates())
        && give(change, follow, child, fate)) {
      return;
    }
    Optional<RowImage> cleared =
        Optional.of(action.replacement())
            .filter(it -> !it.isEmpty())
            .map(it -> withReference(child, it));
    boolean toNull = action.replacement().contains(SqliteValue.Null.NULL);
    boolean deleted = fate.successor().isEmpty();
    boolean clears =
        isNew
            ? action.remedy() != Remedy.DELETE && (toNull || deleted)
            : action.remedy() == Remedy.REPLACE && deleted;
    if ((clears && orphan(change, cleared, child, fate))
        || (isNew
            ? orphan(change, Optional.of(change.wanted().keyOnly()), child, fate)
            : moveBack(change, child, fate))) {
      return;
    }
    if (!(toNull && orphan(change, cleared, child, fate)) && !give(change, follow, child, fate)) {
      keepParent(change, child, fate);
    }
    if (!isNew) {
      draft.warn(change, Reason.ORPHANED);
    }
  }

  /**
   * An undone move takes the other columns of its group along. Their entry must outlast the next
   * remedy, which logs the row as it is now.
   */
  private void keepEntryOfGroup(Change change, Child child) {
    Conflict move = draft.entries(change).get(Reason.ORPHANED);
    if (move != null
        && !change.isDerived()
        && move.lostColumns().size() > child.reference().places().size()) {
      draft
          .entries(change)
          .merge(Reason.UNDONE, move.with(move.losing(), Reason.UNDONE), Draft::united);
    }
  }

  /** False if the row was tried before, or violates a CHECK. */
  private boolean give(Change change, Optional<RowImage> next, Child child, Fate fate) {
    RowImage row = next.orElse(null);
    if (row == null
        || !tried.add(List.of(change, row))
        || (!row.tombstone() && target.violatesCheck(tx.row(row)))) {
      return false;
    }
    if (target.constraints().from(row.table()).stream()
        .anyMatch(it -> !it.equals(child.reference()) && !it.of(row).equals(it.of(child.row())))) {
      strays.add(change);
    }
    Optional<Vacancy> vacancy = fate.vacancy().filter(Vacancy::isFormer);
    if (vacancy.isPresent()) {
      draft.setFor(vacancy.get().parent(), child.reference(), child.values(), change, row);
    } else {
      draft.set(change, row);
    }
    return true;
  }

  /** The same with an entry of the whole row. */
  private boolean orphan(Change change, Optional<RowImage> next, Child child, Fate fate) {
    boolean given = give(change, next, child, fate);
    if (given) {
      draft.log(change, child.row().plain(), Reason.ORPHANED, fate.winner(), Optional.empty());
    }
    return given;
  }

  /** Undoes the write that has given an old row this reference. */
  private boolean moveBack(Change change, Child child, Fate fate) {
    List<Integer> places = child.reference().places();
    RowImage row = child.row();
    if (!change.isDerived() && !child.isIn(change.former())) {
      draft.set(change, draft.without(change, places));
    } else if (history.steps(change.former()).stream()
        .filter(step -> !step.before().tombstone() && !child.isIn(step.before()))
        .map(step -> before(step, row, places))
        .filter(
            it ->
                child
                    .reference()
                    .of(it)
                    .map(values -> usedParents.isIntact(child.reference(), values))
                    .orElse(true))
        .noneMatch(it -> give(change, Optional.of(it), child, fate))) {
      return false;
    }
    boolean rekeyed = Change.moves(row, change.row());
    draft.log(
        change,
        rekeyed ? row.plain() : RowPatches.losing(row, change.row()),
        Reason.ORPHANED,
        fate.winner(),
        Optional.of(change.row().keyOnly()).filter(it -> rekeyed));
    return true;
  }

  private RowImage before(RowEvent step, RowImage row, List<Integer> places) {
    RowImage back = draft.revert(row, step.after(), step.before(), Draft.columns(row, places));
    return Draft.isInKey(row, places) ? tx.under(back, step.before().key()) : back;
  }

  /** The last resort, which is always open: the write of the parent, or of the child, is undone. */
  private void keepParent(Change change, Child child, Fate fate) {
    draft.entries(change).remove(Reason.ORPHANED);
    Change parent = fate.vacancy().filter(Vacancy::isFormer).map(Vacancy::parent).orElse(null);
    int winner = window.originOf(child.row());
    if (parent == null) {
      draft.log(change, child.row().plain(), Reason.ORPHANED, fate.winner(), Optional.empty());
      if (!Change.same(change.row(), change.former())) {
        draft.set(change, change.former());
      }
    } else if (!parent.row().tombstone()) {
      draft.undo(parent, draft.without(parent, child.reference().parentPlaces()), winner);
    } else {
      draft.entries(parent).clear();
      if (!parent.isDerived()) {
        draft.log(parent, parent.former().keyOnly(), Reason.DELETED, winner, Optional.empty());
      }
      draft.set(parent, parent.former());
    }
  }

  private RowImage withReference(Child child, List<SqliteValue> reference) {
    RowImage row = child.row().plain();
    List<SqliteValue> all = new ArrayList<>(row.key());
    all.addAll(row.values());
    for (int i = 0; i < reference.size(); i++) {
      all.set(child.reference().places().get(i), reference.get(i));
    }
    List<SqliteValue> key = List.copyOf(all.subList(0, row.key().size()));
    RowImage changed = row.with(List.copyOf(all.subList(key.size(), all.size())));
    return key.equals(row.key()) ? changed : tx.under(changed, key);
  }
}
