package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.StateMachine.Following;
import dev.marmot.sqlite.StateMachine.Observer;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.Deferrals;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Adds further entries to an apply transaction after {@link Batch#finish}, one in memory at a time.
 * A schema change or a fence ends the transaction. Confined to the applier thread.
 */
record LaterEntries(Following following, Migrations migrations, WriterWindow writers) {
  private static final long POLL_NANOS = 500_000;

  /** Entries. A node that lags by more would keep the lock in vain. */
  private static final int MAX_LAG = 10;

  /**
   * Adds the remaining parts of a single writer's transaction, so that a standby never shows half.
   */
  void addParts(Batch batch, ApplyTransaction tx) {
    boolean added = true;
    while (added && following.isBetweenParts(tx::state)) {
      added = addNext(batch, tx);
    }
  }

  /**
   * An application that keeps writing a removed row, or keeps giving it children, always has a
   * pending write that defers its removal. So the write lock stays taken until those are ordered.
   */
  void addPendingWrites(Batch batch, ApplyTransaction tx, Observer observer) {
    Deferrals deferrals = tx.merging().deferrals();
    OptionalLong since = deferrals.oldest();
    BooleanSupplier patient =
        since.isPresent() && following.lag(tx.state()) <= MAX_LAG
            ? observer.patienceFor(since.getAsLong())
            : () -> false;
    while (patient.getAsBoolean()
        && tx.merging().hasBacklog()
        && since.equals(deferrals.oldest())) {
      if (!addNext(batch, tx)) {
        LockSupport.parkNanos(POLL_NANOS);
      }
    }
  }

  private boolean addNext(Batch batch, ApplyTransaction tx) {
    Optional<Plan> next = following.next(tx.state());
    next.ifPresent(
        plan -> {
          var unused = migrations.of(plan, writers); // notes the writes
          batch.forgetRows();
          plan.entries().forEach(batch::apply);
          batch.finish();
        });
    return next.isPresent();
  }
}
