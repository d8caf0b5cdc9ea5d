package dev.marmot.node.control.handler;

import dev.marmot.node.common.calls.Faults;
import dev.marmot.node.common.calls.Limits;
import dev.marmot.node.common.replica.Replica;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.failover.primary.Primaries;
import dev.marmot.node.replication.Replicator;
import dev.marmot.node.replication.RolledBackException;
import dev.marmot.node.replication.apply.Fencing;
import dev.marmot.proto.v1.PositionReply;
import dev.marmot.proto.v1.PositionRequest;
import dev.marmot.proto.v1.WaitReply;
import dev.marmot.proto.v1.WaitRequest;
import dev.marmot.raft.Failures;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Reading on one node what was written on another one. Immutable.
 *
 * @param confirm completes with a position that has this node's writes; fails if some were undone
 */
record PositionHandler(
    Replica replica, Primaries primaries, Supplier<CompletionStage<Long>> confirm) {
  /** An application may ask only after its commit was rolled back. */
  private static final Duration AFTER_ROLLBACK = Duration.ofMinutes(1);

  static PositionHandler ofDatabase(
      int self, Replica replica, Primaries primaries, Replicator replicator) {
    return new PositionHandler(
        replica,
        primaries,
        () -> {
          if (replicator
                  .fencing()
                  .flatMap(Fencing::last)
                  .filter(last -> System.nanoTime() - last.nanos() < AFTER_ROLLBACK.toNanos())
                  .isPresent()
              && replicator.state().writers().primary() != self) {
            throw new ControlException(
                Kind.FAILED, String.valueOf(new RolledBackException(self).getMessage()));
          }
          return replica.flush();
        });
  }

  CompletionStage<PositionReply> position(PositionRequest request) {
    return within(confirm.get().toCompletableFuture(), Limits.timeout(0), "order everything")
        .thenCompose(
            position ->
                request.getPartial()
                    ? CompletableFuture.completedFuture(position)
                    : replica.behind().thenAccept(Behind::check).thenApply(_ -> position))
        .thenApply(position -> PositionReply.newBuilder().setPosition(position).build());
  }

  CompletionStage<WaitReply> await(WaitRequest request) {
    Duration timeout = Limits.timeout(request.getTimeoutMillis());
    CompletionStage<Long> reached =
        request.hasPosition()
            ? within(
                replica.reached(request.getPosition()),
                timeout,
                "reach position " + request.getPosition())
            : within(primaries.newestPosition().thenCompose(replica::reached), timeout, "catch up");
    return reached.thenApply(position -> WaitReply.newBuilder().setPosition(position).build());
  }

  private CompletionStage<Long> within(
      CompletableFuture<Long> reached, Duration timeout, String what) {
    return reached
        .copy()
        .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
        .exceptionallyCompose(
            failure -> {
              Throwable cause = Failures.root(failure);
              if (cause instanceof RolledBackException) {
                return CompletableFuture.failedFuture(Faults.of(cause));
              }
              String why =
                  cause instanceof TimeoutException
                      ? "it is at %d after %d ms".formatted(replica.position(), timeout.toMillis())
                      : String.valueOf(cause.getMessage());
              return CompletableFuture.failedFuture(
                  new ControlException(
                      Kind.TIMEOUT,
                      "cannot %s: %s; see `marmot status`, try again".formatted(what, why),
                      cause));
            });
  }
}
