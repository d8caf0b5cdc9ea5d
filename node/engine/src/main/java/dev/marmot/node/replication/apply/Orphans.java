package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.MergeTarget;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Two nodes have inserted different rows under one key that their applications supplied, so neither
 * can move. What references the earlier row goes to the conflict log with it, unless it is an older
 * row of a table that merges. Nodes may find different rows; each sends what it removes. Confined
 * to one change set.
 */
final class Orphans {
  private final WriterWindow window;
  private final ChangeSet changes;
  private final Collisions collisions;
  private final int self;
  private final Optional<MergeTarget> merging;
  private @Nullable Set<Long> arriving;

  Orphans(
      ApplyTransaction tx,
      WriterWindow window,
      ChangeSet changes,
      Collisions collisions,
      int self) {
    this.merging = tx.merging();
    this.window = window;
    this.changes = changes;
    this.collisions = collisions;
    this.self = self;
  }

  /** Whether the image is of a row that was certainly new, and keeps its key. */
  static boolean displaces(RowImage image) {
    return image.ownership() != RowImage.KeyOwnership.NONE
        && !image.movable()
        && !image.tombstone();
  }

  /**
   * Call before the rows of the change set are written.
   *
   * @param row whose image {@link #displaces} a row that its origin had not seen
   */
  void of(ReplicaRow row, boolean own) {
    Optional<RowImage> earlier = earlier(row, own);
    if (earlier.isEmpty()) {
      return;
    }
    Deque<ReplicaRow> found = new ArrayDeque<>(row.dependents());
    if (!own && row.pending().isPresent() && row.colliders().isEmpty()) {
      // This node's next change would bring the earlier row back, above the children of the later
      // one.
      collisions.lost(earlier.get(), Conflict.Reason.INSERTED_TWICE);
      RowWrites.store(row, changes.origin());
      row.send();
      merging.ifPresent(target -> target.forgetLocalWrites(row));
    }
    while (!found.isEmpty()) {
      ReplicaRow child = found.removeFirst();
      if (child.stored().isEmpty() || !belongsToEarlier(child, own)) {
        continue;
      }
      Optional<MergeTarget> target = merging.filter(it -> it.merges(child.image().table()));
      if (target.isEmpty()) {
        found.addAll(child.dependents());
        remove(child);
      } else if (isNew(child, row, target.get())) {
        found.addAll(child.dependents());
        remove(child);
      } else {
        target.get().notUndone(collisions.keptOrphan(child.image(), loser(child)));
      }
    }
  }

  /** The different row that the image replaces. */
  private Optional<RowImage> earlier(ReplicaRow row, boolean own) {
    return (own ? row.hidden() : row.stored())
        .filter(it -> !it.tombstone() && !it.sameContent(row.image()));
  }

  private boolean belongsToEarlier(ReplicaRow child, boolean own) {
    if (child.pending().isPresent()) {
      return !own;
    }
    if (arriving == null) {
      arriving = changes.rows().stream().map(RowImage::keyHash).collect(Collectors.toSet());
    }
    return !arriving.contains(child.image().keyHash())
        && window.originOf(child.image()) != changes.origin();
  }

  private int loser(ReplicaRow child) {
    return child.pending().isPresent() ? self : window.originOf(child.image());
  }

  /** Whether the child was inserted with the earlier parent, or after it. */
  private boolean isNew(ReplicaRow child, ReplicaRow parent, MergeTarget target) {
    return window.insertedInOrder(parent.image(), child.image())
        || (child.pending().isPresent() && target.inserts(child, false));
  }

  private void remove(ReplicaRow child) {
    boolean pending = child.pending().isPresent();
    collisions.orphaned(child.image(), loser(child));
    child.delete();
    if (pending) {
      // Only the first keeps the key pending if its insert is ordered in this same transaction.
      merging
          .filter(target -> target.merges(child.image().table()))
          .ifPresentOrElse(target -> target.send(child), child::send);
    } else {
      child.resend();
    }
  }
}
