package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowEvent;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.Constraints;
import dev.marmot.sqlite.apply.DecisionLog;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.Reference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * What has happened to keys and references that the origin of a change set had not seen
 * (docs/internals/merging.md#the-history). Confined to that change set.
 */
public final class RowHistory {
  private final ApplyTransaction tx;
  private final DecisionLog log;
  private final Constraints constraints;
  private final WriterWindow window;
  private final ChangeSet changes;
  private final long position;

  /** All mirrors have the same events from this position on. */
  private final long start;

  /** The origin had seen all events up to this position. */
  private final long seen;

  /** The key hashes of the sent rows that are not among the deferred keys without a name. */
  private final Set<Long> current;

  /** By table, whether the origin had not seen an event. */
  private final Map<String, Boolean> changedTables = new HashMap<>();

  /** The unseen events of the parents, by the referenced values that they have given up. */
  private final Map<Reference, EventIndex> departures = new HashMap<>();

  /** The deletes of the children, by their position, file and parent. */
  private final Map<Reference, EventIndex> deletes = new HashMap<>();

  /** By table and columns, the values of {@link #isVacated}. */
  private final Map<List<Object>, Set<List<SqliteValue>>> vacated = new HashMap<>();

  RowHistory(ApplyTransaction tx, WriterWindow window, Applying applying) {
    this.tx = tx;
    this.log = tx.merging().decisions();
    this.constraints = tx.merging().constraints();
    this.window = window;
    this.changes = applying.changes();
    this.position = applying.position();
    this.start = Math.max(window.start(), tx.merging().phase().decidedSince());
    this.seen = changes.shownOfAll();
    this.current =
        changes.deferred().hasOthersSince()
            ? tx.merging()
                .scratch()
                .set(
                    changes.rows().stream()
                        .filter(it -> changes.shown(it) == changes.base())
                        .map(RowImage::keyHash))
            : Set.of();
  }

  private long shown(RowImage row) {
    return current.contains(row.keyHash()) ? changes.base() : changes.shownOrOthers(row.keyHash());
  }

  private boolean isUnseen(RowEvent event) {
    return event.position() >= start
        && event.position() > Math.min(shown(event.before()), shown(event.after()))
        && event.kind().isOfOrigin() == (event.file() == changes.file());
  }

  private boolean hasUnseen(String table) {
    return changedTables.computeIfAbsent(table, _ -> log.anyOfTable(table, seen, this::isUnseen));
  }

  private RowEvent fitted(RowEvent event) {
    return new RowEvent(
        event.id(),
        event.position(),
        event.file(),
        event.kind(),
        tx.row(event.before()).image(),
        tx.row(event.after()).image());
  }

  /** Whether the origin's file had not taken all writes of a key that the history has forgotten. */
  boolean isIncomplete(RowImage row) {
    return shown(row) + 1 < start;
  }

  /** How the row that the origin has under a key has left it. */
  Optional<RowEvent> departure(RowImage key) {
    RowEvent found = null;
    for (RowEvent event : log.leaving(key.keyHash(), seen)) {
      if (isMark(event)) {
        found = event.file() == changes.file() ? null : found;
      } else if ((leaves(event) || event.kind() == RowEvent.Kind.FOLLOWED) // perhaps to its own key
          && isUnseen(event)
          && (event.kind().isOfOrigin() ? event.position() > shown(key) : found == null)) {
        found = event;
      }
    }
    return Optional.ofNullable(found).map(this::fitted);
  }

  /** It says that its origin no longer has the row under the key that earlier events mean. */
  private static boolean isMark(RowEvent event) {
    return event.before().tombstone() && event.after().tombstone();
  }

  private static boolean leaves(RowEvent event) {
    return !event.before().tombstone()
        && (event.after().tombstone() || Change.moves(event.before(), event.after()));
  }

  /** How the row that the origin means by a reference has given up those values. */
  Optional<RowEvent> departure(Reference reference, List<SqliteValue> values) {
    Optional<RowImage> key = reference.parentKey(values);
    return key.isPresent()
        ? departure(key.get())
        : departures
            .computeIfAbsent(reference, this::indexDepartures)
            .of(values)
            .map(this::fitted)
            .filter(it -> reference.parent(values).filter(row -> isGivenSince(row, it)).isEmpty())
            .findFirst();
  }

  private EventIndex indexDepartures(Reference reference) {
    return new EventIndex(
        log,
        reference.parentTable(),
        seen,
        event ->
            Optional.of(event)
                .filter(this::isUnseen)
                .map(this::fitted)
                .flatMap(
                    it ->
                        reference
                            .to(it.before())
                            .filter(values -> !reference.names(values, it.after()))));
  }

  private boolean isGivenSince(RowImage parent, RowEvent event) {
    WriterEntry writer = window.lastWriter(parent.keyHash());
    return writer != null
        && writer.file() == changes.file()
        && writer.position() > event.position();
  }

  /** Whether a parent that is missing may have been there for the origin. */
  boolean mayHaveHad(Reference reference, List<SqliteValue> values) {
    return reference
        .parentKey(values)
        .map(this::isIncomplete)
        .orElseGet(() -> seen + 1 < start || hasUnseen(reference.parentTable()));
  }

  /** The key that the row of an event has now; empty if it is gone. */
  Optional<RowImage> successor(RowEvent event) {
    return Optional.of(last(event).after())
        .filter(it -> !it.tombstone())
        .map(it -> tx.row(it.keyOnly()).image());
  }

  /** Whether a constraint has removed the row of an event, and no application. */
  boolean isRemoved(RowEvent event) {
    RowEvent last = last(event);
    return last.after().tombstone() && last.file() == 0;
  }

  /**
   * Whether the change set deletes a row with these UNIQUE values, which another node has deleted
   * too. A claim that its origin has lost does not count.
   */
  boolean isVacated(RowImage row, List<Integer> columns) {
    return vacated
        .computeIfAbsent(
            List.of(row.table(), columns),
            _ ->
                tx.merging()
                    .scratch()
                    .set(
                        changes.rows().stream()
                            .filter(
                                it ->
                                    it.table().equals(row.table()) && it.edit().equals(Edit.DELETE))
                            .flatMap(it -> departure(it).stream())
                            .filter(
                                it -> it.kind() == RowEvent.Kind.CHANGED && it.after().tombstone())
                            .map(it -> columns.stream().map(it.before().values()::get).toList())))
        .contains(columns.stream().map(row.values()::get).toList());
  }

  /** Whether the origin's row was deleted, and is back under the same key. */
  boolean hasReturned(RowImage key) {
    return departure(key)
        .filter(it -> it.kind() == RowEvent.Kind.CHANGED && it.after().tombstone())
        .flatMap(this::successor)
        .filter(it -> it.keyHash() == key.keyHash())
        .isPresent();
  }

  /**
   * The whole row that an event has deleted, with the updates that came too late, if that is kept
   * and lacks no value for its table's present columns.
   */
  Optional<RowImage> remains(RowEvent event) {
    return log.remains(event)
        .map(
            row ->
                log.leaving(laterRemains(event).keyHash(), event.position() - 1).reversed().stream()
                    .findFirst()
                    .flatMap(log::remains)
                    .orElse(row))
        .filter(it -> tx.merging().missingValues().gaps(it).isEmpty())
        .map(it -> tx.row(it).image());
  }

  /** A child may yet bring back the row of an update that has lost to a delete. */
  void addToRemains(RowImage update) {
    if (update.edit().claims() || !mayReturn(constraints, update)) {
      return;
    }
    RowEvent delete =
        departure(update).filter(it -> !it.kind().isOfOrigin()).map(this::last).orElse(null);
    RowImage row = delete == null ? null : remains(delete).orElse(null);
    if (delete != null
        && row != null
        && row.keyHash() == update.keyHash()
        && RowPatches.overwritten(row, update).isEmpty()) {
      RowImage now = RowPatches.apply(row, update);
      if (!matters(row, now) && !tx.merging().violatesCheck(tx.row(now))) {
        RowImage key = laterRemains(delete);
        log.addDelete(event(0, RowEvent.Kind.CHANGED, key, key), now);
      }
    }
  }

  /**
   * The key hashes of a parent's children that a file has deleted at a position. The origin had not
   * seen that, or has done it in an earlier part of its transaction.
   */
  Stream<Long> deletedChildren(Reference reference, List<SqliteValue> values, long at, long file) {
    return deletes
        .computeIfAbsent(reference, this::indexDeletes)
        .of(List.of(at, file, Vacancies.key(reference, values)))
        .map(it -> fitted(it).before().keyHash());
  }

  private EventIndex indexDeletes(Reference reference) {
    return new EventIndex(
        log,
        reference.childTable(),
        seen,
        event ->
            Optional.of(event)
                .filter(
                    it ->
                        it.kind() == RowEvent.Kind.CHANGED && leaves(it) && it.after().tombstone())
                .flatMap(it -> reference.of(fitted(it).before()))
                .map(
                    values ->
                        List.of(event.position(), event.file(), Vacancies.key(reference, values))));
  }

  RowEvent last(RowEvent event) {
    return last(event, hash -> log.leaving(hash, event.position() - 1));
  }

  /** The event by which the same row has got its present key, or has been deleted. */
  private static RowEvent last(RowEvent event, LongFunction<List<RowEvent>> ofKey) {
    RowEvent last = event;
    while (true) {
      long id = last.id();
      long hash = last.after().tombstone() ? grave(last).keyHash() : last.after().keyHash();
      Optional<RowEvent> next =
          ofKey.apply(hash).stream()
              .filter(it -> it.id() > id && !it.kind().isOfOrigin() && !isMark(it))
              .filter(it -> it.before().keyHash() == hash)
              .findFirst();
      if (next.isEmpty()) {
        return last;
      }
      last = next.get();
    }
  }

  /** The key that the mirror has given the row which a file at a position has under this one. */
  public static Optional<RowImage> newKey(
      RowImage key, long position, long file, LongFunction<List<RowEvent>> ofKey) {
    List<RowEvent> departures =
        ofKey.apply(key.keyHash()).stream()
            .filter(it -> it.position() > position)
            .filter(it -> it.before().keyHash() == key.keyHash() && leaves(it))
            .toList();
    return departures.stream()
        .filter(it -> it.kind() == RowEvent.Kind.CORRECTED && it.file() == file)
        .reduce((older, newer) -> newer)
        .or(
            () ->
                departures.stream()
                    .filter(it -> !it.kind().isOfOrigin())
                    .findFirst()
                    .filter(it -> it.file() != file))
        .map(it -> last(it, ofKey).after())
        .filter(it -> !it.tombstone() && it.keyHash() != key.keyHash())
        .map(RowImage::keyOnly);
  }

  /** Stands for the key of a deleted row, which a concurrent change of its key can bring back. */
  private static RowImage grave(RowEvent delete) {
    return delete
        .after()
        .under(delete.after().key(), ~delete.after().keyHash() + delete.position());
  }

  /** Under this key stand the later versions of a deleted row. No event is ever changed. */
  private static RowImage laterRemains(RowEvent delete) {
    RowImage grave = grave(delete);
    return grave.under(grave.key(), Long.reverse(grave.keyHash()));
  }

  /** Stands for the key of a row that a plain write has overwritten. */
  private static RowImage overwritten(RowImage key) {
    return key.keyOnly().under(key.key(), Long.reverse(~key.keyHash()));
  }

  /** Whether such a row is back under another key, and the origin had not seen that. */
  boolean isBackElsewhere(RowImage key) {
    return log.leaving(overwritten(key).keyHash(), shown(key)).stream()
        .anyMatch(it -> it.file() != changes.file() && successor(it).isPresent());
  }

  /** Stands between two keys of a row, so that rows can exchange their keys. */
  private static RowImage transit(RowImage former) {
    return former.under(former.key(), ~former.keyHash());
  }

  /** The events by which a stored row has got its key and references, the newest first. */
  List<RowEvent> steps(RowImage row) {
    return steps(row, this::isUnseen);
  }

  private List<RowEvent> steps(RowImage row, Predicate<RowEvent> wanted) {
    List<RowEvent> steps = new ArrayList<>();
    long hash = row.keyHash();
    long before = Long.MAX_VALUE;
    Iterator<RowEvent> events = log.ofKey(hash, seen).reversed().iterator();
    while (events.hasNext()) {
      RowEvent event = events.next();
      boolean arrives = isUnder(event.after(), hash);
      boolean counts =
          event.kind() == RowEvent.Kind.CHANGED
              || (event.kind() == RowEvent.Kind.CORRECTED && arrives);
      if (event.id() >= before || !counts || isMark(event) || !wanted.test(event)) {
        continue;
      }
      if (!arrives) {
        break;
      }
      steps.add(fitted(event));
      before = event.id();
      if (event.before().keyHash() != hash) {
        hash = event.before().keyHash();
        events = log.ofKey(hash, seen).reversed().iterator();
      }
    }
    return steps;
  }

  /** A row has had a key from one position until before another. */
  record Stay(long keyHash, long from, long before) {
    boolean includes(long position) {
      return position >= from && position < before;
    }
  }

  /** The present key of a stored row, and then those that it has left since the origin's base. */
  List<Stay> stays(RowImage row) {
    List<Stay> stays = new ArrayList<>(1);
    Stay stay = new Stay(row.keyHash(), 0, Long.MAX_VALUE);
    for (RowEvent step : steps(row, it -> it.position() >= start && !it.kind().isOfOrigin())) {
      if (Change.moves(step.before(), step.after())) {
        stays.add(new Stay(stay.keyHash(), step.position(), stay.before()));
        stay = new Stay(step.before().keyHash(), 0, step.position());
      }
    }
    stays.add(stay);
    return stays;
  }

  private static boolean isUnder(RowImage row, long keyHash) {
    return !row.tombstone() && row.keyHash() == keyHash;
  }

  /** Whether a key has got another row that the origin had not seen. */
  boolean isInserted(RowImage row) {
    return window.insertedAt(row.keyHash(), shown(row), changes.origin(), changes.file()) >= 0;
  }

  /**
   * Whether the origin has given a stored row another key, and has not seen that this has failed.
   */
  boolean isMisplaced(RowImage row) {
    return steps(row).stream()
        .anyMatch(it -> it.kind().isOfOrigin() && Change.moves(it.before(), it.after()));
  }

  /** The origin has deleted a row that stays, because it has got this key. */
  void addLostDelete(RowImage key) {
    RowImage row = Decider.ordered(tx, tx.row(key));
    if (!row.tombstone()) {
      add(changes.file(), RowEvent.Kind.CORRECTED, row.keyOnly(), row);
    }
  }

  /**
   * Whether a stored row has stayed or returned against a delete, and the origin had not seen that.
   */
  boolean isBack(RowImage row) {
    return steps(row).stream().anyMatch(it -> it.before().tombstone());
  }

  /** Like {@link #isInserted}, but not for an old row that has got another key. */
  boolean isNew(RowImage row) {
    return isInserted(row) && !hasMoved(row);
  }

  /** Whether a stored row has got its key by a change that the origin had not seen. */
  boolean hasMoved(RowImage row) {
    return steps(row).stream().anyMatch(it -> Change.moves(it.before(), it.after()));
  }

  /** The same, or it has returned under another key than that of its delete. */
  boolean hasHadOtherKey(RowImage row) {
    return steps(row).stream().anyMatch(it -> !it.before().key().equals(it.after().key()));
  }

  /**
   * Adds what later change sets need to know. A row leaves a key before another one arrives there,
   * so that no event is taken for a later one of that row.
   *
   * @param replaced the keys under which the origin no longer has the same row
   */
  void add(Draft draft, Stream<RowImage> replaced) {
    Fit fit = draft.fit();
    List<Arrival> arrivals = tx.merging().scratch().list();
    for (Change change : fit.changes()) {
      RowImage former = change.former();
      RowImage row = change.row();
      Optional<RowEvent> delete = draft.departure(change).filter(it -> !row.tombstone());
      Optional<RowImage> overwritten = draft.overwrittenKey(change).filter(it -> !row.tombstone());
      if (delete.isPresent()) {
        arrivals.add(new Arrival(change, grave(last(delete.get()))));
      } else if (overwritten.isPresent()) {
        arrivals.add(new Arrival(change, overwritten(overwritten.get())));
      } else if (Change.moves(former, row) && fit.formerly(row).isPresent()) {
        addChange(change, former, transit(former));
        arrivals.add(new Arrival(change, transit(former)));
      } else if (row.tombstone() && !change.isDerived() && mayReturn(constraints, former)) {
        log.addDelete(event(changes.file(), RowEvent.Kind.CHANGED, former, row), former.content());
      } else if (matters(former, row) || isRevived(change, draft)) {
        addChange(change, former, row);
      }
    }
    arrivals.forEach(it -> addChange(it.change(), it.from(), it.change().row()));
    replaced
        .filter(key -> departure(key).isPresent())
        .forEach(key -> add(changes.file(), RowEvent.Kind.CHANGED, key, key));
    fit.changes().forEach(it -> addCorrection(it, draft));
  }

  /** Whether an update has brought a removed child back. The window would know of an insert. */
  private boolean isRevived(Change change, Draft draft) {
    return change.isNew()
        && !change.row().tombstone()
        && draft.asInsert(change).isEmpty()
        && !constraints.from(change.row().table()).isEmpty();
  }

  private record Arrival(Change change, RowImage from) {}

  /** Adds the events of deletes that are not contended. The rows are whole, and of one table. */
  public static void addDeletes(ApplyTransaction tx, Applying applying, List<RowImage> rows) {
    if (rows.isEmpty()) {
      return;
    }
    UnaryOperator<RowImage> outline = outliner(tx, rows.getFirst());
    boolean mayReturn = mayReturn(tx.merging().constraints(), rows.getFirst());
    tx.merging()
        .decisions()
        .addDeletes(
            applying.position(),
            applying.changes().file(),
            rows.stream().map(outline).toList(),
            mayReturn ? rows.stream().map(RowImage::content).toList() : List.of());
  }

  /** Whether a concurrent child can undo the delete of this row. */
  private static boolean mayReturn(Constraints constraints, RowImage row) {
    return !row.tombstone()
        && row.values().size() == row.shape().columns().size()
        && constraints.to(row.table()).stream().anyMatch(Reference::restricts);
  }

  private void addChange(Change change, RowImage before, RowImage after) {
    add(change.isDerived() ? 0 : changes.file(), RowEvent.Kind.CHANGED, before, after);
  }

  private void addCorrection(Change change, Draft draft) {
    RowImage row = change.row();
    RowImage wanted = change.wanted();
    Optional<RowImage> survivor = draft.survivor(change).flatMap(draft::present);
    if (survivor.isPresent()) {
      RowEvent.Kind kind =
          draft.departure(change).isPresent()
              ? RowEvent.Kind.CORRECTED
              : draft.isDuplicate(change, survivor.get())
                  ? RowEvent.Kind.JOINED
                  : RowEvent.Kind.FOLLOWED;
      add(changes.file(), kind, wanted, survivor.get());
    } else if (!change.isDerived()
        && (wanted.tombstone() != row.tombstone() || matters(wanted, row))) {
      add(changes.file(), RowEvent.Kind.CORRECTED, wanted, row);
    }
  }

  /** Whether the two differ in a key, a reference or a referenced value. */
  boolean matters(RowImage before, RowImage after) {
    if (before.tombstone() || after.tombstone()) {
      return !before.tombstone();
    }
    return Change.moves(before, after)
        || constraints.from(after.table()).stream()
            .anyMatch(it -> !it.of(before).equals(it.of(after)))
        || constraints.to(after.table()).stream()
            .anyMatch(it -> !it.to(before).equals(it.to(after)));
  }

  private void add(long file, RowEvent.Kind kind, RowImage before, RowImage after) {
    log.add(event(file, kind, before, after));
  }

  private RowEvent event(long file, RowEvent.Kind kind, RowImage before, RowImage after) {
    return new RowEvent(0, position, file, kind, outline(before), outline(after));
  }

  private RowImage outline(RowImage row) {
    return row.tombstone() ? row.keyOnly() : outliner(tx, row).apply(row);
  }

  /**
   * Clears the values that no constraint ties to a key or a reference, in rows of this one's shape.
   */
  private static UnaryOperator<RowImage> outliner(ApplyTransaction tx, RowImage example) {
    MergeTarget target = tx.merging();
    ColumnGroups groups = target.groups(tx.row(example)).orElseThrow();
    Set<Integer> tied = new HashSet<>(groups.unique());
    target
        .constraints()
        .from(example.table())
        .forEach(it -> tied.addAll(Draft.columns(example, it.places())));
    List<SqliteValue> none =
        Collections.nCopies(example.shape().columns().size(), SqliteValue.Null.NULL);
    return row ->
        row.values().size() < none.size()
            ? row.with(none)
            : groups.revert(row.with(none), row, tied);
  }
}
