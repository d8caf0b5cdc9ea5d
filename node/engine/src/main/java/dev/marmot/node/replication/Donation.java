package dev.marmot.node.replication;

import dev.marmot.node.replication.apply.Planner;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.StateMachine;

/**
 * Makes a snapshot of this node while it goes on: a copy of the file without what is pending, then
 * the records that follow, applied to the copy by the ordinary code, until everything that was left
 * out has come back through the order log (docs/internals/protocol.md#install, the donor's part).
 * Meanwhile this node's logs keep what the copy still needs. Confined to one thread, of the
 * caller's choice.
 */
public final class Donation implements AutoCloseable {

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

  private final ChunkIndex.Hold hold;
  private final StateMachine.Copy copy;
  private final Planner planner;

  private Donation(Donor donor, ChunkIndex.Hold hold, StateMachine.Copy copy) {
    this.donor = donor;

    this.hold = hold;
    this.copy = copy;
    this.planner = new Planner(donor.logs(), donor.chunks(), donor.rules());
  }

  /** Copies the file; takes as long as that takes. */
  public static Donation open(Donor donor) {
    ChunkIndex.Hold hold = donor.chunks().hold(); // before the copy: nothing after it goes
    try {
      return new Donation(donor, hold, donor.machine().snapshot());
    } catch (RuntimeException e) {
      hold.close();
      throw e;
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

      if (!copy.advance(() -> planner.next(copy.state(), donor.maxRows()))) {
        return false;
      }
    }
    return true;
  }

  private boolean complete() {
    boolean whole = copy.missing().isEmpty() || !donor.rules().keep(Rule.DONOR_SENDS_THE_TAIL);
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
