package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.RowRefusedException;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriteResult;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.migration.apply.RemovedRows.LocalRow;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Decides at the end of a schema change about the rows that its author had not seen and that the
 * conversion took out of their tables (docs/internals/schema.md#concurrent-writes). Each is stored
 * again or goes to the conflict log. Confined to the transaction of the change.
 */
final class ConcurrentRows {
  private final ApplyTransaction tx;
  private final WriteSide side;
  private final MigrationState migration;
  private final OrderedSchema change;

  /** New rows that are removed before any other node has heard of them. */
  private final Deque<RowImage> unsentParents = new ArrayDeque<>();

  /**
   * @param authors the row that the migration or the snapshot has under a pending key
   * @param ordered the same, or else what the key had before this node's writes
   * @param outdated whether a stored row is going to be replaced anyway
   * @param covered newest row of this file's change log that a snapshot has; 0 without one
   */
  private record Versions(
      Function<ReplicaRow, Optional<RowImage>> authors,
      Function<ReplicaRow, Optional<RowImage>> ordered,
      Predicate<ReplicaRow> outdated,
      long covered) {}

  ConcurrentRows(
      ApplyTransaction tx, WriteSide side, MigrationState migration, OrderedSchema change) {
    this.tx = tx;
    this.side = side;
    this.migration = migration;
    this.change = change;
  }

  /** Keeps or logs rows of the order log that wait for something the author will not send. */
  void resolveWaiting(List<RowImage> rows) {
    for (RowImage image : rows) {
      ReplicaRow row = tx.row(image);
      if (row.held().filter(Held::waiting).isEmpty()) {
        continue;
      }
      if (undoing().isPresent()) {
        // The mirror has kept it, so only pending rows of this file can be in its way.
        tx.row(row.held().orElseThrow().image()).hold(change.origin(), Held.CONTESTED);
      } else {
        lost(image);
        row.unhold();
        row.resend();
      }
    }
  }

  /** Stores this node's rows again; the author's rows are in the tables or hidden by them. */
  void restoreLocal() throws SQLException {
    restoreAll(
        new Versions(
            ReplicaRow::hidden,
            row -> row.hidden().or(() -> undoing().flatMap(it -> it.ordered(row))),
            collider -> false,
            0));
    rebaseRestored(tx.merging());
  }

  /** They were out of their tables when the other pending rows were rebased. */
  private void rebaseRestored(MergeTarget target) {
    for (LocalRow local : migration.setAside()) {
      ReplicaRow row = tx.row(local.image());
      target.seen(row).map(row::backfilled).ifPresent(seen -> target.keepSeen(row, seen));
    }
  }

  /**
   * The same before a snapshot is installed. The tables still hold old rows, which make room.
   *
   * @param snapshot finds the snapshot's version of a row
   * @param covered newest row of this file's change log that it has
   */
  void restoreLocal(Function<ReplicaRow, Optional<RowImage>> snapshot, long covered)
      throws SQLException {
    for (RowImage key : pendingIn(migration.backfill()::widens)) {
      ReplicaRow row = tx.row(key);
      snapshot.apply(row).filter(_ -> isSameRow(row)).ifPresent(image -> tx.row(image).backfill());
    }
    restoreAll(
        new Versions(
            snapshot,
            row -> snapshot.apply(row).or(() -> Optional.of(row.image().keyOnly())),
            collider ->
                collider.pending().isEmpty()
                    && snapshot.apply(collider).filter(collider.image()::sameContent).isEmpty(),
            covered));
  }

  private List<RowImage> pendingIn(LongPredicate tables) throws SQLException {
    List<RowImage> keys = new ArrayList<>();
    Map<Long, Boolean> chosen = new HashMap<>();
    side.pending()
        .forEach(
            (id, canonical, seq) -> {
              TableWriter table = side.tables().withId(id);
              if (table != null
                  && chosen.computeIfAbsent(table.schema().identity(), tables::test)) {
                List<SqliteValue> key =
                    side.changeLog().keyAt(seq, RowReader.keyArity(table.schema()));
                keys.add(
                    new RowImage(
                        table.schema().shape(),
                        key,
                        List.of(),
                        true,
                        false,
                        table.keys().keyHash(canonical)));
              }
            });
    return keys;
  }

  private void restoreAll(Versions versions) throws SQLException {
    PendingRowRepairs repairs =
        new PendingRowRepairs(
            tx,
            change,
            versions.ordered(),
            versions.covered(),
            row -> store(row, versions.outdated()));
    if (undoing().isPresent()) {
      long now = side.options().clock().millis();
      List<LocalRow> aside =
          new IncompletePendingRows(tx, repairs, now).complete(migration.setAside());
      migration.setAside().clear();
      migration.setAside().addAll(aside);
    }
    for (LocalRow local : migration.setAside()) {
      ReplicaRow row = tx.row(local.image());
      if (migration.overridden().contains(row.image().keyHash())) {
        logIfDifferent(local, row.stored());
      } else {
        restore(local, versions);
      }
    }
    while (!unsentParents.isEmpty()) {
      repairs.removed(unsentParents.remove());
      repairs.finish().forEach(child -> restore(child, versions));
    }
    Set<Long> checked = migration.tablesWithNewChecks();
    if (!checked.isEmpty()) {
      for (RowImage key : pendingIn(checked::contains)) {
        check(tx.row(key), versions);
      }
    }
  }

  /**
   * The conversion evaluates no CHECK. What this node cannot undo travels as a concurrent write,
   * which the other nodes check.
   */
  private void check(ReplicaRow row, Versions versions) {
    Optional<RowImage> invalid =
        undoing().flatMap(it -> row.stored().filter(local -> it.violatesCheck(tx.row(local))));
    Optional<RowImage> part =
        invalid.flatMap(
            local -> partInFlight(local, versions).or(() -> validPart(local, versions)));
    if (part.isPresent() && store(part.get(), versions.outdated())) {
      logUndone(invalid.orElseThrow(), part.get());
      row.send();
    } else if (invalid.isPresent() && !isOrderedInvalid(row, versions)) {
      row.unhide();
      row.skip();
    }
  }

  /** The mirror corrects such a row, and this node's writes merge with that. */
  private boolean isOrderedInvalid(ReplicaRow row, Versions versions) {
    return versions
        .ordered()
        .apply(row)
        .map(tx::row)
        .filter(tx.merging()::violatesCheck)
        .isPresent();
  }

  private void restore(LocalRow local, Versions versions) {
    ReplicaRow row = tx.row(local.image());
    Optional<RowImage> authors = versions.authors().apply(row);
    Optional<RowRepairs> repairs = row instanceof TableRow it ? it.repairs() : Optional.empty();
    RowImage filled = filled(row.image(), authors);
    boolean deleted =
        !filled.tombstone()
            && authors.filter(RowImage::tombstone).isPresent()
            && undoing().filter(it -> !it.mayInsert(row, false)).isPresent();
    if (!deleted && store(filled, versions.outdated())) {
      migration.filled().put(filled.keyHash(), filled);
      repairs.ifPresent(RowRepairs::sendAgain);
    } else if (repairs.map(it -> it.cancelResend(0)).orElse(false)) {
      logIfDifferent(local, authors);
      row.hold(change.origin(), Held.WAITING);
    } else {
      undo(new LocalRow(filled, local.written()), versions);
      repairs.ifPresent(RowRepairs::send);
    }
  }

  /** Empty where only a primary writes. */
  private Optional<MergeTarget> undoing() {
    return Optional.of(tx.merging()).filter(MergeTarget::usesMirror);
  }

  /** Undoes what the schema refuses of a pending row, and then of pending rows in its way. */
  private void undo(LocalRow first, Versions versions) {
    Deque<LocalRow> left = new ArrayDeque<>(List.of(first));
    Set<Long> undone = new HashSet<>(Set.of(first.image().keyHash()));
    while (!left.isEmpty()) {
      LocalRow local = left.remove();
      ReplicaRow row = tx.row(local.image());
      Optional<RowImage> sent = partInFlight(local.image(), versions);
      sent.ifPresent(it -> undone.remove(it.keyHash())); // it yields to ordered values
      Optional<RowImage> part = sent.or(() -> validPart(local.image(), versions));
      Optional<RowImage> kept =
          part.or(() -> versions.ordered().apply(row).filter(it -> mayReturn(row, it)));
      if (part.isEmpty()
          && undoing()
              .filter(it -> it.inserts(row, false) && it.inFlight(row).isEmpty())
              .isPresent()) {
        unsentParents.add(local.image());
      }
      for (ReplicaRow collider :
          kept.filter(it -> undoing().isPresent())
              .map(it -> colliders(tx.row(it)))
              .orElse(List.of())) {
        if (collider.pending().isPresent()
            && versions.ordered().apply(collider).isPresent()
            && undone.add(collider.image().keyHash())) {
          collider.delete();
          collider.send();
          left.add(new LocalRow(collider.image(), collider.image()));
        }
      }
      if (kept.isEmpty() || !store(kept.get(), versions.outdated())) {
        lost(local.written());
        warnUnlessNew(row);
      } else if (part.isPresent()) {
        logUndone(local.image(), part.get());
      } else {
        lost(local.written());
        undoing().ifPresent(target -> baseOn(tx.row(kept.get()), target));
      }
    }
  }

  /** An ordered row that pending writes have deleted does not return without its parents. */
  private boolean mayReturn(ReplicaRow row, RowImage ordered) {
    return !hasLeft(row) && (isSameRow(row) || hasParents(tx.row(ordered).image()));
  }

  private boolean hasParents(RowImage row) {
    return tx.merging().constraints().from(row.table()).stream()
        .allMatch(it -> it.of(row).map(values -> it.parent(values).isPresent()).orElse(true));
  }

  private boolean isSameRow(ReplicaRow row) {
    return undoing().filter(it -> it.hasOtherRow(row)).isEmpty();
  }

  /** Whether pending writes have given another key to the ordered row of this one. */
  private boolean hasLeft(ReplicaRow row) {
    return undoing()
        .flatMap(it -> it.newKey(row))
        .filter(key -> !key.equals(row.image().key()))
        .isPresent();
  }

  /**
   * The local row with the refused column groups of a version in flight. A snapshot with another
   * row may have these versions already, and later writes.
   */
  private Optional<RowImage> partInFlight(RowImage local, Versions versions) {
    ReplicaRow row = tx.row(local);
    MergeTarget target = undoing().orElse(null);
    Optional<RowImage> ordered = versions.ordered().apply(row).map(it -> tx.row(it).image());
    if (target == null
        || local.tombstone()
        || ordered.flatMap(it -> target.ordered(row).filter(it::sameContent)).isEmpty()) {
      return Optional.empty();
    }
    return target.inFlight(row).stream()
        .flatMap(it -> validPart(local, tx.row(it).image(), target, versions).stream())
        .filter(it -> hasRoom(it, versions))
        .findFirst();
  }

  /**
   * The local row with the refused column groups of the ordered row. Where that is a duplicate,
   * too, they may return to the values on which the local row is based.
   */
  private Optional<RowImage> validPart(RowImage local, Versions versions) {
    ReplicaRow row = tx.row(local);
    Optional<ReplicaRow> former = undoing().flatMap(it -> it.underFormerKey(row));
    MergeTarget target =
        undoing().filter(it -> former.isPresent() || !it.mayInsert(row, true)).orElse(null);
    Optional<RowImage> ordered =
        former
            .or(() -> Optional.of(row).filter(it -> !hasLeft(it)))
            .flatMap(versions.ordered())
            .filter(it -> !it.tombstone());
    if (target == null || local.tombstone() || ordered.isEmpty()) {
      return Optional.empty();
    }
    List<RowImage> parts =
        Stream.concat(
                ordered.stream(),
                target.seen(former.orElse(row)).filter(it -> !it.tombstone()).stream())
            .map(it -> it.under(local.key(), local.keyHash()))
            .flatMap(it -> validPart(local, tx.row(it).image(), target, versions).stream())
            .toList();
    return parts.stream()
        .filter(it -> hasRoom(it, versions))
        .findFirst()
        .or(parts.stream()::findFirst);
  }

  private Optional<RowImage> validPart(
      RowImage local, RowImage earlier, MergeTarget target, Versions versions) {
    return target
        .groups(tx.row(local))
        .flatMap(
            groups -> {
              Predicate<RowImage> refused =
                  it ->
                      target.violatesCheck(tx.row(it))
                          || (groups.diff(earlier.values(), it.values()).claims()
                              && !hasRoom(it, versions));
              // Other nodes may undo an increment in flight, and it must be subtracted only once.
              return Optional.of(groups.validPart(local, earlier, refused))
                  .filter(it -> !refused.test(it) && groups.haveEqualCounters(it, local));
            });
  }

  private boolean hasRoom(RowImage row, Versions versions) {
    return colliders(tx.row(row)).stream().allMatch(versions.outdated());
  }

  private void logUndone(RowImage local, RowImage kept) {
    migration.filled().put(kept.keyHash(), kept);
    if (!kept.sameContent(local)) {
      RowImage lost = RowPatches.losing(local, kept);
      tx.conflict(new Conflict(lost, 0, change.origin(), change.position(), Reason.UNDONE));
    }
  }

  /** Otherwise the increments of other nodes that it has would be sent as this node's. */
  private static void baseOn(ReplicaRow ordered, MergeTarget target) {
    ordered.hide();
    ordered.skip();
    target.keepSeen(ordered, ordered.image());
  }

  private static List<ReplicaRow> colliders(ReplicaRow row) {
    try {
      return row.image().tombstone() ? List.of() : row.colliders();
    } catch (RowRefusedException e) {
      return List.of(); // an indexed expression fails for it, so no row is in its way
    }
  }

  private RowImage filled(RowImage local, Optional<RowImage> authors) {
    return authors
        .filter(_ -> !local.tombstone() && isSameRow(tx.row(local)))
        .flatMap(image -> migration.backfill().into(local, image))
        .orElse(local);
  }

  /** A row that was only resent may hold a write that no trigger saw. */
  private void logIfDifferent(LocalRow local, Optional<RowImage> authors) {
    if (authors.filter(filled(tx.row(local.image()).image(), authors)::sameContent).isEmpty()) {
      lost(local.written());
    }
  }

  private boolean store(RowImage image, Predicate<ReplicaRow> outdated) {
    ReplicaRow row = tx.row(image);
    try {
      List<ReplicaRow> colliders = row.colliders();
      if (!colliders.stream().allMatch(outdated)) {
        return false;
      }
      for (ReplicaRow collider : colliders) {
        collider.delete();
        collider.hold(change.origin(), Held.WAITING);
      }
      return row.write() instanceof WriteResult.Stored;
    } catch (RowRefusedException e) {
      return false; // an indexed expression fails for it; the caller logs the row
    }
  }

  private void warnUnlessNew(ReplicaRow row) {
    undoing()
        .filter(it -> !it.inserts(row, false))
        .ifPresent(it -> it.notUndone(dropped(row.image())));
  }

  private Conflict dropped(RowImage row) {
    return new Conflict(row.content(), 0, change.origin(), change.position(), Reason.DROPPED);
  }

  private void lost(RowImage row) {
    tx.conflict(dropped(row));
  }
}
