package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.WriteResult;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.ForeignKeyChecks;
import dev.marmot.sqlite.ForeignKeyChecks.Orphan;
import dev.marmot.sqlite.ForeignKeyChecks.Remedy;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowRefusedException;
import dev.marmot.sqlite.SqliteValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Repairs the orphans that concurrent writes leave in this file, by local writes in the same
 * transaction (docs/internals/merging.md#foreign-keys). Confined to one change set or snapshot.
 */
final class ForeignKeyRepair {
  /** A survivor can be displaced in turn. */
  private static final int MOST_SURVIVORS = 8;

  private final ApplyTransaction tx;
  private final MergeTarget target;
  private final ForeignKeyChecks checks;
  private final WriterWindow window;
  private final Cause cause;
  private final boolean enabled;
  private final List<RowImage> removed = new ArrayList<>();
  private final List<RowImage> written = new ArrayList<>();

  /** Rows that are new in this file, although no application has seen them with their parents. */
  private final List<RowImage> unchecked = new ArrayList<>();

  /** Key hashes of removed rows whose children are all concurrent with the removal. */
  private final Set<Long> contested = new HashSet<>();

  private final List<Conflict> guessed = new ArrayList<>();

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
  ForeignKeyRepair(ApplyTransaction tx, WriterWindow window, Cause cause, boolean concurrent) {
    this.tx = tx;
    this.target = tx.merging().orElseThrow();
    this.checks = target.foreignKeys();
    this.window = window;
    this.cause = cause;
    this.enabled = concurrent && target.keeps(MergeRule.REPAIR) && checks.any();
  }

  /** Call before the row is deleted. */
  void removing(ReplicaRow row, boolean lost) {
    if (enabled && checks.isReferenced(row.image())) {
      row.stored()
          .or(() -> row.parked().map(parked -> tx.row(parked.image()).image()))
          .ifPresent(lost ? this::displaced : this::removed);
    }
  }

  /** A row has left the file, because another node deleted it. */
  void removed(RowImage row) {
    if (enabled) {
      removed.add(row);
    }
  }

  /** The same where no application has deleted it here or there. */
  void displaced(RowImage row) {
    removed(row);
    contested.add(row.keyHash());
  }

  void written(RowImage row) {
    if (enabled) {
      written.add(row);
    }
  }

  /** A row that this file had kept away; its parents may have been deleted here meanwhile. */
  void revealed(RowImage row) {
    if (enabled) {
      unchecked.add(row);
    }
  }

  /** Call after all rows are written. */
  void run() {
    for (RowImage row : List.copyOf(written)) {
      for (Orphan orphan : checks.missingParentsOf(row)) {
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
      List<Orphan> orphans = checks.childrenOf(List.copyOf(removed));
      removed.clear();
      for (Orphan orphan : orphans) {
        if (contested.contains(orphan.parent().keyHash())
            || isPending(orphan.child())
            || isUnseen(orphan.child())) {
          repair(orphan);
        }
      }
    }
  }

  private boolean wasRemoved(RowImage parent) {
    return tx.row(parent).pending().isPresent() || window.lastWriter(parent.keyHash()) != null;
  }

  private boolean isPending(RowImage row) {
    return !target.keeps(MergeRule.REPAIR_ONLY_CONCURRENT)
        || (!cause.own() && tx.row(row).pending().isPresent());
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
    if (!tx.row(parent).hasUniqueIndexes()) {
      return Optional.empty();
    }
    boolean local = cause.own() || cause.isSnapshot();
    return checks.displacement(
        parent, Math.max(endOfEarlierRows(parent), local ? -1 : cause.base()));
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

  /** The children that were deleted although their schema does not cascade. */
  List<Conflict> guessed() {
    return guessed;
  }

  /** Its children are checked by the next {@link #run}. */
  void repair(Orphan orphan) {
    Optional<RowImage> child =
        tx.row(orphan.child()).stored().filter(it -> it.shape().equals(orphan.child().shape()));
    if (child.isEmpty()) {
      return;
    }
    RowImage parent = orphan.parent();
    for (int i = 0; i < MOST_SURVIVORS; i++) {
      Optional<Conflict> displaced = displacement(parent);
      if (displaced.isEmpty()) {
        orphaned(orphan, child.get());
        return;
      }
      Optional<RowImage> survivor =
          displaced
              .get()
              .now()
              .filter(it -> orphan.toPrimaryKey() && target.keeps(MergeRule.FOLLOW_SURVIVOR));
      if (survivor.isEmpty()) {
        break;
      }
      ReplicaRow there = tx.row(survivor.get());
      parent = there.image();
      if (there.stored().isPresent() || there.parked().isPresent()) {
        if (!repoint(child.get(), orphan.places(), parent.key())) {
          var unused = log(child.get());
          delete(child.get(), true);
        }
        return;
      }
    }
    var unused = log(child.get()); // it is kept: it must not pass to a row that differs
  }

  private void orphaned(Orphan orphan, RowImage child) {
    Conflict entry = log(child);
    if (orphan.remedy() == Remedy.REPORT
        || (orphan.remedy() == Remedy.REPLACE
            && repoint(child, orphan.places(), orphan.replacement()))) {
      return;
    }
    delete(child, false);
    if (orphan.remedy() != Remedy.CASCADE) {
      guessed.add(entry);
    }
  }

  private Conflict log(RowImage child) {
    WriterEntry writer = window.lastWriter(child.keyHash());
    int loser =
        tx.row(child).pending().isPresent() ? cause.self() : writer == null ? 0 : writer.origin();
    Conflict entry =
        new Conflict(
            child.plain(),
            loser,
            loser == cause.origin() ? 0 : cause.origin(),
            cause.position(),
            Reason.ORPHANED);
    tx.conflict(entry);
    return entry;
  }

  /** Gives a reference other values; false if the row would then duplicate another one. */
  private boolean repoint(RowImage child, List<Integer> places, List<SqliteValue> reference) {
    List<SqliteValue> all = new ArrayList<>(child.key());
    all.addAll(child.values());
    for (int i = 0; i < places.size(); i++) {
      all.set(places.get(i), reference.get(i));
    }
    List<SqliteValue> key = List.copyOf(all.subList(0, child.key().size()));
    RowImage changed = child.with(List.copyOf(all.subList(key.size(), all.size())));
    boolean moves = !key.equals(child.key());
    ReplicaRow there = tx.row(moves ? tx.under(changed, key) : changed);
    try {
      if ((moves && (there.stored().isPresent() || there.parked().isPresent()))
          || !there.parkedColliders().isEmpty()
          || there.colliders().stream()
              .anyMatch(other -> other.image().keyHash() != child.keyHash())) {
        return false;
      }
      if (moves) {
        delete(child, false);
        unchecked.add(there.image());
      }
      makePending(there);
      return there.write() instanceof WriteResult.Stored;
    } catch (RowRefusedException e) {
      return false; // the caller logs and deletes it
    }
  }

  /**
   * @param duplicate another node may not have the other row yet, and keep this one in its place;
   *     so this delete yields
   */
  private void delete(RowImage child, boolean duplicate) {
    ReplicaRow row = tx.row(child);
    if (duplicate && row.pending().isEmpty()) {
      row.resend();
    } else {
      makePending(row);
    }
    row.delete();
    displaced(child);
  }

  private void makePending(ReplicaRow row) {
    if (row.pending().isEmpty()) {
      RowImage ordered = row.stored().orElse(row.image().keyOnly());
      tx.row(ordered).hide();
      row.skip();
      target.keepSeen(row, ordered);
    }
    target.send(row);
  }
}
