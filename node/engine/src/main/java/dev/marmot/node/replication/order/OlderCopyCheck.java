package dev.marmot.node.replication.order;

import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.sqlite.EpochNumber;
import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.function.LongToIntFunction;

/**
 * Finds out that the SQLite file was set back to an older copy of itself, by what it has sent
 * itself before this start. Immutable.
 *
 * <p>What is sent is durable here before (docs/internals/protocol.md#origin), and with it its
 * change log rows; so not even a power loss explains a change log without them. Going on would take
 * new writes of the application for those that were sent already. A copy that was filled up again
 * has other marks in its change log.
 *
 * @param self this node's id
 * @param state what the file says at this start
 * @param newestSeq its newest change log row then
 * @param marks the number that was drawn for a row of its change log; 0 when the row is not there
 * @param formerEpoch the newest epoch of earlier starts
 * @param opened which epochs of this node its directory has opened: those newer than the former one
 *     are this process's own
 * @param foreign which epochs of this node its directory did not open
 */
public record OlderCopyCheck(
    int self,
    ReplicaState state,
    long newestSeq,
    LongToIntFunction marks,
    long formerEpoch,
    LongPredicate opened,
    LongPredicate foreign) {
  /**
   * What proves that another life has run under this number, and this directory knows nothing of
   * it. Then the raft logs were set back, too, with all that this node had voted and acknowledged.
   */
  public static String foreign(int self, long epoch) {
    return olderDirectory(
        self,
        "the cluster has seen its epoch %s, which this directory does not record"
            .formatted(EpochNumber.text(epoch)));
  }

  /** The same, with the proof. */
  public static String olderDirectory(int self, String proof) {
    return ("cannot continue: the raft directory of node %d is an older copy of itself, or another"
            + " server runs as node %d (%s): later writes would be lost silently, and its votes"
            + " are lost; put the newest raft directory and SQLite file back together, or set the"
            + " raft directory aside and start with --join HOST:PORT --replace --adopt to come"
            + " back with the rows of the cluster (a copy of the file is kept)")
        .formatted(self, self, proof);
  }

  /** The proof, in words; empty when the entry is none. */
  public Optional<String> proof(OrderLogEntry entry) {
    return foreignEpoch(entry).or(() -> laterRecord(entry));
  }

  private Optional<String> foreignEpoch(OrderLogEntry entry) {
    return entry.getItemsList().stream()
        .filter(item -> originOf(item) == self && foreign.test(epochOf(item)))
        .findFirst()
        .map(item -> foreign(self, epochOf(item)));
  }

  private static int originOf(OrderItem item) {
    return item.hasEpoch() ? item.getEpoch().getOrigin() : item.getRecord().getId().getOrigin();
  }

  private static long epochOf(OrderItem item) {
    return item.hasEpoch() ? item.getEpoch().getEpoch() : item.getRecord().getId().getEpoch();
  }

  private Optional<String> laterRecord(OrderLogEntry entry) {
    return entry.getItemsList().stream()
        .filter(OrderItem::hasRecord)
        .map(OrderItem::getRecord)
        .filter(record -> record.getId().getOrigin() == self)
        .flatMap(
            record ->
                sent(
                    record.getId().getEpoch(),
                    record.getFile(),
                    new LogRow(record.getNewestSeq(), record.getMark()))
                    .stream())
        .findFirst();
  }

  /**
   * The same for a snapshot.
   *
   * @param last what of this node is applied in the snapshot
   */
  public Optional<String> proof(LastApplied last) {
    return foreign.test(last.epoch())
        ? Optional.of(foreign(self, last.epoch()))
        : sent(last.epoch(), last.file(), last.newest());
  }

  /** What an earlier start sent of this file, and is not there. */
  private Optional<String> sent(long epoch, long file, LogRow row) {
    if (isOwn(epoch) || file != state.file()) {
      return Optional.empty();
    }
    if (row.seq() > newestSeq) {
      return Optional.of(text("it had row %d when it sent".formatted(row.seq())));
    }
    int here = row.mark() == 0 ? 0 : marks.applyAsInt(row.seq());
    return here == 0 || here == row.mark()
        ? Optional.empty()
        : Optional.of(text("it had another row %d when it sent".formatted(row.seq())));
  }

  /** Whether the entry begins this process's own epoch: nothing of earlier ones counts after it. */
  public boolean isOver(OrderLogEntry entry) {
    return entry.getItemsList().stream()
        .filter(OrderItem::hasEpoch)
        .map(OrderItem::getEpoch)
        .anyMatch(
            epoch ->
                epoch.getOrigin() == self
                    && EpochNumber.isDrawn(epoch.getEpoch())
                    && isOwn(epoch.getEpoch()));
  }

  /** Another life may have opened newer ones, of which this directory knows nothing. */
  private boolean isOwn(long epoch) {
    return epoch > formerEpoch && opened.test(epoch);
  }

  private String text(String proof) {
    return ("cannot continue: the SQLite file of node %d is an older copy of itself (it is at"
                + " position")
            .formatted(self)
        + (" %d with change log row %d, but %s): the missing changes would be lost silently; put"
                + " the newest")
            .formatted(state.position(), newestSeq, proof)
        + " file back, or start with --adopt to take the rows of the cluster";
  }
}
