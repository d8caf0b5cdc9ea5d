package dev.marmot.node.replication;

import com.google.protobuf.ByteString;
import dev.marmot.node.replication.apply.ApplierOptions;
import dev.marmot.node.replication.apply.Fencing;
import dev.marmot.node.replication.apply.MirrorGate;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.EpochCounter;
import dev.marmot.node.replication.order.Floors;
import dev.marmot.node.replication.origin.Origin;
import dev.marmot.node.replication.origin.OriginOptions;
import dev.marmot.node.replication.retention.Skips;
import dev.marmot.proto.v1.Fence;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ChecksumMismatchException;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.machine.HeldRetry;
import dev.marmot.sqlite.machine.ReplicaStore;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replication of this node, from before the raft logs are opened: it listens to them, and can
 * be asked at any time. The protocol runs from {@link #start} on. Thread-safe.
 */
public final class Replicator implements OrderedLogs.Listener, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Replicator.class);

  private final ReplicationParts parts;
  private volatile BiConsumer<Fence, Long> onFence = (fence, position) -> {};
  private volatile Consumer<RuntimeException> onOlderCopy = failure -> {};
  private volatile Runnable onInstall = () -> {};
  private volatile Runnable onEntry = () -> {};
  private volatile Runnable onBehind = () -> {};
  private volatile Runnable onTerm = () -> {};
  private volatile SchemaHold hold = SchemaHold.none();
  private volatile MirrorGate mirror = MirrorGate.NONE;
  private volatile Timings timings = Timings.NONE;

  private volatile long newestEntry = LogPosition.NONE.index();
  private volatile long appliedAtStart = LogPosition.NONE.index();
  private volatile @Nullable Replication running;

  public Replicator(
      int self,
      ReplicaStore store,
      EpochCounter counter,
      OriginOptions originOptions,
      ApplierOptions applierOptions) {
    ChunkIndex chunks = new ChunkIndex(store::state, ProtocolRules.ALL);
    this.parts =
        new ReplicationParts(
            self,
            store,
            counter,
            originOptions,
            applierOptions,
            chunks,
            new Skips(store, position -> mirror().allowsSkip(position), ProtocolRules.ALL),
            new RowsInDoubt(chunks, () -> onBehind.run()),
            new StateWaiters(this::state));
  }

  /**
   * The rows of the file are not what its position says, since it is a copy of another node's file
   * or was set back: nothing is applied until a snapshot is installed. Call before the start.
   */
  public void doubtRows() {
    parts.doubt().begin();
  }

  /**
   * Sets who is told, on the applier's thread, that the file was set back to an older copy of
   * itself. Nothing more is applied then. Call before the start.
   */
  public void onOlderCopy(Consumer<RuntimeException> watcher) {
    onOlderCopy = watcher;
  }

  /**
   * Sets who is told of each fence and its position, on the applier's thread: the file stands
   * exactly there, and whoever is told is quick and does not throw. Call before the start.
   */
  public void onFence(BiConsumer<Fence, Long> watcher) {
    onFence = watcher;
  }

  /** Sets who is told that a snapshot has replaced entries, and so perhaps fences. */
  public void onInstall(Runnable watcher) {
    onInstall = watcher;
  }

  /** Call before the raft logs are opened. */
  public void appliedAtStart(long position) {
    appliedAtStart = position;
  }

  @Override
  public long appliedAtStart() {
    return appliedAtStart;
  }

  /** Sets who is woken when a log has another entry; it must not block. */
  public void onEntry(Runnable wake) {
    onEntry = wake;
  }

  /** Sets who is woken when a snapshot may have become necessary; it must not block. */
  public void onBehind(Runnable wake) {
    onBehind = wake;
  }

  /** Where the chunks are, for whoever reads the logs besides. */
  public ChunkIndex chunks() {
    return parts.chunks();
  }

  /** Sets who is told how long everything takes. Call before the start. */
  public void timings(Timings watcher) {
    timings = watcher;
  }

  /** Sets the mirror that the file follows. Call before the start. */
  public void follow(MirrorGate gate) {
    mirror = gate;
  }

  /** For the methods that any thread may call. */
  public MirrorGate mirror() {
    return mirror;
  }

  /** Sets where schema changes wait. Call before the start. */
  public void hold(SchemaHold schema) {
    hold = schema;
  }

  /** What waits for an operator. */
  public SchemaHold hold() {
    return hold;
  }

  /** The schema changes that wait with it, oldest first. */
  public List<OrderedSchema> waitingSchema() {
    return look(Replication::waitingSchema, List.of());
  }

  /**
   * Lets the schema changes be made that are ordered by now.
   *
   * @return completes with the position of this node once they are
   */
  public CompletionStage<Long> followSchema() {
    long position = hold.waiting().map(SchemaHold.Waiting::position).orElse(0L);
    long newest = Math.max(newestPosition(), position);
    hold.allow(newest);
    wake(Replication::wakeApplier);
    return reached(newest);
  }

  /**
   * Starts capturing and applying. The logs may have handed over entries before.
   *
   * @param leadsOrderLog whether this node is the one that looks after the others' epochs now
   */
  public void start(OrderedLogs logs, BooleanSupplier leadsOrderLog) {
    Watchers watchers = new Watchers(onFence, onOlderCopy, hold, timings, onTerm, mirror);
    Replication replication = new Replication(parts, watchers, logs, leadsOrderLog);

    running = replication;
    replication.start();
  }

  /**
   * Where this node stands in the order log. The position in the file may lag behind it, by this
   * node's own changes only, which are in the file since they were made.
   */
  public ReplicaState state() {
    return look(replication -> replication.applier().state(), parts.store().state());
  }

  /** Asks the protocol, or says otherwise what is true while it does not run. */
  private <T> T look(Function<Replication, T> question, T otherwise) {
    Replication replication = running;
    return replication == null ? otherwise : question.apply(replication);
  }

  private Replication running(String what) {
    Replication replication = running;
    if (replication == null) {
      throw new NotStartedException(
          "cannot " + what + ": node " + parts.self() + " is still starting; try again");
    }
    return replication;
  }

  /** The same for callers who wait for the answer. */
  private <T> CompletionStage<T> ask(
      String what, Function<Replication, CompletionStage<T>> question) {
    try {
      return question.apply(running(what));
    } catch (NotStartedException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public void committed(LogId logId, LogPosition position, ByteString entry) {
    if (logId.isOrderLog()) {
      newestEntry = position.index();
    } else {
      parts.chunks().committed(logId, position, entry);
    }
    wake(Replication::wakeApplier);
    onEntry.run();
  }

  @Override
  public CompletionStage<Floor> behind(LogId logId, Floor floor) {
    log.atInfo()
        .addKeyValue("log", logId)
        .addKeyValue("floor", floor.index())
        .addKeyValue("needed", floor.position())
        .log("behind the leader's log start index");
    CompletionStage<Floor> allowed = parts.skips().behind(logId, floor);
    wake(Replication::wakeOrigin);
    onBehind.run();
    return allowed;
  }

  @Override
  public void skipped(LogId logId, Floor floor) {
    parts.chunks().skipped(logId, floor.index());
    if (logId.isOrderLog()) {
      newestEntry = Math.max(newestEntry, floor.index() - 1);
    }
    wake(Replication::wakeApplier);
    onBehind.run();
  }

  private void wake(Consumer<Replication> part) {
    Replication replication = running;
    if (replication != null) {
      part.accept(replication);
    }
  }

  /**
   * The position that this node has to get by a snapshot, because no log has what lies between;
   * empty when the logs suffice.
   */
  public OptionalLong snapshotNeeded() {
    return SnapshotNeed.of(parts, Optional.ofNullable(running), state().position());
  }

  /** Whether this node can give no snapshot until it has got a snapshot or a seed itself. */
  public boolean hasLostMirror() {
    return running != null
        && (snapshotNeeded().isPresent()
            || mirror.lack().filter(MirrorGate.Lack::lost).isPresent());
  }

  /** Whether this node lacks only a mirror, and may seed one if no other member has any. */
  public boolean maySeed() {
    return snapshotNeeded().isEmpty()
        && mirror
            .lack()
            .filter(it -> it.allowsSeed() && (it.author() == 0 || it.author() == parts.self()))
            .isPresent();
  }

  /** See {@link MirrorGate#seed}. */
  public CompletionStage<Boolean> seed(
      long after, Function<List<RowImage>, List<MirrorGate.Rows>> others) {
    return between(() -> mirror.seed(after, others));
  }

  /** The last migration that gave another result here than at its author. */
  public Optional<ChecksumMismatchException> mismatch() {
    return parts.doubt().mismatch();
  }

  /** The logs whose copies here begin after this node's position, so that it must not lead them. */
  public Set<LogId> behindOwnLogs() {
    return look(
        replication -> Floors.behind(replication.logs(), parts.store().state().position()),
        Set.of());
  }

  /**
   * Copies may go on before their state is here: the snapshot that is to bring it waits until
   * writes of its donor are ordered, and perhaps nobody else is left to order them.
   *
   * @param position where the donor stands; -1 when nobody waits any more
   */
  public void donorWaits(long position) {
    parts.skips().donorWaits(position);
    wake(Replication::wakeOrigin);
  }

  /** Begins a snapshot of this node; it belongs to the calling thread. */
  public Donation donate() {
    Replication replication = running("make a snapshot");
    if (parts.doubt().any() || replication.applier().fencing().isDue()) {
      throw new NotStartedException(
          "cannot make a snapshot: node "
              + parts.self()
              + " waits for one itself; ask another node");
    }
    Optional<String> refusal = mirror.refusal();
    if (refusal.isPresent()) {
      throw new NotStartedException(
          "cannot make a snapshot of node %d: %s; ask another node, or try again when this one is ready"
              .formatted(parts.self(), refusal.get()));
    }
    return replication.donate();
  }

  /**
   * Takes a snapshot into the file, on the applier's thread.
   *
   * @return whether it was of use
   */
  public CompletionStage<Boolean> install(Snapshot snapshot) {
    return ask("install", replication -> replication.install(snapshot))
        .thenApply(
            used -> {
              if (used) {
                onInstall.run();
              }
              return used;
            });
  }

  /** Adds on the applier's thread what other nodes' conflict logs have and this one lacks. */
  public CompletionStage<Boolean> learn(List<Conflict> conflicts) {
    return ask("learn", replication -> replication.learn(conflicts));
  }

  /** Does something with the file on the applier's thread, between two transactions. */
  public CompletionStage<Boolean> between(Runnable task) {
    return ask("use the file", replication -> replication.between(task));
  }

  /** Asks for a fence. It may get lost, when this node's epoch ends: ask again for another one. */
  public void propose(Fence fence) {
    running("set a fence").propose(fence);
  }

  /** Completes when everything that is committed in the file now is ordered and applied here. */
  public CompletionStage<Long> flush() {
    return flush(receipt());
  }

  /** The same, but fails if commits were rolled back since the receipt was taken. */
  public CompletionStage<Long> flush(BooleanSupplier receipt) {
    return ask(
        "flush",
        replication ->
            new Flushes(parts.self(), replication.origin(), parts.waiters()).flush(receipt));
  }

  /** The same, but the file need not have applied the position yet. */
  public CompletionStage<Long> order(BooleanSupplier receipt) {
    return ask(
        "flush",
        replication ->
            new Flushes(parts.self(), replication.origin(), parts.waiters())
                .order(receipt, replication::ordered));
  }

  /** See {@link Fencing#receipt}. */
  public BooleanSupplier receipt() {
    return fencing().map(Fencing::receipt).orElse(() -> false);
  }

  /** Empty before {@link #start}. */
  public Optional<Fencing> fencing() {
    return look(replication -> Optional.of(replication.applier().fencing()), Optional.empty());
  }

  /** Sets who is woken when a term or a rollback begins or ends. Call before the start. */
  public void onTerm(Runnable wake) {
    onTerm = wake;
  }

  /** Completes when this node's file stands at this position or later. */
  public CompletableFuture<Long> reached(long position) {
    return parts
        .waiters()
        .when(state -> state.position() >= position)
        .thenApply(ReplicaState::position);
  }

  /**
   * Tries to store the held rows again.
   *
   * @return how many are settled and how many are still held, once that is known
   */
  public CompletionStage<HeldRetry.Retried> retryHeld() {
    return ask("retry", Replication::retryHeld);
  }

  /** What this node's own changes are doing; empty before {@link #start}. */
  public Optional<Origin.Progress> progress() {
    return look(replication -> Optional.of(replication.origin().progress()), Optional.empty());
  }

  /** What keeps this node from replicating; empty when nothing does. */
  public Optional<String> error() {
    return look(Replication::error, Optional.empty());
  }

  /** What this node passes over in the raft logs; empty when nothing. */
  public Optional<String> unreadable() {
    return parts.chunks().unreadable().warning();
  }

  /** Whether a part has hung for minutes; it is noticed between two such questions. */
  public boolean wedged() {
    return look(Replication::wedged, false);
  }

  /** Whether a part has stopped for good. */
  public boolean failed() {
    return look(Replication::failed, false);
  }

  /** The newest position that this node knows, whether it is applied here or not. */
  public long newestPosition() {
    return Math.max(newestEntry, parts.store().state().position());
  }

  /** Whether everything that was handed over of the order log is applied. */
  public boolean appliedAll() {
    return newestEntry <= state().position();
  }

  /** Rows applied by this process. */
  public long appliedRows() {
    return look(replication -> replication.applier().rows(), 0L);
  }

  public ApplyCounts counts() {
    return look(Replication::counts, new ApplyCounts(0, 0, 0, ""));
  }

  @Override
  public void close() {
    wake(Replication::close);
  }
}
