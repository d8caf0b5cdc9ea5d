package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.ForeignKeyChecks;
import dev.marmot.sqlite.ForeignKeyChecks.Orphan;
import dev.marmot.sqlite.ForeignKeyChecks.Remedy;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Repairs the orphans that concurrent writes leave in this file, by local writes in the same
 * transaction (docs/internals/merging.md#foreign-keys). Confined to one change set or snapshot.
 */
final class ForeignKeyRepair {
  /** A survivor can be displaced in turn, and a new key can be changed again. */
  private static final int MOST_SURVIVORS = 8;

  private final Repairs repairs;
  private final EarlierVersions earlier;
  private final MoveUndo moves;
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final ForeignKeyChecks checks;
  private final WriterWindow window;
  private final Cause cause;
  private final StoredKeyChanges storedKeys;
  private final boolean enabled;
  private final List<RowImage> removed = new ArrayList<>();
  private final List<RowImage> written = new ArrayList<>();

  /** Rows that are new in this file, although no application has seen them with their parents. */
  private final List<RowImage> unchecked = new ArrayList<>();

  /** Key hashes of removed rows whose children are all concurrent with the removal. */
  private final Set<Long> contested = new HashSet<>();

  /** Key hashes of removed rows whose keys the change set gives to other rows. */
  private final Set<Long> reused = new HashSet<>();

  /** By key hash, the inserts and moves of children in the change set. */
  private final Map<Long, RowImage> attached = new HashMap<>();

  /** By table, whether it has references. */
  private final Map<String, Boolean> children = new HashMap<>();

  /** By key hash, the position of the entry of each orphan that was removed. */
  private final Map<Long, Long> loggedAt = new HashMap<>();

  /** Whether no other node will repair what this one leaves. */
  private boolean alone;

  /**
   * The writes that may have made orphans.
   *
   * @param base position that their origin had applied
   * @param own whether they are this file's
   */
  record Cause(int origin, long file, long base, long position, boolean own, int self) {
    /** A snapshot has no origin, and can have this file's change sets. */
    boolean isSnapshot() {
      return origin == 0;
    }
  }

  /**
   * @param concurrent false if nothing can be concurrent with the writes
   */
  ForeignKeyRepair(
      Repairs repairs,
      EarlierVersions earlier,
      WriterWindow window,
      Cause cause,
      boolean concurrent) {
    this.repairs = repairs;
    this.earlier = earlier;
    this.moves = new MoveUndo(repairs);
    this.tx = repairs.tx();
    this.target = repairs.target();
    this.checks = target.foreignKeys();
    this.window = window;
    this.cause = cause;
    this.storedKeys = new StoredKeyChanges(window, checks, cause.base());
    this.enabled = concurrent && target.keeps(MergeRule.REPAIR) && checks.any();
  }

  StoredKeyChanges storedKeys() {
    return storedKeys;
  }

  /** Whether a write of the row can make it an orphan that is repaired. */
  boolean watches(RowImage row) {
    return enabled
        && children.computeIfAbsent(row.table(), table -> !checks.references(row).isEmpty());
  }

  /**
   * Call before the row is deleted.
   *
   * @param claims whether the change set updates a UNIQUE value, whose undo may need the row back
   */
  void removing(ReplicaRow row, boolean lost, boolean claims) {
    if (enabled && checks.isReferenced(row.image())) {
      row.stored()
          .or(() -> row.parked().map(parked -> tx.row(parked.image()).image()))
          .ifPresent(lost ? this::displaced : this::removed);
    } else if (claims && checks.any() && checks.isReferenced(row.image())) {
      row.stored().ifPresent(moves::deleted);
    }
  }

  /** Call before another node's update gives the row other UNIQUE values. */
  void changing(ReplicaRow row) {
    if (enabled && checks.isReferencedByValue(row.image())) {
      row.stored().ifPresent(removed::add);
    }
  }

  /** Call before another node's row that {@linkplain RowImage#reusesKey reuses a key} is stored. */
  void reusing(ReplicaRow row) {
    RowImage image = row.image();
    if (enabled
        && checks.isReferenced(image)
        && window.insertedAt(image.keyHash(), cause.base(), cause.origin(), cause.file()) < 0) {
      Optional<RowImage> deleted = row.stored().filter(it -> !it.sameContent(image));
      deleted.ifPresent(removed::add);
      deleted.ifPresent(it -> reused.add(it.keyHash()));
    }
  }

  /** The change set inserts the row, or changes one of its references. */
  void attached(RowImage sent) {
    if (watches(sent)) {
      attached.put(sent.keyHash(), sent);
    }
  }

  /**
   * Whether the node that has reused the parent's key has itself given the child to the new row.
   */
  private boolean belongsToNewRow(Orphan orphan) {
    RowImage sent = attached.get(orphan.child().keyHash());
    return sent != null
        && reused.contains(orphan.parent().keyHash())
        && (sent.edit().hasBeforeImage()
            ? hasReference(sent, orphan) && !hasReference(RowPatches.before(sent), orphan)
            : sent.sameContent(orphan.child()));
  }

  /** Whether this node has deleted the ordered row, and has put another one under its key. */
  private boolean isReusedHere(RowImage parent) {
    ReplicaRow row = tx.row(parent);
    if (row.pending().isEmpty() || !target.reinserts(row)) {
      return false;
    }
    Optional<RowImage> seen = target.seen(row);
    return seen.isEmpty()
        ? target.isUntouched(row)
        : !seen.get().tombstone() && row.stored().filter(seen.get()::sameContent).isEmpty();
  }

  /** A row has left the file, because another node deleted it. */
  void removed(RowImage row) {
    if (enabled) {
      moves.deleted(row);
      removed.add(row);
    }
  }

  /** The same where no application has deleted it here or there. */
  void displaced(RowImage row) {
    if (target.merges(row.table()) && target.keeps(MergeRule.REPAIR)) {
      removed.add(row);
      contested.add(row.keyHash());
    }
  }

  void written(RowImage row) {
    if (enabled) {
      written.add(row);
    }
  }

  /** The same where the change set has not noted what the row was before. */
  void written(RowImage row, RowImage before) {
    written(row);
    if (watches(row)) {
      earlier.add(before);
    }
  }

  /** Its origin may have applied the parent's delete already, but could not undo the move. */
  void movedWhole(RowImage row) {
    if (target.keeps(MergeRule.REPAIR)) {
      unchecked.add(row);
    }
  }

  /** The ordered row replaces a repair. This node may have deleted its parent or seen that done. */
  void yieldedTo(RowImage row) {
    if (checks.any()) {
      unchecked.add(row);
    }
  }

  /** A row that this file had kept away; its parents may have been deleted here meanwhile. */
  void revealed(RowImage row) {
    if (enabled) {
      earlier.add(row.keyOnly());
      unchecked.add(row);
    }
  }

  /**
   * Checks a row that was deferred or rejected until now. This node may have deleted its parent
   * without meeting it, and to all other nodes that delete looks deliberate.
   *
   * @param row only its key and its edit
   * @param since a delete that was ordered before this position has met the row
   */
  void storedLate(RowImage row, long since) {
    if (!watches(row)) {
      return;
    }
    Optional<RowImage> stored = tx.row(row.keyOnly()).stored();
    if (row.edit().kind() == Edit.Kind.INSERT) {
      earlier.add(row.keyOnly());
    } else if (row.edit().hasBeforeImage()) {
      stored
          .filter(it -> it.shape().equals(row.shape()) && !it.values().isEmpty())
          .ifPresent(it -> earlier.add(it.edited(row.edit(), false)));
    }
    alone = true;
    stored.map(checks::missingParentsOf).orElse(List.of()).stream()
        .filter(
            orphan ->
                tx.row(orphan.parent()).pending().isPresent()
                    || (window.originOf(orphan.parent()) == cause.self()
                        && window.positionOf(orphan.parent()) >= since))
        .forEach(this::repair);
    run();
  }

  /** Call after all rows are written. */
  void run() {
    for (RowImage row : List.copyOf(written)) {
      boolean foreign = !cause.own() && target.hasPendingKeys() && tx.row(row).pending().isEmpty();
      for (Orphan orphan : checks.missingParentsOf(row, it -> foreign && isReusedHere(it))) {
        if (isPending(orphan.parent())
            || isUnseen(orphan.parent())
            || displacement(orphan.parent()).isPresent()) {
          repair(orphan);
        }
      }
    }
    while (!removed.isEmpty() || !unchecked.isEmpty()) {
      if (!unchecked.isEmpty()) {
        checks.missingParentsOf(unchecked.remove(unchecked.size() - 1)).stream()
            .filter(orphan -> wasRemoved(orphan.parent()))
            .forEach(this::repair);
        continue;
      }
      List<Orphan> orphans =
          checks.childrenOf(List.copyOf(removed), it -> reused.contains(it.keyHash()));
      removed.clear();
      for (Orphan orphan : orphans) {
        if (contested.contains(orphan.parent().keyHash())
            || ((isPending(orphan.child()) || isUnseen(orphan.child()))
                && !belongsToNewRow(orphan))) {
          repair(orphan);
        }
      }
    }
  }

  private boolean wasRemoved(RowImage parent) {
    return tx.row(parent).pending().isPresent() || window.lastWriter(parent.keyHash()) != null;
  }

  private boolean isPending(RowImage row) {
    return !cause.own() && tx.row(row).pending().isPresent();
  }

  private boolean isUnseen(RowImage row) {
    WriterEntry writer = window.lastWriter(row.keyHash(), cause.origin(), cause.file());
    return writer != null && writer.position() > cause.base() && writer.file() != cause.file();
  }

  /**
   * A pending row stays in its file after it was displaced, so its own change sets may know of
   * that.
   */
  private Optional<Conflict> displacement(RowImage parent) {
    if (!tx.row(parent).hasUniqueIndexes()
        && !storedKeys.any()
        && checks.references(parent).stream().allMatch(it -> it >= parent.key().size())) {
      return Optional.empty(); // neither a value nor a key can have been taken first
    }
    boolean local = cause.own() || cause.isSnapshot();
    return checks
        .displacement(parent, Math.max(endOfEarlierRows(parent), local ? -1 : cause.base()))
        .or(() -> undoneInsert(parent));
  }

  /** The delete that undoes an insert is ordered later, perhaps before children of the row. */
  private Optional<Conflict> undoneInsert(RowImage parent) {
    return checks
        .displacement(parent, cause.base())
        .filter(
            entry ->
                isUndoneInsert(entry)
                    && entry.losingOrigin()
                        == (cause.isSnapshot() ? cause.self() : cause.origin()));
  }

  private static boolean isUndoneInsert(Conflict displacement) {
    return displacement.losing().edit().kind() == Edit.Kind.INSERT;
  }

  /** Entries up to this position concern other rows that have had the key. */
  private long endOfEarlierRows(RowImage row) {
    WriterEntry replacer = window.unseenReplacer(row.keyHash(), -1, 0, 0);
    if (replacer == null) {
      return -1;
    }
    return switch (replacer.sort()) {
      case DELETED -> replacer.position();
      case INSERTED -> replacer.position() - 1; // it can be displaced at its own position
      default -> -1;
    };
  }

  /** Its children are checked by the next {@link #run}. */
  void repair(Orphan orphan) {
    Optional<RowImage> stored =
        tx.row(orphan.child()).stored().filter(it -> hasReference(it, orphan));
    if (stored.isEmpty() || moves.isBack(orphan.parent()) || belongsToDeferredRow(orphan)) {
      return;
    }
    RowImage child = stored.get();
    Optional<Conflict> displaced = displacement(orphan.parent());
    if (displaced.isPresent() && followSurvivor(orphan, child, displaced.get())) {
      return;
    }
    // A row of a join table that cannot follow the survivor is there already.
    boolean duplicate = displaced.flatMap(Conflict::now).isPresent() && orphan.columns().isEmpty();
    if (keepsRekeyed(orphan, child, displaced.isPresent())) {
      return;
    }
    Optional<RowImage> before =
        Stream.concat(inFlight(orphan, child).stream(), earlier.all(child))
            .filter(
                it ->
                    it.tombstone()
                        ? !(alone && window.moves().arrival(child).isPresent())
                        : it.shape().equals(child.shape()) && !hasReference(it, orphan))
            .findFirst()
            .or(
                () ->
                    Optional.of(child.keyOnly())
                        .filter(it -> duplicate || isNewerThan(it, orphan.parent())))
            .or(() -> Optional.of(child).filter(it -> alone));
    if (before.isEmpty()) {
      // Either no write has changed the reference, or only other nodes know what it was.
      if (contested.contains(orphan.parent().keyHash()) && displaced.isPresent()) {
        var unused = log(orphan, child);
      }
    } else {
      // A displaced row may be an old one, whose children must not go with it.
      boolean keeps =
          displaced.filter(entry -> !isUndoneInsert(entry) && entry.now().isEmpty()).isPresent();
      orphaned(orphan, child, before.orElse(child.keyOnly()), keeps);
    }
  }

  /**
   * Whether another node has given the child to the row that had its parent's UNIQUE value first.
   */
  private boolean belongsToDeferredRow(Orphan orphan) {
    RowImage child = orphan.child();
    return !orphan.toPrimaryKey()
        && (writer(child) != cause.self()
            || window.moves().before(child, cause.base(), cause.file()).isPresent())
        && tx.row(orphan.parent()).parkedColliders().stream()
            .map(parked -> referencedValues(orphan, tx.row(parked.image()).image()))
            .anyMatch(orphan.referenceOf(child)::equals);
  }

  private static List<SqliteValue> referencedValues(Orphan orphan, RowImage parent) {
    List<SqliteValue> all = Stream.concat(parent.key().stream(), parent.values().stream()).toList();
    return orphan.parentPlaces().stream().map(all::get).toList();
  }

  /** The child's newest version in flight that has another reference, and all its parents. */
  private Optional<RowImage> inFlight(Orphan orphan, RowImage child) {
    return earlier
        .inFlight(child)
        .filter(it -> !hasReference(it, orphan) && !checks.lacksParent(it, parent -> true))
        .findFirst();
  }

  /** A row under a changed key looks new, but is old. False if the child is no such row. */
  private boolean keepsRekeyed(Orphan orphan, RowImage child, boolean displaced) {
    Optional<RowImage> rekeyed = earlier.underFormerKey(child);
    if (rekeyed.isPresent()) {
      boolean moved = !orphan.referenceOf(rekeyed.get()).equals(orphan.referenceOf(child));
      if (moved) {
        orphaned(orphan, child, inFlight(orphan, child).orElse(rekeyed.get()), false);
      }
      return moved;
    }
    if (displaced || newKey(orphan).isPresent()) {
      return false;
    }
    boolean mayHaveReturned = orphan.isInKey() && storedKeys.wasLeft(child);
    RowImage sent = attached.get(child.keyHash());
    if (mayHaveReturned
        && orphan.remedy() != Remedy.REPORT
        && (target.isRepair(tx.row(child)) || (sent != null && sent.isRepair()))) {
      if (!undoDelete(orphan, orphan.parent())) {
        keep(orphan);
      }
      return true;
    }
    // Only the later writer knows its former key.
    return !alone
        && !cause.isSnapshot()
        && window.positionOf(child) < cause.position()
        && (storedKeys.isNewKey(child) || (mayHaveReturned && tx.row(child).pending().isEmpty()));
  }

  /** Whether both were inserted lately, the child last, and Marmot has removed the parent. */
  private boolean isNewerThan(RowImage child, RowImage parent) {
    return contested.contains(parent.keyHash()) && window.insertedInOrder(parent, child);
  }

  private static boolean hasReference(RowImage row, Orphan orphan) {
    RowImage child = orphan.child();
    return row.shape().equals(child.shape())
        && row.values().size() == child.values().size()
        && orphan.columns().stream()
            .allMatch(i -> row.values().get(i).equals(child.values().get(i)));
  }

  /** False if no row takes over the children of the displaced parent. */
  private boolean followSurvivor(Orphan orphan, RowImage child, Conflict displaced) {
    Optional<RowImage> survivor = displaced.now().filter(it -> orphan.toPrimaryKey());
    for (int i = 0; i < MOST_SURVIVORS && survivor.isPresent(); i++) {
      ReplicaRow there = tx.row(survivor.get());
      if (there.stored().isPresent() || there.parked().isPresent()) {
        return passOn(child, withReference(child, orphan.places(), there.image().key()));
      }
      survivor = displacement(there.image()).flatMap(Conflict::now);
    }
    return false;
  }

  /**
   * The survivor may have that child already, such as a customer's only cart. Its own children then
   * follow in turn.
   */
  private boolean passOn(RowImage child, RowImage changed) {
    Conflict entry =
        new Conflict(
            child.plain().edited(Edit.INSERT, false),
            writer(child),
            0,
            writtenAt(child),
            Reason.DISPLACED);
    boolean rekeys = !changed.key().equals(child.key());
    if (replace(child, changed)) {
      if (rekeys && checks.isReferenced(child)) {
        tx.conflict(entry.nowUnder(changed));
      }
      return true;
    }
    ReplicaRow row = tx.row(changed);
    Optional<RowImage> twin =
        row.stored()
            .filter(it -> rekeys)
            .or(() -> Repairs.collider(row))
            .filter(
                it ->
                    earlier.all(child).findFirst().filter(RowImage::tombstone).isPresent()
                        && target.areDuplicates(changed, it));
    if (twin.isPresent()) {
      tx.conflict(entry.nowUnder(twin.get()));
      delete(child);
    }
    return twin.isPresent();
  }

  /**
   * @param before the child before it got the reference; a tombstone if it is new
   * @param keeps whether even a new child stays unchanged
   */
  private void orphaned(Orphan orphan, RowImage child, RowImage before, boolean keeps) {
    Remedy remedy = orphan.remedy();
    if (remedy != Remedy.REPORT
        && newKey(orphan).filter(key -> repoint(child, orphan.places(), key)).isPresent()) {
      return;
    }
    boolean moved = !before.tombstone() && target.keeps(MergeRule.MOVES_ARE_UNDONE);
    if (moved
        && remedy != Remedy.REPORT
        && (keeps || remedy != Remedy.REPLACE || hasNewKey(orphan))
        && (undoMove(orphan, child, before) || undoDelete(orphan, orphan.parent()))) {
      return;
    }
    Conflict entry = entry(orphan, child.plain());
    if (remedy == Remedy.REPORT || keeps) {
      tx.conflict(entry);
      return;
    }
    boolean cleared =
        (moved || remedy != Remedy.DELETE)
            && (orphan.replacement().contains(SqliteValue.Null.NULL) || !hasNewKey(orphan))
            && !orphan.replacement().isEmpty()
            && repoint(child, orphan.places(), orphan.replacement());
    if (moved && !cleared) {
      // A constraint may have refused the default.
      if (remedy == Remedy.REPLACE && undoMove(orphan, child, before)) {
        return;
      }
      detach(orphan);
    }
    tx.conflict(entry);
    if (moved && !(cleared && remedy == Remedy.REPLACE && !hasNewKey(orphan))) {
      target.notUndone(entry);
    } else if (!cleared) {
      loggedAt.put(child.keyHash(), entry.position());
      delete(child);
    }
  }

  /** Then nobody has deleted the parent, and its ON DELETE action is no reason to change a row. */
  private boolean hasNewKey(Orphan orphan) {
    return orphan.toPrimaryKey()
        ? successor(orphan.parent().keyOnly()).isPresent()
        : newValues(orphan).isPresent();
  }

  /** What the parent has now in the referenced UNIQUE columns. */
  private Optional<List<SqliteValue>> newValues(Orphan orphan) {
    return tx.row(orphan.parent())
        .stored()
        .filter(
            it ->
                !reused.contains(it.keyHash())
                    && it.values().size() == orphan.parent().values().size())
        .map(it -> referencedValues(orphan, it));
  }

  /** The key that the parent has now, if the child is to follow it. */
  private Optional<List<SqliteValue>> newKey(Orphan orphan) {
    return orphan.cascadesUpdates() ? presentKey(orphan) : Optional.empty();
  }

  private Optional<List<SqliteValue>> presentKey(Orphan orphan) {
    if (!orphan.toPrimaryKey()) {
      return newValues(orphan);
    }
    Optional<RowImage> parent = Optional.of(orphan.parent());
    for (int i = 0; i < MOST_SURVIVORS && parent.isPresent(); i++) {
      parent = successor(parent.get().keyOnly());
      if (parent.flatMap(it -> tx.row(it).stored()).isPresent()) {
        return parent.map(RowImage::key);
      }
    }
    return Optional.empty();
  }

  /** A remembered change counts only if it is concurrent, and neither key has another row now. */
  private Optional<RowImage> successor(RowImage gone) {
    Optional<List<SqliteValue>> pending = target.newKey(tx.row(gone));
    Optional<RecentMoves.Move> move =
        window.moves().keyChange(gone).filter(it -> it.position() > cause.base());
    if (pending.isPresent() || move.isEmpty()) {
      return pending.map(key -> tx.under(gone, key)).or(() -> storedKeys.successor(gone));
    }
    RowImage now = tx.under(gone, move.get().outline().edit().newKey());
    boolean reused =
        Stream.of(gone, now)
            .anyMatch(it -> window.insertedAt(it.keyHash(), move.get().position(), 0, 0) >= 0);
    return reused ? Optional.empty() : Optional.of(now);
  }

  /** False if the former parent is gone for good, or a constraint refuses the former values. */
  private boolean undoMove(Orphan orphan, RowImage child, RowImage before) {
    // Of two deletes only the later one is undone, and a pending one is later.
    boolean deletesLater = tx.row(orphan.parent()).pending().isPresent();
    Optional<RowImage> found =
        moves
            .restored(orphan, child, before)
            .filter(
                it ->
                    moves
                        .missingParent(orphan, it)
                        .map(parent -> !deletesLater && undoDelete(orphan, parent))
                        .orElseGet(() -> orphan.toPrimaryKey() || !lacksValue(it)));
    if (found.isEmpty()) {
      return false;
    }
    RowImage restored = found.get();
    Conflict entry =
        orphan.isInKey()
            ? entry(orphan, child.plain()).nowUnder(restored)
            : entry(orphan, RowPatches.losing(child, restored));
    boolean undone = replace(child, restored);
    if (undone) {
      tx.conflict(entry);
    }
    return undone;
  }

  /** Whether the row references a UNIQUE value that no row has. Its former row may be unknown. */
  boolean lacksValue(RowImage child) {
    return checks.lacksParent(child, parent -> false);
  }

  /** The last resort for an old child whose reference cannot be cleared. */
  private boolean undoDelete(Orphan orphan, RowImage parent) {
    return orphan.replacement().isEmpty() && restoreParent(orphan, parent);
  }

  /**
   * An old child has no parent to return to. It loses the reference, follows this parent to its new
   * key, or gets it back.
   */
  void detach(Orphan orphan) {
    RowImage child = tx.row(orphan.child()).stored().orElse(orphan.child());
    boolean nullable = orphan.replacement().contains(SqliteValue.Null.NULL);
    if (orphan.remedy() != Remedy.REPORT
        && !(nullable && repoint(child, orphan.places(), orphan.replacement()))
        && presentKey(orphan).filter(key -> repoint(child, orphan.places(), key)).isEmpty()) {
      var unused = restoreParent(orphan, orphan.parent());
    }
  }

  private boolean restoreParent(Orphan orphan, RowImage parent) {
    long position = entry(orphan, orphan.child()).position(); // the same on all nodes
    Conflict entry = new Conflict(parent.keyOnly(), writer(parent), 0, position, Reason.DELETED);
    boolean undone = successor(parent.keyOnly()).isEmpty() && moves.undoDelete(parent);
    if (undone) {
      tx.conflict(entry);
    }
    return undone;
  }

  private Conflict log(Orphan orphan, RowImage child) {
    Conflict entry = entry(orphan, child.plain());
    tx.conflict(entry);
    return entry;
  }

  /**
   * Each node meets an orphan at another moment, but all know the position of the earlier of the
   * two writes. An entry there is the same on all of them.
   */
  private Conflict entry(Orphan orphan, RowImage child) {
    long parentAt = loggedAt.getOrDefault(orphan.parent().keyHash(), writtenAt(orphan.parent()));
    int loser = writer(child);
    return new Conflict(
        child,
        loser,
        writer(orphan.parent()) == loser ? 0 : writer(orphan.parent()),
        Math.min(parentAt, writtenAt(child)),
        Reason.ORPHANED);
  }

  private long writtenAt(RowImage row) {
    WriterEntry writer = window.lastWriter(row.keyHash());
    return writer == null || tx.row(row).pending().isPresent()
        ? cause.position()
        : writer.position();
  }

  /** The node whose application has written the row last; 0 if it is not known. */
  int writer(RowImage image) {
    ReplicaRow row = tx.row(image);
    return row.pending().isPresent() && !target.isRepair(row)
        ? cause.self()
        : window.originOf(image);
  }

  /**
   * The row has lost these UNIQUE values, and the children that its writer gave them go with it.
   */
  void undone(RowImage lost) {
    if (!checks.any() || !checks.isReferencedByValue(lost)) {
      return;
    }
    for (Orphan orphan : checks.childrenOf(List.of(lost), parent -> true)) {
      if (!orphan.toPrimaryKey() && writer(orphan.child()) == cause.origin()) {
        newValues(orphan).ifPresent(values -> follow(orphan, values));
      }
    }
  }

  /** The child's parent has returned to these values. */
  void follow(Orphan orphan, List<SqliteValue> values) {
    tx.row(orphan.child())
        .stored()
        .filter(child -> hasReference(child, orphan) && !repoint(child, orphan.places(), values))
        .ifPresent(child -> keep(orphan));
  }

  /** The child stays with another row than its own. */
  void keep(Orphan orphan) {
    target.notUndone(log(orphan, orphan.child()));
  }

  /** Gives a reference other values; false if a constraint refuses them. */
  private boolean repoint(RowImage child, List<Integer> places, List<SqliteValue> reference) {
    return replace(child, withReference(child, places, reference));
  }

  private RowImage withReference(
      RowImage child, List<Integer> places, List<SqliteValue> reference) {
    List<SqliteValue> all = new ArrayList<>(child.key());
    all.addAll(child.values());
    for (int i = 0; i < places.size(); i++) {
      all.set(places.get(i), reference.get(i));
    }
    List<SqliteValue> key = List.copyOf(all.subList(0, child.key().size()));
    RowImage changed = child.with(List.copyOf(all.subList(key.size(), all.size())));
    return key.equals(child.key()) ? changed : tx.under(changed, key);
  }

  /** Stores another version of a row, which may have another key. */
  private boolean replace(RowImage child, RowImage changed) {
    if (changed.key().equals(child.key())) {
      return repairs.write(changed);
    }
    ReplicaRow there = tx.row(changed);
    if (there.stored().isPresent() || there.parked().isPresent()) {
      return false;
    }
    repairs.delete(child); // it may have the same unique values
    if (!repairs.write(there.image())) {
      var unused = repairs.write(child);
      return false;
    }
    displaced(child);
    earlier.add(there.image().keyOnly());
    unchecked.add(there.image());
    return true;
  }

  private void delete(RowImage child) {
    repairs.delete(child);
    displaced(child);
  }
}
