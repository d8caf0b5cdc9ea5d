package dev.marmot.sqlite.machine;

import dev.marmot.proto.v1.Fence;
import dev.marmot.sqlite.Moved;
import dev.marmot.sqlite.Placed;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.StateMachine;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * A copy of the file that follows the order log until it has the rows that were pending
 * (docs/internals/protocol.md#install). Confined to the thread that made it.
 */
final class SnapshotCopy implements StateMachine.Copy {

  private final StagedReplica staged;
  private final PlanWriter writer;
  private final Missing missing;

  SnapshotCopy(StagedReplica staged, ProtocolRules rules) {

    this.staged = staged;
    this.writer = new PlanWriter(PlanWriter.NOBODY, staged.store(), rules);
    this.missing =
        new Missing(
            staged.store().state().file(), staged.leftOut(), staged.resent(), staged.newestSeq());
  }

  @Override
  public ReplicaState state() {
    return staged.store().state();
  }

  @Override
  public Set<Long> missing() {
    return Collections.unmodifiableSet(missing.keyHashes);
  }

  @Override
  public boolean advance(Supplier<Optional<Plan>> next) {
    checkExact();
    Optional<Plan> plan = next.get();
    if (plan.isPresent()) {
      writer.apply(plan.get(), missing);
      checkNoSeed();
      forgetUnsentRows();
    }
    return plan.isPresent();
  }

  /**
   * Where tables merge, a row that was inserted and deleted again is in no record. The copy has the
   * ordered row under its key from the mirror.
   */
  private void forgetUnsentRows() {
    if (missing.covered && staged.store().outlook().mirrorPhase().isPresent()) {
      missing.keyHashes.retainAll(staged.unknown());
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

  /**
   * The rows that were left out and that no record of the donor has written since. Counting them is
   * necessary: that the donor's change sets up to its newest change log row are applied does not
   * say it, since a change set that a limit cut leaves out rows that were written again meanwhile.
   * A record of another node does not do: what it overwrote is under the donor's pending write, so
   * the copy could not keep it in the conflict log, and only that pending write makes it nobody's
   * loss.
   */
  private static final class Missing implements StateMachine.Observer {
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

  @Override
  public Snapshot seal() {
    return staged.seal();
  }

  @Override
  public void close() {
    staged.close();
  }
}
