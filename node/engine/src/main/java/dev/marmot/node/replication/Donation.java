package dev.marmot.node.replication;

import dev.marmot.node.replication.apply.Applier;
import dev.marmot.node.replication.apply.RowidRules.Moved;
import dev.marmot.node.replication.apply.RowidRules.Placed;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.node.replication.order.ProtocolRules.Rule;
import dev.marmot.proto.v1.Fence;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ReplicaStore;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.StagedReplica;
import java.util.Arrays;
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
  /** No node has this id: in the copy every change set is somebody else's. */
  private static final int NOBODY = 0;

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
      int self,
      long position,
      OrderedLogs logs,
      ReplicaStore store,
      ChunkIndex chunks,
      int maxRows,
      ProtocolRules rules) {}

  private final ReplicaStore store;
  private final long position;
  private final Purpose purpose;
  private final ChunkIndex.Hold hold;
  private final StagedReplica staged;
  private final Applier applier;
  private final Missing missing;
  private final ProtocolRules rules;
  private final Set<Long> withdrawn = new HashSet<>();

  private Donation(
      Donor donor,
      Purpose purpose,
      ChunkIndex.Hold hold,
      StagedReplica staged,
      Applier applier,
      Missing missing) {
    this.store = donor.store();
    this.position = donor.position();
    this.rules = donor.rules();
    this.purpose = purpose;
    this.missing = missing;
    this.hold = hold;
    this.staged = staged;
    this.applier = applier;
  }

  /** Copies the file; takes as long as that takes. */
  public static Donation open(Donor donor, Purpose purpose) {
    ReplicaStore store = donor.store();
    if (purpose == Purpose.ANOTHER_NODE) {
      checkNothingHeldBack(store);
    }
    boolean backup = purpose == Purpose.BACKUP;
    ChunkIndex.Hold hold = donor.chunks().hold(); // before the copy: nothing after it goes
    try {
      StagedReplica staged = backup ? store.stageWithLargeRows() : store.stage();
      Missing missing =
          new Missing(
              staged.store().state().file(), staged.leftOut(), staged.resent(), staged.newestSeq());
      Applier applier =
          new Applier(
              backup ? donor.self() : NOBODY, // own change sets settle what is pending in it
              donor.logs(),
              staged.store(),
              donor.chunks(),
              donor.maxRows(),
              donor.rules(),
              missing);
      return new Donation(donor, purpose, hold, staged, applier, missing);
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
      checkNothingHeldBack(store);
    }
    if (purpose != Purpose.LAST_RESORT || store.heldBackRows() == 0) {
      return;
    }
    Set<Long> keyHashes = new HashSet<>(store.heldBackKeys());
    keyHashes.retainAll(missing.keyHashes);
    if (!rules.keep(Rule.WITHDRAW_LARGE_ROWS)) {
      missing.keyHashes.removeAll(keyHashes);
      return;
    }
    keyHashes.removeAll(withdrawn);
    if (!keyHashes.isEmpty()) {
      store.withdraw(keyHashes);
      withdrawn.addAll(keyHashes);
    }
  }

  /** What the order log put under such a key is nowhere in this node's file any more. */
  private static void checkNothingHeldBack(ReplicaStore store) {
    int rows = store.heldBackRows();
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
      checkExact();
      withdrawLargeRows();
      if (!applier.step() && !applier.settle()) {
        return false;
      }
      forgetUnsentRows();
    }
    checkNoSeed();
    return true;
  }

  /**
   * Where tables merge, a row that was inserted and deleted again is in no record. The copy has the
   * ordered row under its key from the mirror.
   */
  private void forgetUnsentRows() {
    if (missing.covered && staged.store().outlook().mirrorPhase().isPresent()) {
      Set<Long> awaited = new HashSet<>(store.heldBackKeys());
      awaited.addAll(staged.unknown());
      missing.keyHashes.retainAll(awaited);
    }
  }

  /** The copy decides as a mirror does, so where tables merge it must have every ordered row. */
  private void checkExact() {
    checkNoSeed();
    if (staged.store().outlook().mirrorPhase().isPresent()
        && staged.unknown().stream().anyMatch(missing.keyHashes::contains)) {
      throw new IllegalStateException(
          "cannot complete the snapshot: no mirror has supplied the rows under this node's pending writes; ask again");
    }
  }

  private void checkNoSeed() {
    if (missing.metSeed) {
      throw new IllegalStateException(
          "cannot complete the snapshot: a node has seeded a mirror meanwhile; ask again");
    }
  }

  private boolean complete() {
    boolean whole = missing.keyHashes.isEmpty() || !rules.keep(Rule.DONOR_SENDS_THE_TAIL);
    return whole && applier.state().position() >= position;
  }

  /**
   * The rows that were left out and that no record of the donor has written since. Counting them is
   * necessary: that the donor's change sets up to its newest change log row are applied does not
   * say it, since a change set that a limit cut leaves out rows that were written again meanwhile.
   * A record of another node does not do: what it overwrote is under the donor's pending write, so
   * the copy could not keep it in the conflict log, and only that pending write makes it nobody's
   * loss.
   */
  private static final class Missing implements Applier.Observer {
    private final Set<Long> keyHashes = new HashSet<>();

    private final Set<Long> resent = new HashSet<>();
    private final long donor;
    private final long newestSeq;
    private boolean metSeed;

    /** Whether a change set that no limit has cut has followed all that was pending. */
    private boolean covered;

    private Missing(long donor, long[] leftOut, long[] onlyResent, long newestSeq) {
      this.newestSeq = newestSeq;
      Arrays.stream(onlyResent).forEach(resent::add);
      this.donor = donor;
      for (long keyHash : leftOut) {
        keyHashes.add(keyHash);
      }
    }

    @Override
    public void applied(Placed placed) {
      for (Moved evicted : placed.evicted()) {
        if (placed.changes().file() != donor && keyHashes.remove(evicted.from().keyHash())) {
          keyHashes.add(evicted.to().keyHash());
        }
      }
      if (placed.changes().file() == donor) {
        covered |=
            placed.changes().maxSeq() >= Math.max(newestSeq, placed.changes().newest().seq());
        placed.changes().rows().forEach(row -> keyHashes.remove(row.keyHash()));
        placed.moved().forEach(moved -> keyHashes.remove(moved.from().keyHash()));
      } else {
        placed.changes().rows().stream()
            .map(RowImage::keyHash)
            .filter(resent::contains)
            .forEach(keyHashes::remove);
      }
    }

    @Override
    public void fired(Fence fence, long position) {
      metSeed |= fence.hasSeed();
    }
  }

  /** The snapshot. Call it once {@link #step} says that it is complete. */
  public Snapshot seal() {
    applier.settleAll();
    return staged.seal();
  }

  @Override
  public void close() {
    hold.close();
    staged.close();
  }
}
