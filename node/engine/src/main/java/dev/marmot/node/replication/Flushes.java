package dev.marmot.node.replication;

import dev.marmot.node.replication.origin.Origin;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits until what the application has committed is in the order log. Thread-safe. */
record Flushes(int self, Origin origin, StateWaiters waiters) {
  private static final Executor SOON =
      CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS, Runnable::run);

  /**
   * Completes when everything that is committed in the file now is ordered and applied here.
   *
   * @param receipt from {@link Fencing#receipt}; the flush fails once it does not hold
   */
  CompletionStage<Long> flush(BooleanSupplier receipt) {
    return flush(receipt, Optional.empty());
  }

  /**
   * The same, but does not wait long for the applier. That rests while the application changes its
   * schema, which some do for minutes while they serve.
   *
   * @param decided what the order log has decided, applied or not
   */
  CompletionStage<Long> order(BooleanSupplier receipt, Supplier<ReplicaState> decided) {
    return flush(receipt, Optional.of(decided));
  }

  private CompletionStage<Long> flush(
      BooleanSupplier receipt, Optional<Supplier<ReplicaState>> decided) {
    return origin
        .newestSeq()
        .thenCompose(
            seq -> {
              CompletableFuture<ReplicaState> done =
                  waiters.when(state -> seq == 0 || covers(state, seq) || !receipt.getAsBoolean());
              decided.ifPresent(ahead -> lookAhead(done, seq, ahead));
              return done;
            })
        .thenApply(
            state -> {
              if (!receipt.getAsBoolean()) {
                throw new RolledBackException(self);
              }
              return state.position();
            });
  }

  private void lookAhead(
      CompletableFuture<ReplicaState> done, long seq, Supplier<ReplicaState> decided) {
    if (done.isDone()) {
      return;
    }
    SOON.execute(
        () -> {
          try {
            if (!done.isDone()) {
              Optional.of(decided.get()).filter(it -> covers(it, seq)).ifPresent(done::complete);
            }
            lookAhead(done, seq, decided);
          } catch (RuntimeException e) {
            done.completeExceptionally(e);
          }
        });
  }

  private boolean covers(ReplicaState state, long seq) {
    LastApplied last = state.lastOf(self);
    return last.file() == state.file() && last.maxSeq() >= seq;
  }
}
