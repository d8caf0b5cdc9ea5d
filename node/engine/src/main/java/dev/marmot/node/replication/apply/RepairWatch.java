package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.ForeignKeyChecks;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.UnrepairedRows;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the violations that one entry leaves in the mirror because of concurrent writes. Orphans
 * that an application makes by itself do not count. A function of the order log, so that all nodes
 * have the same feed. Confined to that entry.
 */
final class RepairWatch {
  private static final int PAGE_ROWS = 100;

  private final ApplyTransaction tx;
  private final WriterWindow window;
  private final UnrepairedRows unrepaired;
  private final Plan.Entry entry;
  private final ForeignKeyChecks checks;
  private final Optional<ChangeSet> first;
  private final boolean concurrent;

  /**
   * Key hashes of its repairs and whole updates, of the rows whose origin had kept another write
   * away, and of those that may overwrite a referenced value unseen.
   */
  private final Set<Long> contested = new HashSet<>();

  private final List<RowImage> parents = new ArrayList<>();

  /** While any row awaits a repair, the origin may have deferred rows that its base includes. */
  private boolean waiting;

  /** Call before the entry is applied. */
  RepairWatch(
      ApplyTransaction tx, WriterWindow window, UnrepairedRows unrepaired, Plan.Entry entry) {
    this.tx = tx;
    this.window = window;
    this.unrepaired = unrepaired;
    this.entry = entry;
    this.checks = tx.merging().orElseThrow().foreignKeys();
    List<ChangeSet> all =
        entry.actions().stream()
            .flatMap(it -> it.written().stream())
            .filter(ChangeSet::validated)
            .toList();
    for (ChangeSet changes : all) {
      for (RowImage row : changes.rows()) {
        if (row.over()
            || row.isRepair()
            || row.edit().isWhole()
            || (window.isUnseen(changes, row, ProtocolRules.ALL)
                && checks.isReferencedByValue(row))) {
          contested.add(row.keyHash());
        }
      }
    }
    this.first = all.stream().findFirst();
    this.concurrent = first.filter(window::hasUnseen).isPresent() || !contested.isEmpty();
    this.waiting = unrepaired.since().isPresent();
    if (first.isPresent()) {
      unrepaired.watch(this::changed);
    }
  }

  private void changed(RowImage before, RowImage after) {
    if ((concurrent || waiting)
        && !after.tombstone()
        && checks.lacksParent(after, parent -> race(after, parent))
        && (before.tombstone() || hasMoved(before, after))) {
      unrepaired.add(after, entry.index());
    }
    if (after.tombstone()
        ? checks.isReferenced(after)
        : !before.tombstone() && checks.isReferencedByValue(after)) {
      parents.add(before);
      if (parents.size() == PAGE_ROWS) {
        checkChildren();
      }
    }
  }

  private boolean hasMoved(RowImage before, RowImage after) {
    List<Integer> references = checks.references(after);
    return !before.shape().equals(after.shape())
        || RowPatches.differing(before, after).stream()
            .anyMatch(it -> references.contains(it + after.key().size()));
  }

  private void checkChildren() {
    if (concurrent || waiting) {
      checks.childrenOf(parents).stream()
          .filter(it -> race(it.parent(), it.child()))
          .forEach(it -> unrepaired.add(it.child(), entry.index()));
    }
    parents.clear();
  }

  /** Whether the origin may have written one row without knowing the other as it is. */
  private boolean race(RowImage written, RowImage other) {
    return waiting
        || contested.contains(written.keyHash())
        || contested.contains(other.keyHash())
        || window.isUnseen(first.orElseThrow(), other, ProtocolRules.ALL);
  }

  /** Call after the entry is applied. */
  void finish() {
    if (first.isPresent()) {
      noteRejected();
      checkChildren();
    }
    for (Plan.Action action : entry.actions()) {
      if (action instanceof Plan.Action.Fire fire && fire.fence().hasReleaseFeed()) {
        unrepaired.removeUpTo(fire.fence().getReleaseFeed());
      }
    }
    unrepaired.removeWhile(key -> isValid(tx.row(key)));
  }

  /** The rows that have lost a UNIQUE value here are the newest rejected ones. */
  private void noteRejected() {
    List<Held> page = tx.heldBefore(Long.MAX_VALUE, 1);
    while (!page.isEmpty() && window.positionOf(page.get(0).image()) == entry.index()) {
      unrepaired.add(page.get(0).image(), entry.index());
      waiting |= page.get(0).contested();
      page = tx.heldBefore(page.get(0).id(), 1);
    }
  }

  private boolean isValid(ReplicaRow row) {
    return row.held().filter(Held::contested).isEmpty()
        && row.stored().filter(it -> checks.lacksParent(it, parent -> true)).isEmpty();
  }
}
