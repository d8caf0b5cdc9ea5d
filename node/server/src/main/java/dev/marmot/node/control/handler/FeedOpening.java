package dev.marmot.node.control.handler;

import dev.marmot.node.backup.feed.Feed;
import dev.marmot.proto.v1.AddSinkRequest;
import dev.marmot.proto.v1.ChangesRequest;
import dev.marmot.proto.v1.RemoveSinkRequest;
import dev.marmot.proto.v1.ReplaySinkRequest;
import dev.marmot.proto.v1.SaveSnapshotRequest;
import dev.marmot.proto.v1.SinksReply;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Lets requests wait for the feed, which opens some seconds after its node is ready. Thread-safe.
 */
record FeedOpening(NodeParts node, Feed feed, NodeHealth health) {
  private static final Duration LONGEST = Duration.ofSeconds(20);
  private static final Executor SOON = CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS);

  static boolean isNeededFor(Object request) {
    return request instanceof AddSinkRequest
        || request instanceof RemoveSinkRequest
        || request instanceof ReplaySinkRequest
        || (request instanceof SaveSnapshotRequest save && save.getFile().isEmpty());
  }

  private boolean isDue() {
    return node.config().feed().enabled()
        && !feed.status().getWaiting().isEmpty()
        && health.reasons().isEmpty();
  }

  /** Completes when the feed is open, or waiting is futile; the feed then says why. */
  CompletableFuture<Void> await() {
    return waitWhile(this::isDue);
  }

  /** The same for a node with a directory. */
  static CompletableFuture<Void> waitWhile(BooleanSupplier due) {
    return until(due, System.nanoTime() + LONGEST.toNanos());
  }

  private static CompletableFuture<Void> until(BooleanSupplier due, long deadline) {
    return due.getAsBoolean() && System.nanoTime() - deadline < 0
        ? CompletableFuture.runAsync(() -> {}, SOON).thenCompose(later -> until(due, deadline))
        : CompletableFuture.completedFuture(null);
  }

  /** Blocks likewise. In the request that it returns, "now" is still the time of the call. */
  ChangesRequest await(ChangesRequest request) {
    if (!isDue()) {
      return request;
    }
    long called = node.replicator().state().position();
    await().join();
    SinksReply span = feed.status();
    boolean fromNow = request.getFrom().isEmpty() || request.getFrom().equals("now");
    return fromNow && called < span.getNewest()
        ? request.toBuilder()
            .setFrom(called > span.getOldest() ? Long.toString(called) : "oldest")
            .build()
        : request;
  }
}
