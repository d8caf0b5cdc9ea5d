package dev.marmot.node.failover.primary;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.node.common.replica.WritableReplica;
import dev.marmot.node.replication.lease.Lease;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Supplier;

/** Decides whether the application's writes fail, and ends them on request. Thread-safe. */
final class FileGate {
  /** The application may drop the trigger together with Marmot's tables. */
  private static final long CHECK_MILLIS = 5_000;

  private final WritableReplica replica;
  private final Runnable wake;
  private final Deque<Supplier<? extends CompletionStage<?>>> steps = new ConcurrentLinkedDeque<>();

  @GuardedBy("this")
  private Optional<String> refusal = Optional.empty();

  @GuardedBy("this")
  private CompletableFuture<?> written =
      CompletableFuture.failedFuture(new IllegalStateException("not written yet"));

  @GuardedBy("this")
  private long checkAt;

  @GuardedBy("this")
  private boolean doubted;

  FileGate(WritableReplica replica, Runnable wake) {
    this.replica = replica;
    this.wake = wake;
  }

  /**
   * Has writes fail with a message, or with none succeed.
   *
   * <p>After a failure, which the applier reports, the next call tries again.
   */
  synchronized void set(Optional<String> message) {
    long now = Lease.now();
    boolean again =
        doubted
            || written.isCompletedExceptionally()
            || (message.isPresent() && written.isDone() && now >= checkAt);
    if (again || !message.equals(refusal)) {
      refusal = message;
      doubted = false;
      checkAt = now + CHECK_MILLIS;
      written = replica.refuseWrites(message).toCompletableFuture();
      var unused = written.thenRun(wake);
    }
  }

  /** Completes when the file is as it was last set. */
  synchronized CompletableFuture<?> written() {
    return written;
  }

  synchronized boolean isOpen() {
    return refusal.isEmpty() && written.isDone() && !written.isCompletedExceptionally();
  }

  synchronized boolean isClosed() {
    return refusal.isPresent() && written.isDone() && !written.isCompletedExceptionally();
  }

  /** Another process may have changed the file, so the next {@link #set} writes it. */
  synchronized void doubt() {
    doubted = true;
  }

  void beforeRelease(Supplier<? extends CompletionStage<?>> step) {
    steps.push(step);
  }

  List<Supplier<? extends CompletionStage<?>>> steps() {
    return List.copyOf(steps);
  }
}
