package dev.marmot.node.replication.apply;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.replication.apply.HeldRetry.Retried;
import dev.marmot.node.replication.apply.RowidRules.Placed;
import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.node.replication.order.ProtocolRules.Rule;
import dev.marmot.proto.v1.Fence;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ApplyTarget;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.InstallTransaction;
import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.PreparedMigration;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.SnapshotTarget;
import dev.marmot.sqlite.WriteYieldedException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Walks the order log and applies it: each step is one SQLite transaction that holds the rows of
 * one or several consecutive entries together with the position and all bookkeeping. Confined to
 * the applier thread.
 */
public final class Applier {

  /** A plan with fewer rows waits for more where another transaction was just before. */
  private static final int FEW_ROWS = 200;

  private final ApplyTarget store;
  private final ChunkIndex chunks;
  private final Planner planner;
  private final int self;
  private final int maxRows;
  private final Observer observer;
  private final ProtocolRules rules;
  private final HeldRetry heldRetry;
  private final Echoes echoes;
  private final Migrations migrations;
  private final Fencing fencing;
  private MirrorGate mirror = MirrorGate.NONE;
  private @Nullable WriterWindow window;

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
      ApplyTarget store,
      ChunkIndex chunks,
      int maxRows,
      ProtocolRules rules,
      Observer observer) {
    this.self = self;
    this.store = store;
    this.chunks = chunks;
    this.maxRows = maxRows;
    this.rules = rules;
    this.planner = new Planner(logs, chunks, rules);
    this.observer = observer;
    this.fencing = new Fencing(self, store, planner.continuations(), rules);
    this.heldRetry = new HeldRetry(store, observer::writing);
    this.echoes = new Echoes(self, store, maxRows, rules);
    this.migrations =
        new Migrations(store.state().file(), store.hasPendingRows(), store.state().position());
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
    } catch (Fencing.RollbackDue e) {
      return false;
    }
  }

  private boolean applyNext(int mostRows) {
    mirror.prepare();
    if (mirror.lack().isPresent()) {
      return applyWithoutMirror();
    }
    echoes.look();
    boolean retried = retryHeld();
    heldNanos = retried ? heldRetry.heldNanos() : 0;
    freedNanos = System.nanoTime();
    Optional<Plan> own =
        planner.outline(state(), mostRows).filter(plan -> echoes.accepts(plan, window()));
    Optional<Plan> next = own.or(() -> planner.next(state(), mostRows));
    if (next.isEmpty()) {
      return retried;
    }
    Plan plan = next.get();
    List<Migration> changes = migrations.of(plan, window());
    boolean waits = own.isPresent() || echoes.accepts(plan, window());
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
        changes.stream()
            .map(Migration::schema)
            .filter(change -> !change.changes().isEmpty())
            .toList();
    if (!schema.isEmpty() && !observer.mayFollow(schema)) {
      return retried;
    }
    boolean allowed =
        (changes.isEmpty() && needsNoDecision(plan))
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
    if (changes.isEmpty()) {
      write(plan.entries(), window(), null);
    } else {
      migrate(changes, plan);
    }
    mirror.prepare(); // tables may merge from now on

    return true;
  }

  /**
   * Whether a plan has only change sets whose origins had seen all ordered rows. A wrong answer
   * costs time only, because the mirror catches up when it is asked for a decision.
   */
  private boolean needsNoDecision(Plan plan) {
    long file = store.state().file();
    long newest = echoes.isEmpty() ? -1 : state().position();
    long ofOtherFiles = -1;
    for (Plan.Entry entry : plan.entries()) {
      for (Plan.Action action : entry.actions()) {
        ChangeSet changes = action.written().orElse(null);
        if (changes == null) {
          return false;
        }
        ofOtherFiles = changes.file() == file ? ofOtherFiles : newest;
        if (changes.base() < ofOtherFiles || DecidedRows.isContended(changes, window())) {
          return false;
        }
        file = changes.file();
        newest = entry.index();
      }
    }
    return true;
  }

  /** Applies the epochs, terms and fences up to the next entry that a mirror has to decide. */
  private boolean applyWithoutMirror() {
    heldNanos = 0;
    long position = store.state().position();
    Optional<Plan> next =
        echoes.isEmpty() && position != stopped ? planner.next(store.state(), 1) : Optional.empty();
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
    write(entries, window(), null);
    return true;
  }

  private static boolean needsMirror(Plan.Action action) {
    if (action instanceof Plan.Action.Fire fire) {
      return fire.fence().hasSeed();
    }
    return action.rows() > 0 || (action.written().isPresent() && action.standsAlone());
  }

  /** Schema and rows are one transaction. An origin gives such a change set an entry of its own. */
  private void migrate(List<Migration> schema, Plan plan) {
    echoes.schemaChanged(plan.last().index());
    WriterWindow writers = window(); // it may have to be read, and not under the write lock
    for (int i = 0; i < schema.size(); i++) {
      try (PreparedMigration migration = store.prepare(schema.get(i))) {
        write(i == schema.size() - 1 ? plan.entries() : List.of(), writers, migration);
      }
    }
  }

  /**
   * Where this node stands: what is decided up to there is in the file, but for the bookkeeping of
   * own change sets, which may wait in memory. What survives a crash is the store's state.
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
    echoes.look();
    if (echoes.isEmpty() || !mirror.reaches(state().position())) {
      return false;
    }
    observer.writing();
    write(List.of(), window(), null);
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
  private void write(
      List<Plan.Entry> behind, WriterWindow writers, @Nullable PreparedMigration migration) {
    Batch batch;
    writers.mark();

    try {
      batch = transact(echoes.next(), behind, writers, migration);
    } catch (WriteYieldedException e) {

      window = writers.rollBack() ? window : null;
      throw e;
    } catch (RuntimeException e) {

      window = null; // the transaction is rolled back: start again from what is stored
      throw e;
    } finally {
      writers.unmark();
      echoes.tried();
    }
    chunks.dropSettled();
    batch.tell(observer);
  }

  /** Sees on the applier's thread what a committed transaction did. */
  public interface Observer {
    /**
     * Something is there to be written, but little: more may come that is written with it.
     *
     * @return whether that was waited for
     */
    default boolean gathers() {
      return false;
    }

    /** A transaction is about to begin: whoever knows a better moment returns then. */
    default void writing() {}

    /**
     * The file still defers a row of this position, at the end of a transaction. That keeps the
     * write lock for as long as the result is true, so that the pending writes are ordered.
     */
    default BooleanSupplier patienceFor(long position) {
      return () -> false;
    }

    /** Whether schema changes may be made now; until then nothing is applied. */
    default boolean mayFollow(List<OrderedSchema> changes) {
      return true;
    }

    /** A change set is applied; what is told of its rows is where they belong. */
    default void applied(Placed placed) {}

    /** The same for a part of a large transaction, which is not committed yet. */
    default void appliedPart(Placed placed, int done, int parts) {
      applied(placed);
    }

    /** A fence was passed; nothing behind it is applied yet. */
    default void fired(Fence fence, long position) {}
  }

  /**
   * Takes a snapshot in place of the entries that this node can no longer get
   * (docs/internals/protocol.md#install, the receiver's part).
   *
   * @param file the store that this applier writes
   * @param anew whether the rows here are in doubt, so that a snapshot at this very position is of
   *     use, too
   * @return false when this node already stands there or later, so that nothing was done
   */
  public boolean install(SnapshotTarget file, Snapshot snapshot, boolean anew) {
    settleAll();
    ReplicaState mine = store.state();
    boolean renews = anew || mirror.lack().isPresent();
    long needed = fencing.snapshotNeeded().orElse(mine.position() + (renews ? 0 : 1));
    if (snapshot.state().position() < Math.max(needed, state().position())) {
      return false;
    }
    boolean inDoubt = anew || mirror.divergesFrom(snapshot);
    mirror.install(
        snapshot,
        inDoubt,
        () -> fencing.install(file, snapshot, () -> install(file, snapshot, mine, inDoubt)));
    mirror.prepare();
    return true;
  }

  private void install(SnapshotTarget file, Snapshot snapshot, ReplicaState mine, boolean anew) {
    ReplicaState theirs = snapshot.state();
    WriterWindow writers =
        new WriterWindow(rules.windowKeys(), file.writers(snapshot), theirs.windowStart());
    chunks.breakHolds();
    migrations.installed(theirs.position());
    window = null; // whatever comes of it, what is stored counts

    try (InstallTransaction tx = file.install(snapshot)) {
      new InstallRules(tx, writers, self, rules).install(mine, theirs, anew);
      tx.commit();
    } finally {
      echoes.tried(); // the snapshot has those that could not be written
    }
    fencing.installed();
    chunks.dropSettled();
  }

  /**
   * Adds what other nodes know of the conflicts up to this node's position and this one does not.
   */
  public void learn(List<Conflict> conflicts) {
    if (conflicts.isEmpty() || !rules.keep(Rule.LEARN_CONFLICTS)) {
      return;
    }
    echoes.look();
    observer.writing();
    try (ApplyTransaction tx = store.begin()) {
      conflicts.forEach(tx::learn);
      rowRules(tx).finish(); // the transaction has read what is pending now
      tx.commit();
    }
  }

  private boolean retryHeld() {
    return heldRetry.step((tx, row) -> rowRules(tx).retry(row), tx -> rowRules(tx).finish());
  }

  /** Asks for a retry of the held rows at the next step; completes when it is done. Thread-safe. */
  public CompletableFuture<Retried> requestRetry() {
    return heldRetry.request();
  }

  private RowRules rowRules(ApplyTransaction tx) {
    return new RowRules(tx, window(), self, store.state().file(), rules);
  }

  private Batch transact(
      List<Plan.Entry> waited,
      List<Plan.Entry> behind,
      WriterWindow writers,
      @Nullable PreparedMigration migration) {
    Batch batch;
    boolean keepsAside = store.outlook().keepsAside();
    boolean onlyEchoes = migration == null && !keepsAside && echoes.needNoKeys(behind, writers);
    List<OwnPart> read =
        onlyEchoes && !behind.isEmpty() ? LargeApply.readOwn(behind.get(0), rules) : List.of();
    try (ApplyTransaction tx =
        migration != null ? migration.begin() : onlyEchoes ? store.beginEchoes() : store.begin()) {
      LargeApply large =
          new LargeApply(
              migrations, observer, part -> echoes.acceptsPart(part, writers), read, rules);
      batch =
          new Batch(
              tx, new RowRules(tx, writers, self, store.state().file(), rules), writers, large);
      batch.echoes(waited, keepsAside);
      fencing.check(tx, behind);
      behind.forEach(batch::apply);
      batch.finish();
      if (migration == null && store.hasPendingRows()) {
        LaterEntries later = new LaterEntries(planner, migrations, writers, mirror);
        if (!store.state().writers().mayWrite(self)) {
          later.addParts(batch, tx);
        } else if (!behind.isEmpty() && !new Plan(behind).standsAlone()) {
          later.addPendingWrites(batch, tx, observer);
        }
      }
      if (migration != null) {
        migration.finish();
      }
      tx.commit();
      freedNanos = tx.freedNanos();
      heldNanos += freedNanos - tx.lockedNanos();
    }
    changeSets.addAndGet(batch.changeSets());
    rows.addAndGet(batch.rows());
    batch.log(store.state().position(), waited.size() + behind.size(), heldNanos);
    return batch;
  }

  private WriterWindow window() {
    WriterWindow current = window;
    ReplicaState state = store.state();
    // The store's window begins later than this one when it has lost its writers.
    if (current == null || current.start() < state.windowStart()) {
      current = new WriterWindow(rules.windowKeys(), store.writers(), state.windowStart());
      window = current;
    }
    return current;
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
