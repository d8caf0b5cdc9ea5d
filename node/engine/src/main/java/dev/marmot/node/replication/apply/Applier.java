package dev.marmot.node.replication.apply;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.StateMachine;
import dev.marmot.sqlite.StateMachine.Applied;
import dev.marmot.sqlite.StateMachine.Following;
import dev.marmot.sqlite.StateMachine.Needs;
import dev.marmot.sqlite.StateMachine.Step;
import dev.marmot.sqlite.StateMachine.UnsentCommitsException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Walks the order log and applies it: each step is one transaction of the state machine that holds
 * the rows of one or several consecutive entries together with the position and all bookkeeping.
 * Confined to the applier thread.
 */
public final class Applier {

  /** A plan with fewer rows waits for more where another transaction was just before. */
  private static final int FEW_ROWS = 200;

  private final StateMachine machine;
  private final ChunkIndex chunks;
  private final Planner planner;
  private final int maxRows;
  private final Observer observer;
  private final Echoes echoes;
  private final Fencing fencing;
  private final Following following = new Later();
  private MirrorGate mirror = MirrorGate.NONE;

  /** The position after which an entry waits for a mirror, so that it is not decoded again. */
  private long stopped = Long.MIN_VALUE;

  private long heldNanos;
  private long freedNanos;
  private final AtomicLong changeSets = new AtomicLong();
  private final AtomicLong rows = new AtomicLong();

  /**
   * @param self this node's id
   * @param maxRows rows after which a transaction takes no further entry
   * @param observer told what was applied, after its transaction is committed
   */
  public Applier(
      int self,
      OrderedLogs logs,
      StateMachine machine,
      ChunkIndex chunks,
      int maxRows,
      ProtocolRules rules,
      Observer observer) {
    this.machine = machine;
    this.chunks = chunks;
    this.maxRows = maxRows;
    this.planner = new Planner(logs, chunks, rules);
    this.observer = observer;
    this.fencing = new Fencing(self, machine, planner.continuations(), rules);
    this.echoes = new Echoes(self, machine, maxRows);
  }

  /** Call before the first step. */
  public void follow(MirrorGate gate) {
    mirror = gate;
  }

  /**
   * Applies what is next, in one transaction, and retries held rows if that is due, in another.
   * Returns false when there is nothing to do now.
   */
  public boolean step() {
    return step(maxRows);
  }

  /** The same with another number of rows after which the transaction takes no further entry. */
  public boolean step(int mostRows) {
    try {
      return fencing.allowsStep() && applyNext(mostRows);
    } catch (UnsentCommitsException e) {
      fencing.begin();
      return false;
    }
  }

  private boolean applyNext(int mostRows) {
    mirror.prepare();
    if (mirror.lack().isPresent()) {
      return applyWithoutMirror();
    }
    Optional<Applied> retry = machine.retryHeld(observer);
    boolean retried = retry.isPresent();
    heldNanos = retry.map(Applied::heldNanos).orElse(0L);
    freedNanos = System.nanoTime();
    Optional<Inspected> next =
        planner
            .outline(state(), mostRows)
            .map(this::inspect)
            .filter(own -> !own.needs().write())
            .or(() -> planner.next(state(), mostRows).map(this::inspect));
    if (next.isEmpty()) {
      return retried;
    }
    Plan plan = next.get().plan();
    Needs needs = next.get().needs();
    boolean waits = !needs.write();
    if (waits && !echoes.isFullFor(plan)) {
      echoes.add(plan);
      return true;
    }
    if (plan.rows() < FEW_ROWS && observer.gathers()) {
      return true; // the plan is made again
    }
    if (waits || !echoes.areFew() || (plan.standsAlone() && !echoes.isEmpty())) {
      return settle(); // here, too
    }
    List<OrderedSchema> schema =
        needs.migrations().stream()
            .map(Migration::schema)
            .filter(change -> !change.changes().isEmpty())
            .toList();
    if (!schema.isEmpty() && !observer.mayFollow(schema)) {
      return retried;
    }
    boolean allowed =
        !needs.decision()
            ? mirror.canFollow(
                plan.last().index(),
                plan.standsAlone() ? Integer.MAX_VALUE : plan.rows() + plan.entries().size())
            : mirror.reaches(plan.last().index());
    if (!allowed) {
      return retried;
    }
    if (plan.rows() >= FEW_ROWS) {
      mirror.runAhead();
    }
    observer.writing();
    write(plan.entries(), needs.migrations());
    mirror.prepare(); // tables may merge from now on

    return true;
  }

  private record Inspected(Plan plan, Needs needs) {}

  private Inspected inspect(Plan plan) {
    return new Inspected(plan, machine.inspect(plan, echoes.unwritten()));
  }

  /** Applies the epochs, terms and fences up to the next entry that a mirror has to decide. */
  private boolean applyWithoutMirror() {
    heldNanos = 0;
    long position = machine.state().position();
    Optional<Plan> next =
        echoes.isEmpty() && position != stopped
            ? planner.next(machine.state(), 1)
            : Optional.empty();
    List<Plan.Entry> entries =
        next.stream()
            .flatMap(plan -> plan.entries().stream())
            .takeWhile(entry -> entry.actions().stream().noneMatch(Applier::needsMirror))
            .toList();
    if (entries.isEmpty()) {
      stopped = next.isPresent() ? position : stopped;
      return false;
    }
    observer.writing();
    write(entries, List.of());
    return true;
  }

  private static boolean needsMirror(Plan.Action action) {
    if (action instanceof Plan.Action.Fire fire) {
      return fire.fence().hasSeed();
    }
    return action.rows() > 0 || (action.written().isPresent() && action.standsAlone());
  }

  /**
   * Where this node stands: what is decided up to there is in the file, but for the bookkeeping of
   * own change sets, which may wait in memory. What survives a crash is the machine's state.
   * Thread-safe.
   */
  public ReplicaState state() {
    return echoes.state();
  }

  /** Thread-safe. */
  public Fencing fencing() {
    return fencing;
  }

  /** For how long something has waited in memory to be written. */
  public Duration waitedInMemory() {
    return echoes.age();
  }

  /**
   * Writes to the file what waits in memory, or the oldest part of it.
   *
   * @return false when nothing does, or the mirror cannot follow yet
   */
  @CanIgnoreReturnValue
  public boolean settle() {
    if (echoes.isEmpty() || !mirror.reaches(state().position())) {
      return false;
    }
    observer.writing();
    write(List.of(), List.of());
    return true;
  }

  /** Writes to the file all that waits in memory. */
  public void settleAll() {
    boolean more = true;
    while (more) {
      more = settle();
    }
  }

  /**
   * @param behind entries behind all that wait
   */
  private void write(List<Plan.Entry> behind, List<Migration> migrations) {
    Step step = new Step(echoes.next(), behind, migrations, fencing.allowsUnsent(behind));
    Applied applied;
    try {
      applied = machine.apply(step, following, observer);
    } finally {
      echoes.tried();
    }
    freedNanos = applied.freedNanos();
    heldNanos += applied.heldNanos();
    changeSets.addAndGet(applied.changeSets());
    rows.addAndGet(applied.rows());
    chunks.dropSettled();
  }

  private final class Later implements Following {
    @Override
    public Optional<Plan> next(ReplicaState state) {
      return planner
          .next(state, 1)
          .filter(plan -> !plan.standsAlone() && mirror.reaches(plan.last().index()));
    }

    @Override
    public boolean isBetweenParts(Supplier<ReplicaState> state) {
      return planner.continuations().isBetweenParts(state);
    }

    @Override
    public long lag(ReplicaState state) {
      return planner.lag(state);
    }
  }

  /** Also decides when a transaction begins. */
  public interface Observer extends StateMachine.Observer {
    /**
     * Something is there to be written, but little: more may come that is written with it.
     *
     * @return whether that was waited for
     */
    default boolean gathers() {
      return false;
    }

    /** Whether schema changes may be made now; until then nothing is applied. */
    default boolean mayFollow(List<OrderedSchema> changes) {
      return true;
    }
  }

  /**
   * Takes a snapshot in place of the entries that this node can no longer get
   * (docs/internals/protocol.md#install, the receiver's part).
   *
   * @param anew whether the rows here are in doubt, so that a snapshot at this very position is of
   *     use, too
   * @return false when this node already stands there or later, so that nothing was done
   */
  public boolean install(Snapshot snapshot, boolean anew) {
    settleAll();
    ReplicaState mine = machine.state();
    boolean renews = anew || mirror.lack().isPresent();
    long needed = fencing.snapshotNeeded().orElse(mine.position() + (renews ? 0 : 1));
    if (snapshot.state().position() < Math.max(needed, state().position())) {
      return false;
    }
    boolean inDoubt = anew || mirror.divergesFrom(snapshot);
    mirror.install(snapshot, inDoubt, () -> take(snapshot, inDoubt));
    mirror.prepare();
    return true;
  }

  private void take(Snapshot snapshot, boolean inDoubt) {
    chunks.breakHolds();
    try {
      fencing.install(snapshot, inDoubt);
    } finally {
      echoes.tried(); // the snapshot has those that could not be written
    }
    fencing.installed();
    chunks.dropSettled();
  }

  /** For how long the last step held the write lock; waiting for it does not count. */
  public long heldNanos() {
    return heldNanos;
  }

  /** For how long it is free since then. */
  public long freeNanos() {
    return System.nanoTime() - freedNanos;
  }

  /** Change sets applied by this process, own ones included. Thread-safe. */
  public long changeSets() {
    return changeSets.get();
  }

  /** Rows in those change sets. Thread-safe. */
  public long rows() {
    return rows.get();
  }
}
