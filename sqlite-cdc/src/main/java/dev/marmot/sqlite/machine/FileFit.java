package dev.marmot.sqlite.machine;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.Constraints;
import dev.marmot.sqlite.apply.Constraints.Collision;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.Reference;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.mirror.Change;
import dev.marmot.sqlite.mirror.Fit;
import dev.marmot.sqlite.mirror.Vacancies;
import dev.marmot.sqlite.mirror.Vacancies.Vacancy;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Writes ordered rows to the application's file, and defers those that its pending rows keep out.
 * The rows are marked as {@link Follower} says. Confined to one call.
 */
final class FileFit implements Fit.Rules {
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final Constraints constraints;
  private final WriterWindow window;
  private final int self;
  private final long position;
  private final Fit fit;
  private final Vacancies vacancies;
  private final Map<Long, Key> keys;
  private final Set<Change> refused;

  /** Those whose rows have got other keys. */
  private final List<Key> moved;

  private final Set<String> refusedTables = new HashSet<>();
  private final Map<String, Boolean> differing = new HashMap<>();

  /**
   * @param ordered in this file's columns
   * @param seen what the local row is based on; empty if that is not known
   * @param change empty if the row has to wait for its pending writes
   * @param rebased what the local row is based on after the change
   */
  private record Key(
      RowImage ordered, Optional<RowImage> seen, Optional<Change> change, RowImage rebased) {}

  /**
   * @param position of the rows, unless they are deferred already
   */
  FileFit(ApplyTransaction tx, WriterWindow window, int self, long position) {
    this.tx = tx;
    this.target = tx.merging();
    this.constraints = target.constraints();
    this.window = window;
    this.self = self;
    this.position = position;
    this.fit = new Fit(tx, 0);
    this.moved = tx.merging().scratch().list();
    this.vacancies = new Vacancies(tx);
    this.keys = tx.merging().scratch().map();
    this.refused = tx.merging().scratch().set();
  }

  void write(Collection<RowImage> ordered) {
    List<RowImage> last = tx.merging().scratch().list();
    for (RowImage image : ordered) {
      ReplicaRow row = tx.row(image);
      if (row.isWrittenLast()) {
        last.add(image);
      } else {
        add(row);
      }
    }
    last.forEach(image -> add(tx.row(image)));
    boolean mayDefer = target.hasPendingKeys() || target.deferrals().mayExist();
    moved.forEach(this::keepTogether);
    Set<Change> written = fit.write(this);
    while (mayDefer && !written.isEmpty()) {
      moved.forEach(this::keepTogether);
      vacancies.suspects(written).forEach(this::checkParents);
      written = fit.write(this);
    }
    keys.values().forEach(this::finish);
    tx.rowsHaveLeft();
  }

  private void add(ReplicaRow row) {
    Key key = plan(row);
    keys.put(key.ordered().keyHash(), key);
    if (!key.ordered().edit().newKey().isEmpty()) {
      moved.add(key);
    }
  }

  private Key plan(ReplicaRow row) {
    RowImage ordered = row.image().content();
    RowImage local = row.stored().orElse(ordered.keyOnly());
    boolean replaces = row.image().edit().replaces();
    Change.Source source = replaces ? Change.Source.REPLACEMENT : Change.Source.WRITE;
    if (row.pending().isEmpty()) {
      Change change = fit.add(local, ordered, source);
      if (target.mayCheckDifferently(row) && target.violatesCheck(row)) {
        refuse(change); // until the mirror has this node's new constraint
      } else if (target.isAlteredHere(row)
          && target.missingValues().isPremature(row.image(), local)) {
        refuse(change); // or its new column
      } else if (!target.usesMirror() && row.awaitsParent()) {
        refuse(change); // a primary's rows do not say which of them are new
      }
      return new Key(row.image(), Optional.of(local), Optional.of(change), ordered);
    }
    Optional<RowImage> seen = target.seen(row);
    Key waiting = new Key(row.image(), seen, Optional.empty(), ordered);
    // The mirror must hear of a changed key, or it would take the row for a new one. It also gives
    // an update to a row that has left the key, and logs a delete of such a row.
    boolean hasLeft = !row.image().edit().newKey().isEmpty();
    if (row.image().over()
        || hasLeft
        || target.hasLeft(row)
        || (local.tombstone()
            ? ordered.tombstone() || target.wasUpdatedLast(row)
            : local.values().size() < local.shape().columns().size())) {
      return waiting;
    }
    if (inserts(row, seen)) {
      // So the local row neither patches nor deletes the other one.
      return replaces
          ? new Key(row.image(), Optional.of(ordered.keyOnly()), Optional.empty(), ordered)
          : waiting;
    }
    // A version in flight may never be ordered, and then only this row could still be logged.
    // A row that an earlier replacement has put here holds no write of this node.
    if (replaces
        && ((seen.filter(local::sameContent).isEmpty() && target.isInFlight(tx.row(local)))
            || target.overwrites(ordered.table())
            || mayHaveReturned(ordered)
            || (ordered.tombstone() && target.keepsUpdatedRows(ordered.table())))) {
      return waiting;
    }
    if (replaces) {
      return new Key(row.image(), seen, Optional.of(fit.add(local, ordered, source)), ordered);
    }
    return seen.flatMap(it -> rebase(row, it, local)).orElse(waiting);
  }

  /** The mirror brings back a parent that is in use, and then takes its updates. */
  private boolean mayHaveReturned(RowImage ordered) {
    return !ordered.tombstone()
        && window.originOf(ordered) == 0
        && constraints.to(ordered.table()).stream().anyMatch(Reference::restricts);
  }

  /** Whether the pending writes create a row, which has nothing to do with the ordered one. */
  private boolean inserts(ReplicaRow row, Optional<RowImage> seen) {
    boolean existed = seen.filter(it -> !it.tombstone()).isPresent();
    return (seen.isPresent() && !existed && row.stored().isPresent())
        || target.mayInsert(row, existed);
  }

  private Optional<Key> rebase(ReplicaRow row, RowImage seen, RowImage local) {
    RowImage ordered = row.image();
    if (!Stream.of(seen, ordered, local)
            .allMatch(it -> !it.tombstone() && it.shape().equals(local.shape()))
        || !target.beginRebase(row)) {
      return Optional.empty();
    }
    ColumnGroups groups = target.groups(row).orElseThrow();
    // A column that a version in flight sets is written here, even if it has its old value again.
    List<Integer> written =
        target.inFlight(row).stream()
            .filter(it -> it.shape().equals(ordered.shape()))
            .flatMap(it -> RowPatches.differing(it, ordered).stream())
            .filter(it -> !groups.counters().contains(it))
            .toList();
    ColumnGroups.Rebased rebased =
        groups.rebase(
            seen.values(), local.values(), groups.revert(ordered, seen, written).values());
    Change change = fit.add(local, local.with(rebased.row()), Change.Source.WRITE);
    if (!change.row().sameContent(local) && target.violatesCheck(tx.row(change.row()))) {
      refuse(change);
    }
    return Optional.of(
        new Key(row.image(), Optional.of(seen), Optional.of(change), seen.with(rebased.seen())));
  }

  @Override
  public void collides(Change change, Collision collision) {
    if (!refuse(change)) {
      throw new IllegalStateException(
          "cannot keep a row of table %s: another one has its UNIQUE value"
              .formatted(change.row().table()));
    }
  }

  @Override
  public void refused(Change change, String reason) {
    if (tx.row(change.row()).pending().isEmpty() || !refuse(change)) {
      fit.hold(change, reason);
    }
  }

  /** False if it has its former row already. */
  @CanIgnoreReturnValue
  private boolean refuse(Change change) {
    boolean first = refused.add(change);
    if (first) {
      refusedTables.add(change.former().table());
      fit.set(change, change.former());
    }
    return first;
  }

  private boolean isTaken(Key key) {
    return key.change().filter(it -> !refused.contains(it)).isPresent();
  }

  /** The file has a row that has changed its key neither twice nor not at all. */
  private void keepTogether(Key left) {
    RowImage newKey = tx.under(left.ordered(), left.ordered().edit().newKey());
    Key arrived = keys.get(newKey.keyHash());
    if (arrived == null) {
      return;
    }
    if (!isTaken(left)) {
      arrived.change().ifPresent(this::refuse);
    } else if (!isTaken(arrived)
        && (arrived.change().isPresent() || arrived.ordered().edit().replaces())) {
      left.change().ifPresent(this::refuse);
    }
  }

  /** Whether the file may differ from the mirror under a key. */
  private boolean mayDiffer(RowImage key) {
    Key here = keys.get(key.keyHash());
    ReplicaRow row = tx.row(key);
    if (here == null) {
      return row.pending().isPresent() || target.deferrals().contains(row);
    }
    return !isTaken(here) || (row.pending().isPresent() && !here.ordered().edit().replaces());
  }

  /** The same for any key of a table, apart from the changes that are refused from now on. */
  private boolean mayDiffer(String table) {
    return target.hasPendingKeys(table)
        || Stream.concat(
                target.deferrals().keys().stream(), keys.values().stream().map(Key::ordered))
            .anyMatch(it -> it.table().equals(table) && mayDiffer(it));
  }

  /** Empty if it is not known. */
  private Optional<RowImage> ordered(RowImage key) {
    ReplicaRow row = tx.row(key);
    return Optional.ofNullable(keys.get(key.keyHash()))
        .map(Key::ordered)
        .or(() -> row.hidden().map(it -> tx.row(it).image()))
        .or(() -> target.ordered(row));
  }

  private void checkParents(RowImage row) {
    Optional<Change> own = fit.under(row);
    for (Reference reference : constraints.from(row.table())) {
      List<SqliteValue> values = reference.of(row).orElse(null);
      if (values == null || own.filter(it -> !fit.isSettled(it)).isPresent()) {
        continue;
      }
      boolean attached =
          own.filter(
                  it ->
                      !refused.contains(it)
                          && !reference.of(it.former()).equals(Optional.of(values)))
              .isPresent();
      if (attached && !hasParent(reference, values)) {
        refuse(own.get());
      } else if (!attached
          && (isOnlyHere(row, reference) || hasOtherParentInMirror(reference, values))) {
        vacancies.of(reference, values).stream()
            .filter(Vacancy::isFormer)
            .forEach(it -> refuse(it.parent()));
      }
    }
  }

  /** Whether the row has a reference only because the file differs from the mirror. */
  private boolean isOnlyHere(RowImage row, Reference reference) {
    return mayDiffer(row)
        && ordered(row)
            .filter(it -> !it.edit().replaces() && reference.of(it).equals(reference.of(row)))
            .isEmpty();
  }

  /**
   * In the mirror, a row may have the referenced value that a pending write has taken from it here.
   */
  private boolean hasOtherParentInMirror(Reference reference, List<SqliteValue> values) {
    return reference.parentKey(values).isEmpty()
        && !vacancies.of(reference, values).isEmpty()
        && reference.parent(values).isEmpty()
        && !hasParent(reference, values);
  }

  /** Whether the file has the parent that the mirror has, or both have none. */
  private boolean hasParent(Reference reference, List<SqliteValue> values) {
    Optional<RowImage> parent = reference.parent(values);
    if (parent.isEmpty()) {
      String table = reference.parentTable();
      return reference
          .parentKey(values)
          .map(key -> !mayDiffer(key))
          .orElseGet(
              () ->
                  !refusedTables.contains(table)
                      && !differing.computeIfAbsent(table, this::mayDiffer));
    }
    ReplicaRow row = tx.row(parent.get());
    return !mayDiffer(parent.get())
        || (!(row.pending().isPresent() && target.hasOtherRow(row))
            && ordered(parent.get())
                .map(it -> !it.edit().replaces() && reference.names(values, it))
                .orElse(true));
  }

  private void finish(Key key) {
    ReplicaRow row = tx.row(key.ordered());
    boolean taken = isTaken(key);
    if (taken && key.ordered().edit().replaces() && !key.change().orElseThrow().isNew()) {
      row.left(key.ordered().edit().newKey());
    }
    if (taken && row.pending().isEmpty()) {
      row.unhide();
      row.unskip();
      target.deferrals().remove(row);
      if (row.isConvertedAhead()
          && !key.change().orElseThrow().row().sameContent(key.seen().orElseThrow())) {
        row.resend();
      }
      return;
    }
    boolean replaces = key.ordered().edit().replaces();
    if (taken && replaces) {
      key.change().filter(it -> !it.isNew()).ifPresent(it -> logLost(key, it.former()));
      target.forgetLocalWrites(row);
    }
    Optional<RowImage> seen = taken ? Optional.of(key.rebased()) : key.seen();
    target.deferrals().shadow(taken ? tx.row(key.ordered().content()) : row, seen);
    // A pending write can hide a row or a reference, which the mirror must not count as seen.
    boolean hides =
        (!taken || constraints.isRelated(row.image().table()))
            && seen.filter(it -> Change.same(it, row.image())).isEmpty();
    if (hides || (!taken && (replaces || key.change().isPresent()))) {
      target.deferrals().add(row, position);
    } else {
      target.deferrals().remove(row);
    }
  }

  /** The mirror logs the versions that were sent; no other node knows this one. */
  private void logLost(Key key, RowImage local) {
    Edit changed =
        key.seen()
            .filter(it -> !it.tombstone() && it.shape().equals(local.shape()))
            .map(
                it ->
                    target
                        .groups(tx.row(key.ordered()))
                        .orElseThrow()
                        .diff(it.values(), local.values()))
            .orElse(Edit.NONE);
    if ((!changed.isPatch() || !changed.former().isEmpty()) && !local.sameContent(key.ordered())) {
      target.logPending(
          new Conflict(
              local.edited(changed, false),
              self,
              window.originOf(local),
              position,
              Reason.DELETED));
    }
  }
}
