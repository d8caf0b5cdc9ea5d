package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.ChangeSource;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RolledBack;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.StateMachine;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.install.InstallTransaction;
import dev.marmot.sqlite.mirror.WriterLog;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The application's SQLite file as the state machine of the order log. */
public final class SqliteStateMachine implements StateMachine {
  private final int self;
  private final ReplicaStore store;
  private final ProtocolRules rules;
  private final PlanWriter writer;
  private final HeldRetry heldRetry;

  /**
   * @param self this node's id
   */
  public SqliteStateMachine(int self, ReplicaStore store, ProtocolRules rules) {
    this.self = self;
    this.store = store;
    this.rules = rules;
    this.writer = new PlanWriter(self, store, rules);
    this.heldRetry = new HeldRetry(store);
  }

  @Override
  public ReplicaState state() {
    return store.state();
  }

  @Override
  public ChangeSource source() {
    return store;
  }

  @Override
  public Needs inspect(Plan plan, Unwritten before) {
    return writer.inspect(plan, before);
  }

  @Override
  public Applied apply(Step step, Following following, Observer observer) {
    return writer.apply(step, following, observer);
  }

  @Override
  public Optional<Applied> retryHeld(Observer observer) {
    writer.noteKeptRows();
    boolean retried =
        heldRetry.step(
            observer::writing,
            (tx, row) -> writer.rowRules(tx).retry(row),
            tx -> writer.rowRules(tx).finish());
    return retried
        ? Optional.of(new Applied(0, 0, heldRetry.heldNanos(), System.nanoTime()))
        : Optional.empty();
  }

  /** Asks for a retry of the held rows at the next step; completes when it is done. Thread-safe. */
  public CompletableFuture<HeldRetry.Retried> requestRetry() {
    return heldRetry.request();
  }

  /**
   * Adds what other nodes know of the conflicts up to this node's position and this one does not.
   */
  public void learn(List<Conflict> conflicts, Observer observer) {
    if (conflicts.isEmpty() || !rules.keep(Rule.LEARN_CONFLICTS)) {
      return;
    }
    writer.noteKeptRows();
    observer.writing();
    try (ApplyTransaction tx = store.begin()) {
      conflicts.forEach(tx::learn);
      writer.rowRules(tx).finish(); // the transaction has read what is pending now
      tx.commit();
    }
  }

  @Override
  public Copy snapshot() {
    return new SnapshotCopy(store.stage(), rules);
  }

  @Override
  public void install(Snapshot snapshot, boolean inDoubt) {
    install(snapshot, store.state(), inDoubt);
  }

  private void install(Snapshot snapshot, ReplicaState mine, boolean inDoubt) {
    ReplicaState theirs = snapshot.state();
    WriterWindow writers =
        new WriterLog(rules, store.writers(snapshot), theirs)
            .window()
            .seenBy(self, mine.position());
    writer.skipTo(theirs.position());
    try (InstallTransaction tx = store.install(snapshot)) {
      new InstallRules(tx, writers, self, rules).install(mine, theirs, inDoubt);
      tx.commit();
    }
  }

  @Override
  public boolean hasUnsent() {
    try (ApplyTransaction tx = store.begin()) {
      if (!tx.hasUnsent()) {
        return false;
      }
      if (!PlanWriter.cancelIfOnlyRowids(tx)) {
        return true;
      }
      tx.commit();
      return false;
    }
  }

  @Override
  public void rollBackTo(Snapshot snapshot, boolean inDoubt, Consumer<RolledBack> removed) {
    ReplicaState mine = store.state();
    Runnable rollback =
        () -> {
          removed.accept(store.discardUnsent(snapshot, self));
          install(snapshot, mine, inDoubt);
        };
    if (rules.keep(Rule.ROLLBACK_REFUSES_WRITES)) {
      store.withoutWrites(rollback);
    } else {
      rollback.run();
    }
  }

  @Override
  public OptionalLong awaitedSnapshot() {
    return store.awaitedSnapshot();
  }
}
