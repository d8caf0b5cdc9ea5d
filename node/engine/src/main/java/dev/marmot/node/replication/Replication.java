package dev.marmot.node.replication;

import dev.marmot.node.replication.apply.Applier;
import dev.marmot.node.replication.apply.CacheRelease;
import dev.marmot.node.replication.apply.OwnWrites;
import dev.marmot.node.replication.apply.Rhythm;
import dev.marmot.node.replication.order.DecidedAhead;
import dev.marmot.node.replication.order.OlderCopyCheck;
import dev.marmot.node.replication.origin.Origin;
import dev.marmot.node.replication.origin.Pace;
import dev.marmot.node.replication.retention.LogMaintenance;
import dev.marmot.proto.v1.Fence;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.machine.HeldRetry;
import dev.marmot.sqlite.machine.SqliteStateMachine;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The protocol at work: one thread for the origin, one for the applier. Complete once it is built.
 * Thread-safe.
 */
final class Replication implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Replication.class);
  private static final long IDLE_MILLIS = 1_000;
  private static final Duration KEYS_UNWATCHED = Duration.ofMillis(10);
  private static final Duration LONGEST_IN_MEMORY = Duration.ofMinutes(5);
  private static final Duration ORIGIN_PATIENCE = Duration.ofMinutes(2);

  private final ReplicationParts parts;
  private final Watchers watchers;
  private final OrderedLogs logs;
  private final OlderCopyGuard guard;
  private final Pace pace;
  private final Rhythm rhythm;
  private final CacheRelease cache;
  private final ApplierEvents events;
  private final SqliteStateMachine machine;
  private final Applier applier;
  private final OwnWrites ownWrites;
  private final DecidedAhead decidedAhead;
  private final DecidedAhead confirmable;
  private final Origin origin;
  private final LogMaintenance maintenance;
  private final Loop applierLoop;
  private final Loop originLoop;
  private final Requests<Snapshot> installs = new Requests<>();
  private final Requests<List<Conflict>> lessons = new Requests<>();
  private final Requests<Runnable> tasks = new Requests<>();

  /** Whether the commit watch has reported anything since the keys were last checked. */
  private final AtomicBoolean keysUsed = new AtomicBoolean(true);

  /** The same since the origin's last step. */
  private final AtomicBoolean written = new AtomicBoolean(true);

  // Confined to the applier's thread.
  private @Nullable ReplicaState shownToOrigin;
  private long term = -1;
  private boolean rollingBack;

  /** Opens an epoch; nothing is captured or applied before {@link #start}. */
  Replication(
      ReplicationParts parts, Watchers watchers, OrderedLogs logs, BooleanSupplier leadsOrderLog) {
    this.parts = parts;
    this.watchers = watchers;
    this.logs = logs;
    OlderCopyCheck check = olderCopyCheck(parts);
    this.guard = new OlderCopyGuard(parts.self(), check, watchers.olderCopy());
    this.pace = new Pace(parts.applying().maxRows(), parts.applying().maxHold());
    this.rhythm =
        new Rhythm(
            () -> parts.store().outlook().otherCommits(),
            () -> parts.store().outlook().openTransactions(),
            parts.applying().patience());
    this.cache = new CacheRelease(() -> parts.store().outlook().releaseMemory());
    this.events = new ApplierEvents(rhythm, watchers, this::decided, this::ownWrites);
    this.machine = new SqliteStateMachine(parts.self(), parts.store(), ProtocolRules.ALL);
    this.applier =
        new Applier(
            parts.self(),
            new WatchedLogs(logs, check),
            machine,
            parts.chunks(),
            parts.applying().maxRows(),
            ProtocolRules.ALL,
            events);
    applier.follow(watchers.mirror());
    this.ownWrites = new OwnWrites(parts.self(), logs, parts.store(), applier, this::isRequested);
    this.applierLoop = new Loop("n" + parts.self() + "-applier", this::apply);
    this.originLoop = new Loop("n" + parts.self() + "-origin", this::send);
    this.decidedAhead = ahead(new WatchedLogs(logs, check), this::standsStill);
    this.confirmable = ahead(logs, () -> true);
    this.origin =
        new Origin(
            parts.self(),
            Timed.logs(logs, watchers.timings()),
            Timed.source(machine.source(), watchers.timings()),
            decidedAhead,
            parts.chunks(),
            parts.counter(),
            parts.sending(),
            ProtocolRules.ALL,
            originLoop::wake);
    this.maintenance =
        new LogMaintenance(
            parts.self(),
            logs,
            parts.store(),
            parts.chunks(),
            parts.skips(),
            new LogMaintenance.Options(
                ORIGIN_PATIENCE,
                () -> leadsOrderLog.getAsBoolean() && seesProgress(),
                ProtocolRules.ALL));
    origin.open();
  }

  private static OlderCopyCheck olderCopyCheck(ReplicationParts parts) {
    return new OlderCopyCheck(
        parts.self(),
        parts.store().state(),
        parts.store().newestSeq(),
        parts.store()::mark,
        parts.counter().load(),
        parts.counter()::hasOpened,
        parts.counter()::isForeign);
  }

  private DecidedAhead ahead(OrderedLogs read, BooleanSupplier standsStill) {
    return new DecidedAhead(read, applier::state, standsStill, ProtocolRules.ALL);
  }

  /** Where nothing is applied, no origin seems to make progress. */
  private boolean seesProgress() {
    return !standsStill() && !applierLoop.wasHeldUpWithin(ORIGIN_PATIENCE);
  }

  private boolean standsStill() {
    return watchers.hold().standsStill() || watchers.mirror().lack().isPresent();
  }

  void start() {
    parts.store().onCommit(this::committed);
    // While leaders are elected: else the first change set waits until zstd is unpacked and loaded.
    var unused = between(() -> ChangeSetCodec.decode(ChangeSetCodec.encode(List.of())));
    applierLoop.start();
    originLoop.start();
  }

  /** The application uses up its keys also while nothing is ordered, and the applier rests. */
  private void committed() {
    keysUsed.set(true);
    wakeOrigin();
    applierLoop.wakeUnlessWithin(KEYS_UNWATCHED);
  }

  OrderedLogs logs() {
    return logs;
  }

  void wakeApplier() {
    applierLoop.wake();
  }

  void wakeOrigin() {
    written.set(true);
    originLoop.wake();
  }

  private long send() {
    long now = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    long wakeAt = guard.told(() -> origin.step(now, written.getAndSet(false)));
    if (origin.withholds() && !applier.fencing().isDue()) {
      applier.fencing().suspect();
      applierLoop.wake();
    }
    maintenance.step(now);
    return Math.max(0, Math.min(IDLE_MILLIS, wakeAt - now));
  }

  private OwnWrites ownWrites() {
    return ownWrites;
  }

  private boolean isRequested() {
    return !installs.isEmpty() || !tasks.isEmpty();
  }

  /** Applies one transaction. */
  private long apply() {
    if (isRequested()) {
      rhythm.awaitTurn(); // they may write, too
    }
    if (installNext()) {
      wakeOrigin();
      decided();
      return 0;
    }
    lessons.next(conflicts -> machine.learn(conflicts, events));
    tasks.next(Runnable::run);
    long rowsBefore = applier.rows();
    boolean rests = watchers.hold().rests();
    if (rests || watchers.mirror().lack().isPresent()) {
      originLoop.wake(); // it reads on by itself
    }

    BooleanSupplier guarded = () -> guard.told(() -> ownWrites.step(this::step));
    if (rests || !parts.doubt().apply(guarded)) {
      noteTerm();
      if (keysUsed.getAndSet(false)) {
        ownWrites.reserveKeys(rhythm::awaitPause);
      }
      settle();
      cache.idle(System.nanoTime());
      return lessons.isEmpty() ? IDLE_MILLIS : 0;
    }
    decided();
    long held = applier.heldNanos();
    if (held > 0) {
      watchers.timings().took(Timings.Step.APPLY, held);
      pace.held(applier.rows() - rowsBefore, held);
      cache.held(held);
      boolean alone = !applier.state().writers().mayWrite(parts.self()) && rhythm.isIdle();
      long pause =
          Math.max(
              alone ? 0 : rhythm.turn(held), rhythm.spacing(parts.applying().pause().toNanos()));
      rhythm.leave(pause - applier.freeNanos());
    }
    return 0;
  }

  private boolean step() {
    try {
      return applier.step(rhythm.isIdle() ? pace.rowsWhenIdle() : pace.rows());
    } finally {
      events.stepEnded();
    }
  }

  /** How far a large transaction is; empty if none is being sent or applied. */
  private String largeTransaction() {
    String applying = events.progress();
    long rows = origin.partRows();
    return applying.isEmpty() && rows > 0
        ? String.format(Locale.ROOT, "sending a large transaction: %,d rows so far", rows)
        : applying;
  }

  /** This node may stand at a later position. */
  private void decided() {
    parts.waiters().changed();
    ReplicaState before = shownToOrigin;
    ReplicaState now = applier.state();
    shownToOrigin = now;
    if (before == null || origin.isConcernedBy(before, now)) {
      originLoop.wake();
    }
    noteTerm();
  }

  private void noteTerm() {
    long number = applier.state().writers().number();
    boolean due = applier.fencing().isDue();
    if (number != term || due != rollingBack) {
      term = number;
      rollingBack = due;
      wakeOrigin();
      parts.waiters().changed();
      watchers.term().run();
      parts.doubt().wakeRecovery();
    }
  }

  /** Writes what waits in memory once nobody else writes, or when it has waited for long. */
  private void settle() {
    Duration waited = applier.waitedInMemory();
    if (waited.compareTo(LONGEST_IN_MEMORY) > 0
        || (rhythm.isQuiet() && !waited.isZero() && !parts.store().outlook().applicationReads())) {
      var unused = guard.told(() -> ownWrites.step(applier::settle));
    }
  }

  /**
   * Takes a snapshot into the file, on the applier's thread.
   *
   * @return whether it was of use
   */
  CompletionStage<Boolean> install(Snapshot snapshot) {
    return ask(installs, snapshot);
  }

  /** Does something with the file on the applier's thread, between two transactions. */
  CompletionStage<Boolean> between(Runnable task) {
    return ask(tasks, task);
  }

  /** Adds on the applier's thread what other nodes' conflict logs have and this one lacks. */
  CompletionStage<Boolean> learn(List<Conflict> conflicts) {
    return ask(lessons, conflicts);
  }

  private <T> CompletionStage<Boolean> ask(Requests<T> queue, T what) {
    CompletionStage<Boolean> done = queue.ask(what);
    applierLoop.wake();
    return done;
  }

  private boolean installNext() {
    try {
      return installs.next(snapshot -> !watchers.hold().stops(snapshot), this::take);
    } catch (RuntimeException e) {
      log.atDebug().setCause(e).log("not installed"); // who asked is told, and says more
      return true;
    }
  }

  private boolean take(Snapshot snapshot) {
    guard.look(snapshot);
    boolean used = guard.told(() -> applier.install(snapshot, parts.doubt().any()));
    if (used) {
      parts.doubt().end();
    }
    return used;
  }

  /** Begins a snapshot of this node; it belongs to the calling thread. */
  Donation donate() {
    return Donation.open(
        new Donation.Donor(
            applier.state().position(),
            logs,
            machine,
            parts.chunks(),
            parts.applying().maxRows(),
            ProtocolRules.ALL));
  }

  void propose(Fence fence) {
    origin.propose(fence);
  }

  CompletionStage<HeldRetry.Retried> retryHeld() {
    CompletionStage<HeldRetry.Retried> done = machine.requestRetry();
    applierLoop.wake();
    return done;
  }

  /** What keeps this node from replicating; empty when nothing does. */
  Optional<String> error() {
    String applying = applierLoop.error();
    return Optional.ofNullable(applying != null ? applying : originLoop.error());
  }

  /** Whether a part has stopped for good. */
  boolean failed() {
    return applierLoop.failed() || originLoop.failed();
  }

  boolean wedged() {
    return applierLoop.wedged() || originLoop.wedged();
  }

  Applier applier() {
    return applier;
  }

  Origin origin() {
    return origin;
  }

  /** What the order log has decided, also where it is not applied yet. */
  synchronized ReplicaState ordered() {
    return confirmable.get();
  }

  /** Schema changes that wait, oldest first. */
  List<OrderedSchema> waitingSchema() {
    return decidedAhead.schema();
  }

  ApplyCounts counts() {
    return new ApplyCounts(
        applier.changeSets(), pace.longestMillis(), origin.splits(), largeTransaction());
  }

  @Override
  public void close() {
    originLoop.close();
    applierLoop.close();
    settleAtLast(); // the applier's thread has ended
  }

  /**
   * Writes what waits in memory and corrects the key counters, unless the application holds the
   * lock.
   */
  private void settleAtLast() {
    boolean interrupted = Thread.interrupted();
    Thread.currentThread().interrupt(); // nobody waits for locks then
    try {
      applier.settleAll();
      parts.store().reserveKeys(() -> {});
    } catch (RuntimeException e) {
      log.atInfo().setCause(e).log("position not written; it is found again at the next start");
    } finally {
      if (!interrupted) {
        var unused = Thread.interrupted();
      }
    }
  }
}
