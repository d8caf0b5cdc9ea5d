package dev.marmot.node.failover.primary;

import dev.marmot.raft.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Whether this node's application may write, and whether its commits are safe. Thread-safe. */
public interface WriteAccess {
  /** The state now. Cheap enough for every request. */
  View view();

  /** Calls back after {@link #view} has changed. The listener must not block. */
  void watch(Runnable changed);

  /**
   * The time for which no other node can become primary; zero on a standby, and empty when all
   * nodes write. A primary stops {@linkplain View#serving serving} when a quarter of the lease is
   * left.
   */
  Optional<Duration> leaseLeft();

  /**
   * Registers a step that ends the application's writes. The steps run before a handover, before
   * this node becomes a standby by a switch, and before it stops. They run one after the other, the
   * last registered first, once {@link View#serving} is false. The lease is renewed meanwhile, and
   * the last commits are sent afterwards. Each step must complete within a limit of its own, and
   * may do so with {@link StepWarnings}.
   */
  void beforeRelease(Supplier<? extends CompletionStage<?>> step);

  /** Call before the application sees a request. */
  Receipt begin();

  /** Whether this node can get commits to a majority, as far as it knows without trying. */
  default boolean reachesMajority() {
    return true;
  }

  /** Rises while confirmations wait behind a large change that is advancing. */
  default long progress() {
    return 0;
  }

  /** Completes with a position that covers every write that any node has confirmed so far. */
  CompletableFuture<Long> newestPosition();

  /** Completes when this node's file has reached a position. The caller sets the time limit. */
  CompletableFuture<Long> reached(long position);

  /**
   * Hands the primary role to another node, and does not stand for election for some time.
   *
   * @param why for the log
   * @return fails if no other node can take over, or if all nodes write
   */
  CompletionStage<Void> stepDown(String why, Duration pause);

  /** What went wrong in a step, for the operator who asked for the handover. Immutable. */
  record StepWarnings(List<String> texts) {
    public static final StepWarnings NONE = new StepWarnings(List.of());
  }

  /** Proof that what the application committed for one request cannot be lost. */
  @FunctionalInterface
  interface Receipt {
    /**
     * Call when the application has answered. The caller sets the time limit.
     *
     * @return completes with a position once everything that the file holds now is on a majority;
     *     fails if commits were rolled back since {@link #begin}, or cannot be replicated
     */
    CompletableFuture<Long> confirm();
  }

  /**
   * Immutable.
   *
   * @param primary empty when all nodes write, and before the first election
   * @param term 0 until the cluster first has a primary
   * @param serving the file is ready and this node is a writer, or the primary with a valid lease
   * @param readable the file has caught up since the start and needs no snapshot
   */
  record View(
      WriterRole role, Optional<NodeId> primary, long term, boolean serving, boolean readable) {}
}
