package dev.marmot.node.replication;

import dev.marmot.node.replication.apply.Planner;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.StateMachine;
import java.util.HashSet;
import java.util.Set;

/**
 * Makes a snapshot of this node while it goes on: a copy of the file without what is pending, then
 * the records that follow, applied to the copy by the ordinary code, until everything that was left
 * out has come back through the order log (docs/internals/protocol.md#install, the donor's part).
 * Meanwhile this node's logs keep what the copy still needs. Confined to one thread, of the
 * caller's choice.
 */
public final class Donation implements AutoCloseable {
  /** What a snapshot is for, which decides about rows that are too large to be sent. */
  public enum Purpose {
    /**
     * For a node that can ask others, too. Refused while there are such rows: this node does not
     * know what the order log has under their keys.
     */
    ANOTHER_NODE,
    /**
     * For a node that nobody else can help. The order log is made to say that nothing is under
     * those keys, so what other nodes may have there goes to the conflict log.
     */
    LAST_RESORT,
    /** For a file to keep: those rows are in it as this node has them. */
    BACKUP
  }

  /**
   * The node that gives.
   *
   * @param position where it says that it stands: the snapshot does not stand before that
   * @param maxRows rows after which a transaction takes no further entry
   */
  public record Donor(
      long position,
      OrderedLogs logs,
      StateMachine machine,
      ChunkIndex chunks,
      int maxRows,
      ProtocolRules rules) {}

  private final Donor donor;
  private final Purpose purpose;
  private final ChunkIndex.Hold hold;
  private final StateMachine.Copy copy;
  private final Planner planner;
  private final Set<Long> withdrawn = new HashSet<>();

  private Donation(Donor donor, Purpose purpose, ChunkIndex.Hold hold, StateMachine.Copy copy) {
    this.donor = donor;
    this.purpose = purpose;
    this.hold = hold;
    this.copy = copy;
    this.planner = new Planner(donor.logs(), donor.chunks(), donor.rules());
  }

  /** Copies the file; takes as long as that takes. */
  public static Donation open(Donor donor, Purpose purpose) {
    if (purpose == Purpose.ANOTHER_NODE) {
      checkNothingHeldBack(donor.machine());
    }
    ChunkIndex.Hold hold = donor.chunks().hold(); // before the copy: nothing after it goes
    try {
      return new Donation(
          donor, purpose, hold, donor.machine().snapshot(purpose == Purpose.BACKUP));
    } catch (RuntimeException e) {
      hold.close();
      throw e;
    }
  }

  /**
   * Rows that no change set will ever write again keep the copy incomplete. Some are found to be
   * too large only after the copy was made.
   */
  private void withdrawLargeRows() {
    if (purpose == Purpose.ANOTHER_NODE) {
      checkNothingHeldBack(donor.machine());
    }
    if (purpose != Purpose.LAST_RESORT) {
      return;
    }
    Set<Long> keyHashes = new HashSet<>(donor.machine().oversizedKeys());
    keyHashes.retainAll(copy.missing());
    keyHashes.removeAll(withdrawn);
    if (!keyHashes.isEmpty() && donor.rules().keep(Rule.WITHDRAW_LARGE_ROWS)) {
      donor.machine().withdraw(keyHashes);
    }
    withdrawn.addAll(keyHashes);
  }

  /** What the order log put under such a key is nowhere in this node's file any more. */
  private static void checkNothingHeldBack(StateMachine machine) {
    int rows = machine.oversizedKeys().size();
    if (rows > 0) {
      throw new IllegalStateException(
          ("cannot make a snapshot of this node: %d of its rows are larger than --max-row-bytes"
                  + " and were never sent, so it does not know what the others have there; take"
                  + " another node's, or let this one send them: make them smaller or raise the limit"
                  + " (see marmot held)")
              .formatted(rows));
    }
  }

  /**
   * Applies to the copy what has come since, as far as it is needed.
   *
   * @return whether the snapshot is complete; if not, step again when more is committed
   * @throws IllegalStateException if the donation cannot be completed, as when this node has
   *     skipped a part of its own logs meanwhile
   */
  public boolean step() {
    while (!complete()) {
      if (hold.broken()) {
        throw new IllegalStateException(
            "cannot complete the snapshot: this node caught up by a snapshot itself meanwhile;"
                + " ask again");
      }
      withdrawLargeRows();
      if (!copy.advance(() -> planner.next(copy.state(), donor.maxRows()))) {
        return false;
      }
    }
    return true;
  }

  private boolean complete() {
    ProtocolRules rules = donor.rules();
    boolean whole =
        copy.missing().isEmpty()
            || !rules.keep(Rule.DONOR_SENDS_THE_TAIL)
            || (!rules.keep(Rule.WITHDRAW_LARGE_ROWS) && withdrawn.containsAll(copy.missing()));
    return whole && copy.state().position() >= donor.position();
  }

  /** The snapshot. Call it once {@link #step} says that it is complete. */
  public Snapshot seal() {
    return copy.seal();
  }

  @Override
  public void close() {
    hold.close();
    copy.close();
  }
}
