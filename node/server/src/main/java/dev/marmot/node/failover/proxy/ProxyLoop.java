package dev.marmot.node.failover.proxy;

import dev.marmot.node.common.http.EventLoops;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * The one thread of the proxy. All other classes of this package are confined to it. Thread-safe.
 */
final class ProxyLoop {
  private final Vertx vertx = Vertx.vertx(EventLoops.options());
  private final Context context = vertx.getOrCreateContext();
  private final BodyMemory memory = new BodyMemory();
  private volatile boolean closed;

  Vertx vertx() {
    return vertx;
  }

  /** Confined to the loop. */
  BodyMemory memory() {
    return memory;
  }

  /** Runs a task after the current event, unless the proxy has stopped. */
  void run(Runnable task) {
    try {
      context.runOnContext(unused -> task.run());
    } catch (RejectedExecutionException e) {
      if (!closed) {
        throw e;
      }
    }
  }

  /** Starts an operation on the loop, for a caller on another thread. */
  <T> CompletableFuture<T> submit(Supplier<Future<T>> operation) {
    CompletableFuture<T> result = new CompletableFuture<>();
    run(
        () ->
            Future.succeededFuture()
                .compose(unused -> operation.get())
                .onSuccess(result::complete)
                .onFailure(result::completeExceptionally));
    return result;
  }

  /** Returns the timer's id. */
  long after(Duration delay, Runnable task) {
    return vertx.setTimer(Math.max(1, delay.toMillis()), id -> task.run());
  }

  void cancel(long timer) {
    vertx.cancelTimer(timer);
  }

  /** Continues on the loop when an operation of another thread completes. */
  <T> Future<T> adopt(CompletableFuture<T> operation) {
    Promise<T> result = Promise.promise();
    if (operation.isDone()) {
      var unused = operation.whenComplete(result::complete);
    } else {
      var unused =
          operation.whenComplete((value, failure) -> run(() -> result.complete(value, failure)));
    }
    return result.future();
  }

  /** The same with a time limit, which fails the operation so that it frees its resources. */
  <T> Future<T> adopt(CompletableFuture<T> operation, Duration limit) {
    if (operation.isDone()) {
      return adopt(operation);
    }
    long timer =
        after(
            limit,
            () ->
                operation.completeExceptionally(
                    new TimeoutException("no result within " + limit.toMillis() + " ms")));
    return adopt(operation).andThen(done -> cancel(timer));
  }

  CompletableFuture<Void> close() {
    closed = true;
    return vertx.close().toCompletionStage().toCompletableFuture();
  }
}
