package dev.marmot.node.replication;

import dev.marmot.node.replication.origin.Origin;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** Waits until what the application has committed is in the order log. Thread-safe. */
record Flushes(int self, Origin origin, StateWaiters waiters) {
  /**
   * Completes when everything that is committed in the file now is ordered and applied here.
   *
   * @param receipt from {@link Fencing#receipt}; the flush fails once it does not hold
   */
  CompletionStage<Long> flush(BooleanSupplier receipt) {
    return origin
        .newestSeq()
        .thenCompose(
            seq -> waiters.when(state -> seq == 0 || covers(state, seq) || !receipt.getAsBoolean()))
        .thenApply(
            state -> {
              if (!receipt.getAsBoolean()) {
                throw new RolledBackException(self);
              }
              return state.position();
            });
  }

  private boolean covers(ReplicaState state, long seq) {
    LastApplied last = state.lastOf(self);
    return last.file() == state.file() && last.maxSeq() >= seq;
  }
}
