package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.RowEvent;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.Constraints;
import dev.marmot.sqlite.apply.Reference;
import dev.marmot.sqlite.mirror.Vacancies.Vacancy;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Undoes the delete of a parent that a concurrent write uses, where the schema would have refused
 * that delete (docs/internals/merging.md#foreign-keys). Confined to one change set.
 */
final class UsedParents {
  private final ApplyTransaction tx;
  private final Constraints constraints;
  private final WriterWindow window;
  private final Applying applying;
  private final Draft draft;
  private final RowHistory history;
  private final Vacancies vacancies;

  /** By key hash, the parents that have returned. None returns twice, so the rounds end. */
  private final Map<Long, Change> returned;

  /** For each reference, the key hashes of up to two children that were deleted with a parent. */
  private final Map<Reference, Map<Family, List<Long>>> deleted = new HashMap<>();

  private record Family(long position, long file, List<Object> parent) {}

  /**
   * A row that an application has deleted.
   *
   * @param row as it would return; a patch if it takes in an update of this change set
   * @param change present if this change set has done that, and otherwise the event
   */
  private record Gone(
      RowImage row, long position, long file, Optional<Change> change, Optional<RowEvent> event) {}

  UsedParents(
      ApplyTransaction tx,
      WriterWindow window,
      Draft draft,
      RowHistory history,
      Vacancies vacancies) {
    this.tx = tx;
    this.constraints = tx.merging().constraints();
    this.window = window;
    this.applying = draft.applying();
    this.draft = draft;
    this.history = history;
    this.vacancies = vacancies;
    this.returned = tx.merging().scratch().map();
  }

  /** Brings back a child's parent, and the parents that this one needs. False if it cannot. */
  boolean bringBack(RowImage child, Reference reference, List<SqliteValue> values, int winner) {
    Map<Long, Gone> chain = new LinkedHashMap<>();
    boolean possible = collect(child, reference, values, chain);
    if (possible) {
      chain.values().forEach(gone -> undo(gone, winner));
    }
    return possible;
  }

  private boolean collect(
      RowImage child, Reference reference, List<SqliteValue> values, Map<Long, Gone> chain) {
    Gone gone = reference.restricts() ? gone(reference, values).orElse(null) : null;
    if (gone == null) {
      return false;
    }
    RowImage row = gone.row();
    Change earlier = returned.get(row.keyHash());
    if (earlier != null) {
      return !draft.fit().isSettled(earlier) && reference.names(values, earlier.row());
    }
    if (chain.put(row.keyHash(), gone) != null) {
      return true;
    }
    return fits(row)
        && !tookOtherChildren(gone, child)
        && constraints.from(row.table()).stream()
            .allMatch(
                up ->
                    up.of(row)
                        .map(above -> isIntact(up, above) || collect(row, up, above, chain))
                        .orElse(true));
  }

  private Optional<Gone> gone(Reference reference, List<SqliteValue> values) {
    if (reference.parent(values).isPresent()) {
      return Optional.empty();
    }
    List<Vacancy> left = vacancies.of(reference, values);
    Optional<Gone> found =
        left.isEmpty()
            ? history.departure(reference, values).flatMap(this::gone)
            : Optional.of(left.getFirst().parent())
                .filter(it -> left.size() == 1)
                .flatMap(this::gone);
    return found.filter(it -> reference.names(values, it.row()));
  }

  private Optional<Gone> gone(Change change) {
    return Optional.of(change)
        .filter(it -> isDelete(it) && it.row().tombstone())
        .map(
            it ->
                new Gone(
                    it.former(),
                    applying.position(),
                    applying.changes().file(),
                    Optional.of(it),
                    Optional.empty()));
  }

  private Optional<Gone> gone(RowEvent departure) {
    RowEvent last = history.last(departure);
    return history
        .remains(last)
        .filter(it -> !departure.kind().isOfOrigin())
        .map(this::withDroppedUpdate)
        .map(
            row ->
                new Gone(
                    row, last.position(), last.file(), Optional.empty(), Optional.of(departure)));
  }

  /** The child's transaction may have updated its parent, for example a count of children. */
  private RowImage withDroppedUpdate(RowImage row) {
    return draft
        .droppedUnder(row)
        .filter(it -> it.edit().isPatch() && RowPatches.overwritten(row, it).isEmpty())
        .map(patch -> RowPatches.apply(row, patch).edited(patch.edit(), false))
        .orElse(row);
  }

  private static boolean isDelete(Change change) {
    return !change.isDerived() && !change.isNew() && change.wanted().tombstone();
  }

  private boolean fits(RowImage row) {
    return tx.row(row).stored().isEmpty()
        && !tx.merging().violatesCheck(tx.row(row))
        && constraints.collisions(row).isEmpty();
  }

  /** Whether the values still name the row that they named when their child had them last. */
  boolean isIntact(Reference reference, List<SqliteValue> values) {
    return reference.parent(values).isPresent()
        && vacancies.of(reference, values).isEmpty()
        && history
            .departure(reference, values)
            .map(it -> history.successor(it).flatMap(draft::present))
            .map(now -> now.filter(it -> reference.names(values, it)).isPresent())
            .orElse(true);
  }

  /** Such a transaction is a cascade, whether SQLite or the application has carried it out. */
  private boolean tookOtherChildren(Gone gone, RowImage child) {
    return constraints.to(gone.row().table()).stream()
        .flatMap(reference -> deletedWith(gone, reference))
        .anyMatch(key -> key != child.keyHash());
  }

  private Stream<Long> deletedWith(Gone gone, Reference reference) {
    Map<Family, List<Long>> families = deleted.computeIfAbsent(reference, this::readDeleted);
    return reference.to(gone.row()).stream()
        .flatMap(
            values ->
                Stream.concat(
                    history.deletedChildren(reference, values, gone.position(), gone.file()),
                    families
                        .getOrDefault(
                            new Family(
                                gone.position(), gone.file(), Vacancies.key(reference, values)),
                            List.of())
                        .stream()));
  }

  private Map<Family, List<Long>> readDeleted(Reference reference) {
    Map<Family, List<Long>> families = tx.merging().scratch().map();

    for (Change change : draft.fit().changes()) {
      if (isDelete(change) && change.former().table().equals(reference.childTable())) {
        add(families, reference, change.former(), applying.position(), applying.changes().file());
      }
    }
    return families;
  }

  private static void add(
      Map<Family, List<Long>> families,
      Reference reference,
      RowImage child,
      long position,
      long file) {
    reference
        .of(child)
        .map(values -> new Family(position, file, Vacancies.key(reference, values)))
        .ifPresent(
            it ->
                families.merge(
                    it,
                    List.of(child.keyHash()),
                    (known, next) ->
                        Stream.concat(known.stream(), next.stream()).distinct().limit(2).toList()));
  }

  private void undo(Gone gone, int winner) {
    RowImage key = gone.row().keyOnly();
    int loser = gone.change().isPresent() ? applying.changes().origin() : window.originOf(key);
    Change change =
        gone.change()
            .orElseGet(() -> draft.fit().add(key, gone.row().content(), Change.Source.WRITE));
    gone.event().ifPresent(it -> draft.returned(change, it, gone.row().edit().isPatch()));
    draft.entries(change).clear();
    draft
        .entries(change)
        .put(Reason.DELETED, new Conflict(key, loser, winner, applying.position(), Reason.DELETED));
    draft.set(change, gone.row().content());
    returned.put(key.keyHash(), change);
  }
}
