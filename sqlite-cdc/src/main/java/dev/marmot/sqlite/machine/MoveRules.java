package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Moved;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowMove;
import dev.marmot.sqlite.RowRefusedException;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * What follows for the file of this node when rows get other keys
 * (docs/internals/protocol.md#rows-that-move). Confined to the applier thread.
 */
final class MoveRules {
  private final ApplyTransaction tx;
  private final WriterWindow window;
  private final ProtocolRules rules;

  MoveRules(ApplyTransaction tx, WriterWindow window, ProtocolRules rules) {
    this.tx = tx;
    this.window = window;
    this.rules = rules;
  }

  /**
   * Before the rows of their change set are written.
   *
   * @param changes as it was captured
   * @param own whether this very file has the rows under their old keys
   */
  void apply(List<Moved> moved, ChangeSet changes, boolean own, long position) {
    List<RowMove> moves = new ArrayList<>(moved.size());
    for (Moved row : moved) {
      RowImage from = row.from();
      RowMove move =
          new RowMove(
              changes.origin(),
              changes.file(),
              from.table(),
              from.rowid().orElseThrow(),
              row.to().rowid().orElseThrow(),
              position);
      tx.move(move);
      moves.add(move);
      if (!from.shape().rowidKey() && !from.tombstone() && rules.keep(Rule.NEW_KEYS_ARE_TOLD)) {
        tell(row, changes, position);
      }
    }
    if (own && !moves.isEmpty()) {
      if (rules.keep(Rule.PENDING_REFERENCES_FOLLOW)) {
        tx.followReferences(moves);
      }
      if (rules.keep(Rule.ORIGIN_MOVES_ITS_ROWS)) {
        moved.forEach(
            row ->
                move(
                    tx.row(row.from()),
                    row.to(),
                    pending -> pending.moveTo(row.to(), changes.maxSeq()),
                    changes.origin(),
                    position));
      }
      if (rules.keep(Rule.PENDING_KEYS_FOLLOW)) {
        tx.followKeys(moves, changes.maxSeq())
            .forEach(
                row ->
                    move(
                        tx.row(row.from()),
                        row.to(),
                        pending -> pending.rekey(row.to()),
                        changes.origin(),
                        position));
      }
    }
  }

  /** Somebody may have seen the old key, which is that of another row now. */
  private void tell(Moved row, ChangeSet changes, long position) {
    RowImage from = row.from();

    tx.conflict(
        new Conflict(
            new RowImage(from.shape(), from.key(), from.values(), false, false, from.keyHash()),
            changes.origin(),
            window.originOf(from),
            position,
            Reason.RENUMBERED,
            Optional.of(row.to().keyOnly())));
  }

  /** At the origin the row stands under the old key, and hides what the order log has there. */
  private void move(
      ReplicaRow row, RowImage to, Consumer<ReplicaRow> moving, int self, long position) {
    if (row.pending().isEmpty()) {
      return;
    }
    Optional<RowImage> hidden = row.hidden();
    row.unhide();
    row.unskip();
    // An application may have given the new key to a row of its own: that one loses, as elsewhere.
    Optional<RowImage> taken = tx.row(to).stored();
    taken
        .filter(image -> tx.row(image).pending().isPresent()) // the mirror logs an ordered one
        .map(image -> new Conflict(image.plain(), self, self, position, Reason.INSERTED_TWICE))
        .ifPresent(tx.merging()::logPending);
    taken.ifPresent(image -> tx.row(image).delete());
    moving.accept(row);
    taken.ifPresent(image -> tx.row(image).hide());
    hidden.filter(image -> !image.tombstone()).ifPresent(image -> defer(tx.row(image), position));
  }

  private void defer(ReplicaRow row, long position) {
    tx.merging().deferrals().defer(row, position);
  }

  /** What the order log has under a key that is not pending any more. */
  void comeBack(RowImage image, long position) {
    ReplicaRow row = tx.row(image);
    int origin = window.originOf(image);
    try {
      if (row.colliders().isEmpty() && !row.awaitsParent()) {
        PlainWrites.store(row, origin);
      } else {
        defer(row, position); // a pending row is in its way
      }
    } catch (RowRefusedException e) {
      row.hold(origin, e.reason());
    }
  }
}
