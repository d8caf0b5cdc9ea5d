package dev.marmot.node.replication.apply;

import com.google.common.base.Suppliers;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.ForeignKeyChecks;
import dev.marmot.sqlite.ForeignKeyChecks.Orphan;
import dev.marmot.sqlite.InstallTransaction;
import dev.marmot.sqlite.InstallTransaction.PendingKey;
import dev.marmot.sqlite.InstallTransaction.Since;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowList;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Treats the rows of a snapshot as other nodes' writes under the pending keys of tables that merge
 * (docs/internals/merging.md#snapshots). Confined to one installation.
 */
final class InstallMerging {
  // What is known of a kept row.
  private static final int HAS_BASE = 1;
  private static final int INSERTS = 2;

  private static final int PAGE_ROWS = 1_000;

  private final InstallTransaction install;
  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final WriterWindow writers;
  private final ForeignKeyRepair.Cause cause;
  private final LastApplied own;
  private final EarlierVersions earlier;
  private final InstallKeyChanges keys;

  /** For each pending key that another node has written, what its local row is based on. */
  private final RowList kept;

  private final RowList parents;
  private final RowList children;

  /** Local rows whose resends were cancelled; they may hold writes that no trigger saw. */
  private final List<RowImage> overridden = new ArrayList<>();

  private Set<List<Long>> formerOrphans = Set.of();

  /**
   * @param writers the writer window of the snapshot
   * @param own the newest change set of this file in the snapshot
   */
  InstallMerging(
      InstallTransaction install,
      ApplyTransaction tx,
      WriterWindow writers,
      ForeignKeyRepair.Cause cause,
      LastApplied own) {
    this.install = install;
    this.tx = tx;
    this.target = tx.merging().orElseThrow();
    this.writers = writers;
    this.cause = cause;
    this.own = own;
    this.kept = install.newList();
    this.parents = install.newList();
    this.children = install.newList();
    this.earlier = new EarlierVersions(tx, writers, cause);
    this.keys = new InstallKeyChanges(tx, writers, cause);
  }

  /** Call first, unless the rows of this file are in doubt. */
  void keepUnseenWrites() {
    if (writers.start() <= cause.base() + 1 && target.repairsYield()) {
      Supplier<Map<Long, Since>> writes =
          Suppliers.memoize(() -> writers.writesAfter(cause.base()));
      install.keepUnseenWrites(
          cause.base(), hash -> writes.get().getOrDefault(hash, Since.UNWRITTEN));
    }
  }

  /**
   * Call while the keys of the own change sets in the snapshot are still pending. Their deletes may
   * have orphaned moved rows, whose former parents only this file still has.
   */
  void beforeSettling() {
    ForeignKeyChecks checks = target.foreignKeys();
    if (checks.any()) {
      install.forEachPending(key -> noteParent(install.local(key)));
    }
  }

  private void noteParent(RowImage row) {
    if (row.tombstone() && target.foreignKeys().isReferenced(row)) {
      parents.add(row, 0);
    }
  }

  /**
   * Call for each pending key.
   *
   * @param shadow stores what the snapshot has under the key, if another node may have written it
   */
  void pending(PendingKey key, BooleanSupplier shadow) {
    if (!target.merges(key.key().table())) {
      var unused = shadow.getAsBoolean();
      return;
    }
    ReplicaRow row = tx.row(install.local(key));
    Optional<RowImage> seen = target.seenAfter(row, own.maxSeq());
    target.ownApplied(own.maxSeq(), own.newest().seq());
    RowState.Local local = RowState.Local.of(target, row, seen);
    boolean untouched = target.isUntouched(row);
    if (!shadow.getAsBoolean()) {
      if (target.mayHaveUnseenWrites(row)) {
        row.stored().ifPresent(overridden::add);
      }
      return;
    }
    if (row.image().tombstone()) {
      noteParent(row.image());
      if (seen.filter(RowImage::tombstone).isEmpty()) {
        keys.note(row);
      }
    } else if (target.foreignKeys().any()) {
      children.add(row.image().keyOnly(), 0);
    }
    if (untouched && target.isUntouched(row)) {
      if (seen.isEmpty() || seen.get().tombstone() || !differs(key, row, seen.get())) {
        return;
      }
      row.skip(); // it was displaced, or written before the window begins
    }
    kept.add(
        seen.orElse(row.image().keyOnly()),
        (seen.isPresent() ? HAS_BASE : 0) | (local.inserts() ? INSERTS : 0));
  }

  private boolean differs(PendingKey key, ReplicaRow row, RowImage seen) {
    install.hide(key);
    boolean same =
        row.hidden().map(hidden -> tx.row(hidden).image()).filter(seen::sameContent).isPresent();
    if (same) {
      row.unhide();
    }
    return !same;
  }

  /** Call before the other rows are replaced. */
  void before() {
    // A displaced row stays here while it is pending, and may have got children meanwhile.
    target.shadowedTombstones().forEach(this::noteParent);
    if (target.foreignKeys().any()) {
      StoredKeyChanges changed = new StoredKeyChanges(writers, target.foreignKeys(), cause.base());
      parents.forEachPage(
          PAGE_ROWS,
          page -> {
            for (RowImage child : target.foreignKeys().arrivingChildrenOf(page)) {
              earlier.add(child);
              changed
                  .predecessor(child)
                  .flatMap(key -> tx.row(key).stored())
                  .ifPresent(before -> earlier.rekeyed(before, child));
            }
          });
    }
    formerOrphans = orphans().stream().map(InstallMerging::identity).collect(Collectors.toSet());
  }

  /**
   * The orphans in which a write of this node takes part; the others are being repaired by other
   * nodes.
   */
  private List<Orphan> orphans() {
    ForeignKeyChecks checks = target.foreignKeys();
    if (!checks.any()) {
      return List.of();
    }
    List<Orphan> found = new ArrayList<>();
    parents.forEachPage(PAGE_ROWS, page -> found.addAll(checks.childrenOf(page)));
    children.forEach(
        (key, tag) -> found.addAll(checks.missingParentsOf(tx.row(key).stored().orElse(key))));
    return found;
  }

  private static List<Long> identity(Orphan orphan) {
    return List.of(orphan.child().keyHash(), orphan.parent().keyHash());
  }

  /** Call after that, when the conflict log has the snapshot's entries. */
  void after() {
    overridden.forEach(this::logIfReplaced);

    Repairs repairs = new Repairs(tx, target, target.repairsYield());
    ForeignKeyRepair repair = new ForeignKeyRepair(repairs, earlier, writers, cause, true);
    keys.decide(repairs, repair);
    PendingRebase rebase = new PendingRebase(tx, target, cause.self(), repair, null);
    kept.forEach(
        (base, tag) -> {
          RowState.Local local =
              new RowState.Local((tag & HAS_BASE) == 0 ? null : base, (tag & INSERTS) != 0, false);
          Optional<ReplicaRow> row = tx.row(base).hidden().map(it -> tx.row(it.content()));
          WriterEntry replacer =
              writers.unseenReplacer(base.keyHash(), cause.base(), cause.self(), cause.file());
          if (row.isPresent() && replacer != null) {
            rebase.afterForeign(
                row.get(), local, replacer.sort(), replacer.origin(), replacer.position());
          } else if (row.isPresent()) {
            rebase.afterForeign(
                row.get(), local, WriterEntry.Sort.UPDATED_WHOLE, 0, cause.position());
          }
        });
    orphans().stream()
        .filter(orphan -> !formerOrphans.contains(identity(orphan)))
        .forEach(repair::repair);
    repair.run();
  }

  private void logIfReplaced(RowImage local) {
    Optional<RowImage> now = tx.row(local).stored();
    if (now.filter(local::sameContent).isEmpty()) {
      Conflict.Reason reason =
          now.isEmpty() ? Conflict.Reason.DELETED : Conflict.Reason.OVERWRITTEN;
      target.logPending(
          new Conflict(
              local.plain(),
              cause.self(),
              writers.originOf(local),
              writers.positionOf(local),
              reason));
    }
  }
}
