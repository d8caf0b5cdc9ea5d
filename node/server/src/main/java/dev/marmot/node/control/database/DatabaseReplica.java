package dev.marmot.node.control.database;

import dev.marmot.node.cluster.peer.ConflictSharing;
import dev.marmot.node.cluster.verify.MissedWriteSearch;
import dev.marmot.node.common.replica.WritableReplica;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.replication.Replicator;
import dev.marmot.node.replication.apply.Fencing;
import dev.marmot.node.replication.lease.Lease;
import dev.marmot.node.replication.origin.Origin;
import dev.marmot.proto.v1.KnownLife;
import dev.marmot.raft.NodeId;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.file.db.WaitingClients;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The file of {@code --db-path}. Thread-safe. */
public final class DatabaseReplica implements WritableReplica {

  /** For so long a primary may fail to capture or apply, as on a full disk. */
  private static final long ERROR_MILLIS = 10_000;

  /** For so long a standby may apply nothing although entries wait. */
  private static final long STALL_MILLIS = 2_000;

  private final int self;
  private final Replicator replicator;
  private final SqliteReplicaStore store;
  private final ConflictSharing conflicts;
  private final MissedWriteSearch missedWrites;
  private final Confirmations confirmations;
  private final StartWait startWait = new StartWait();

  private volatile boolean caughtUp;
  private volatile boolean started;
  private volatile Supplier<StartWait.Prospect> prospect = () -> StartWait.Prospect.ELECTING;
  private volatile long workedAt = Lease.now();
  private volatile long appliedAt = Lease.now();
  private volatile long applied;

  public DatabaseReplica(
      NodeConfig config,
      Replicator replicator,
      SqliteReplicaStore store,
      ConflictSharing conflicts,
      MissedWriteSearch missedWrites) {
    this.missedWrites = missedWrites;
    this.self = config.self().value();
    this.replicator = replicator;
    this.store = store;
    this.conflicts = conflicts;
    this.confirmations =
        new Confirmations(
            replicator, store, WaitingClients.of(config.database()), this::shareConflicts);
  }

  /**
   * Sets what a confirmation or a handover waits for after a migration.
   *
   * @param comparison completes when the rows that it has left out are logged; empty if they are
   */
  public void awaitLeftOutRows(Supplier<Optional<CompletableFuture<?>>> comparison) {
    confirmations.await(comparison);
  }

  public MissedWriteSearch missedWrites() {
    return missedWrites;
  }

  @Override
  public CompletionStage<?> findMissedWrites() {
    return missedWrites.searchIfQuick();
  }

  /** Reads the file, which the applier's thread must not wait for. */
  @Override
  public CompletionStage<List<String>> behind() {
    return CompletableFuture.supplyAsync(store::behind, Thread::startVirtualThread);
  }

  @Override
  public long position() {
    return replicator.state().position();
  }

  @Override
  public CompletableFuture<Long> reached(long position) {
    return replicator.reached(position);
  }

  @Override
  public CompletionStage<Long> flush() {
    return replicator.flush().thenCompose(this::shareConflicts);
  }

  @Override
  public CompletionStage<Long> flush(List<NodeId> receivers, Duration timeout) {
    return replicator
        .flush()
        .thenCompose(position -> conflicts.with(receivers, timeout).thenApply(shared -> position));
  }

  /** The writes of a primary lose no conflicts. */
  private CompletableFuture<Long> shareConflicts(long position) {
    return term().hasPrimary()
        ? CompletableFuture.completedFuture(position)
        : conflicts.withMajority().thenApply(shared -> position);
  }

  @Override
  public Set<Integer> removed() {
    ReplicaState state = store.state();
    return state.minEpoch().keySet().stream()
        .filter(node -> state.minEpochOf(node) == ReplicaState.REMOVED)
        .collect(Collectors.toSet());
  }

  @Override
  public boolean hasTakenPart(int node) {
    return store.state().minEpochOf(node) > 0;
  }

  @Override
  public KnownLife.Builder known(int node) {
    ReplicaState state = store.state();
    ReplicaState.LastApplied last = state.lastOf(node);
    return KnownLife.newBuilder()
        .setEpoch(state.minEpochOf(node))
        .setLastEpoch(last.epoch())
        .setLastNumber(last.number())
        .setMaxSeq(last.maxSeq())
        .setNewestSeq(last.newest().seq())
        .setMark(last.newest().mark())
        .setFile(last.file());
  }

  @Override
  public long storedPosition() {
    return store.state().position();
  }

  @Override
  public WriterTerm term() {
    return replicator.state().writers();
  }

  @Override
  public Map<Integer, LastApplied> applied() {
    return replicator.state().last();
  }

  @Override
  public void onTerm(Runnable wake) {
    replicator.onTerm(wake);
  }

  @Override
  public long newestPosition() {
    return replicator.newestPosition();
  }

  @Override
  public boolean hasCaughtUp() {
    if (!caughtUp && replicator.progress().filter(Origin.Progress::ready).isPresent()) {
      caughtUp = true;
    }
    return caughtUp;
  }

  @Override
  public boolean isUsable() {
    if (!started && replicator.progress().isPresent() && !needsSnapshot()) {
      started = true;
    }
    return started
        && (hasCaughtUp() || startWait.isOver(Lease.now(), this::prospect))
        && store.doubt().isEmpty()
        && !isRollingBack();
  }

  /** A held schema change may wait for the very application that is to start. */
  private StartWait.Prospect prospect() {
    return replicator.hold().state().isPresent() || replicator.error().isPresent()
        ? StartWait.Prospect.NONE
        : prospect.get();
  }

  /** Sets what tells whether the other nodes let the file catch up. */
  public void catchesUpIf(Supplier<StartWait.Prospect> others) {
    prospect = others;
  }

  @Override
  public boolean isRollingBack() {
    return replicator.fencing().filter(Fencing::isDue).isPresent();
  }

  @Override
  public boolean needsSnapshot() {
    return replicator.snapshotNeeded().isPresent();
  }

  @Override
  public boolean awaitsPrimary() {
    return replicator.fencing().filter(Fencing::awaitsPrimary).isPresent();
  }

  @Override
  public Optional<String> fault() {
    if (replicator.error().isEmpty()) {
      workedAt = Lease.now();
    }
    if (isRollingBack()) {
      return Optional.of("it is rolling back unsent commits");
    } else if (needsSnapshot()) {
      return Optional.of("it needs a snapshot");
    } else if (replicator.failed()
        || store.doubt().isPresent()
        || Lease.now() - workedAt > ERROR_MILLIS) {
      return Optional.of("it does not replicate");
    }
    return Optional.empty();
  }

  @Override
  public Optional<String> delay() {
    if (replicator.fencing().filter(Fencing::isSuspected).isPresent()) {
      return Optional.of("it has commits to roll back");
    }
    return replicator.hold().state().or(replicator::error);
  }

  @Override
  public Optional<String> stall() {
    ReplicaState state = replicator.state();
    boolean standby = state.writers().hasPrimary() && state.writers().primary() != self;
    if (!standby || state.position() != applied || replicator.appliedAll() || awaitsPrimary()) {
      applied = state.position();
      appliedAt = Lease.now();
    }
    return Lease.now() - appliedAt > STALL_MILLIS
        ? Optional.of("it applies nothing, as when another process has its write lock")
        : Optional.empty();
  }

  @Override
  public Optional<String> refusal() {
    return store.refusal();
  }

  @Override
  public CompletionStage<?> refuseWrites(Optional<String> message) {
    return replicator.between(() -> store.refuseWrites(message));
  }

  @Override
  public Supplier<CompletableFuture<Long>> begin() {
    return confirmations.begin();
  }

  @Override
  public Supplier<CompletableFuture<Long>> beginWhole() {
    return confirmations.beginWhole();
  }

  @Override
  public void prepareHandover() {
    store.sync(); // after a power loss the file must still refuse
    store.schema().compareBeforeConfirming(); // a standby cannot send what a rebuild has left out
  }

  @Override
  public CompletionStage<?> sendLastWrites() {
    return confirmations.begin().get();
  }

  @Override
  public CompletionStage<?> merged(long position) {
    return confirmations.merged(position);
  }

  @Override
  public void asClient(Runnable wait) {
    confirmations.asClient(wait);
  }
}
