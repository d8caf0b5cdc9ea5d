package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.KeyReference.NewKeys;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.RowMove;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.install.InstallTransaction;
import dev.marmot.sqlite.apply.install.InstallTransaction.PendingKey;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * What a snapshot does to the rows and the bookkeeping of this node
 * (docs/internals/protocol.md#install). Confined to the applier thread.
 */
final class InstallRules {
  private final InstallTransaction tx;
  private final WriterWindow writers;
  private final int self;
  private final ProtocolRules rules;

  /**
   * @param writers the writer window of the snapshot
   */
  InstallRules(InstallTransaction tx, WriterWindow writers, int self, ProtocolRules rules) {
    this.tx = tx;
    this.writers = writers;
    this.self = self;
    this.rules = rules;
  }

  /**
   * @param inDoubt whether the rows of this file may not be those of its position
   */
  void install(ReplicaState mine, ReplicaState theirs, boolean inDoubt) {
    LastApplied last = theirs.lastOf(self);
    LastApplied own = last.file() == mine.file() ? last : LastApplied.NONE;
    if (own.maxSeq() > mine.newestOwnSeq()) {
      readOutbox(tx.rows(), own.maxSeq());
    }
    if (rules.keep(Rule.INSTALL_WITH_BOOKKEEPING)) {
      theirs.last().forEach(tx::last);
      theirs.minEpoch().forEach(tx::minEpoch);
      tx.replaceWriters();
      tx.replaceMoves();
    }

    InstallMerging merging = new InstallMerging(tx, writers, self, mine, own);
    if (!inDoubt
        && !mine.writers().hasOneWriter()
        && mine.writers().number() == theirs.writers().number()) {
      merging.keepUnseenWrites();
    }

    if (last.file() == mine.file() && rules.keep(Rule.INSTALL_TRIMS_CHANGE_LOG)) {
      tx.trimChangeLog(last.maxSeq());
    }
    if (rules.keep(Rule.INSTALL_MOVES)) {
      tx.follow(moves(mine), last.maxSeq());
    }

    tx.forEachPending(key -> merging.pending(key, () -> keepLocal(key, mine, theirs)));
    merging.before();
    tx.replaceRows();
    if (theirs.writers().number() > 0) {
      tx.writerTerm(theirs.writers());
    }
    tx.uniteConflicts();
    merging.after(theirs.position());
    tx.position(theirs.term(), theirs.position());
  }

  /** Its rows may have been captured before moves that this file has applied. */
  private void readOutbox(ApplyTransaction rows, long maxSeq) {
    rows.merging()
        .readOutbox(
            maxSeq,
            (sent, base) -> {
              NewKeys keys =
                  (table, key) ->
                      Stream.concat(
                              rows.moveOf(self, table, key).stream(),
                              rows
                                  .moveOf(RowMove.EVICTED, table, key)
                                  .filter(it -> it.file() != self)
                                  .stream())
                          .filter(move -> move.position() > base)
                          .mapToLong(RowMove::to)
                          .findFirst();
              return RowidRules.follow(rows, rules, sent, keys, keys);
            });
  }

  /** Under a key that both name, this file has its own row. */
  private List<RowMove> moves(ReplicaState mine) {
    List<RowMove> moves = new ArrayList<>(tx.movesSince(self, mine.file(), mine.position()));
    if (rules.keep(Rule.INSTALL_EVICTS)) {
      NewKeys own = RowidRules.newKeys(moves);
      tx.evictionsSince(self, mine.position()).stream()
          .filter(it -> own.of(it.table(), it.from()).isEmpty())
          .forEach(moves::add);
    }
    return moves;
  }

  /**
   * The local row stays, since it comes later; what it has not seen is hidden by it.
   *
   * @return whether the key is still pending
   */
  private boolean keepLocal(PendingKey key, ReplicaState mine, ReplicaState theirs) {
    if (writers.lastWriter(key.keyHash()) != null
        && isUnseen(key, mine, theirs)
        && tx.cancelResend(key)) {
      return false;
    }
    boolean unseen = isUnseen(key, mine, theirs);
    if (unseen && rules.keep(Rule.INSTALL_SKIPS)) {
      tx.skip(key);
    }
    if ((unseen || key.hidden()) && rules.keep(Rule.INSTALL_HIDES)) {
      tx.hide(key);
    }
    return true;
  }

  private boolean isUnseen(PendingKey key, ReplicaState mine, ReplicaState theirs) {
    WriterEntry writer = writers.lastWriter(key.keyHash(), self, mine.file());
    if (writer == null) {
      return mine.position() + 1 < theirs.windowStart() && !tx.isUncontested(key);
    }
    boolean own = writer.origin() == self && writer.file() == mine.file();
    return writer.position() > mine.position() && !own;
  }
}
