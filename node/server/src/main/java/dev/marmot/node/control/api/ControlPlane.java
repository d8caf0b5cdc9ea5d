package dev.marmot.node.control.api;

import dev.marmot.node.common.calls.Faults;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.proto.v1.ChangesRequest;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * What a node answers to its operators. Implementations are thread-safe. Failures are {@link
 * ControlException}s; anything else is reported as an internal error.
 */
public interface ControlPlane {
  /**
   * Answers a call of the service that {@code control.proto} declares. It may read the SQLite file,
   * so it is called on a pool thread.
   */
  <Q, R> CompletionStage<R> call(MethodDescriptor<Q, R> method, Q request);

  /** Whether the process does its work at all; false only when a restart would help. */
  boolean alive();

  /** Whether this node is the primary and accepts writes. */
  default boolean isPrimary() {
    return false;
  }

  /** Whether an application may use the file, with or without a quorum. */
  default boolean isUsable() {
    return false;
  }

  /** The measurements of this node, in the text format of Prometheus. It may read the file. */
  String metrics();

  /** Whether all raft logs have leaders and this node replicates. */
  Readiness readiness();

  /**
   * Tells the events of the change feed on the calling thread; it ends only by throwing.
   *
   * @param batches is given an empty one about once a second while nothing happens
   */
  void changes(ChangesRequest request, Consumer<List<ChangeEvent>> batches)
      throws InterruptedException;

  /** Makes a call and waits for its answer. */
  default <Q, R> R answer(MethodDescriptor<Q, R> method, Q request) {
    try {
      return call(method, request).toCompletableFuture().join();
    } catch (CompletionException e) {
      throw Faults.of(e);
    }
  }

  /**
   * Returns when this node replicates; throws, with the reasons, when it does not within this time.
   */
  default void awaitReady(Duration limit) throws InterruptedException {
    awaitReady(limit, () -> {});
  }

  /** The same; {@code check} runs before each attempt and ends the wait by throwing. */
  default void awaitReady(Duration limit, Runnable check) throws InterruptedException {
    long deadline = System.nanoTime() + limit.toNanos();
    check.run();
    Readiness readiness = readiness();
    while (!readiness.ready()) {
      if (System.nanoTime() - deadline > 0) {
        throw new ControlException(
            ControlException.Kind.TIMEOUT,
            "cannot replicate within %d ms: %s"
                .formatted(limit.toMillis(), String.join("; ", readiness.reasons())));
      }
      Thread.sleep(20); // nobody tells when a majority is there
      check.run();
      readiness = readiness();
    }
  }
}
