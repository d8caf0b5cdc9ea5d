package dev.marmot.node.control.handler;

import dev.marmot.node.cluster.peer.Barrier;
import dev.marmot.node.common.calls.Limits;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.BarrierReply;
import dev.marmot.proto.v1.BarrierRequest;
import dev.marmot.raft.Failures;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Passes barriers for operators. Immutable. */
record BarrierHandler(Barrier barrier) {
  CompletionStage<BarrierReply> pass(BarrierRequest request) {
    Duration timeout = Limits.timeout(request);
    long start = System.nanoTime();
    return barrier
        .pass(timeout)
        .handle(
            (passed, failure) -> {
              if (failure != null) {
                throw failed(failure, timeout);
              }
              if (!request.getPartial()) {
                Behind.check(passed.behind());
              }
              return BarrierReply.newBuilder()
                  .setPosition(passed.position())
                  .setTookMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start))
                  .build();
            });
  }

  private static ControlException failed(Throwable failure, Duration timeout) {
    Throwable cause = Failures.root(failure);
    String reason =
        cause instanceof TimeoutException
            ? "this node did not catch up in time"
            : String.valueOf(cause.getMessage());
    return new ControlException(
        Kind.TIMEOUT,
        ("cannot confirm within %d ms that all nodes have all changes: %s; see `marmot status`,"
                + " try again")
            .formatted(timeout.toMillis(), reason),
        cause);
  }
}
