package dev.marmot.node.common.runtime;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.raft.JobThread;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/** Long work that operators ask for: one at a time, on a thread of its own. Thread-safe. */
public final class SingleJob implements AutoCloseable {
  private final String what;
  private final String busy;
  private final ExecutorService thread;
  private final AtomicBoolean running = new AtomicBoolean();

  /**
   * Opens the thread.
   *
   * @param name of the thread
   * @param what cannot be done when it is refused
   * @param busy why, while it is being done for somebody else
   */
  public SingleJob(String name, String what, String busy) {
    this.thread = JobThread.open(name);
    this.what = what;
    this.busy = busy;
  }

  /** Does it, or refuses at once. */
  public <T> CompletionStage<T> run(Supplier<T> job) {
    if (!running.compareAndSet(false, true)) {
      return refused(Kind.BUSY, busy + "; try again later");
    }
    try {
      return CompletableFuture.supplyAsync(job, thread)
          .whenComplete((reply, failure) -> running.set(false));
    } catch (RejectedExecutionException e) {
      return refused(Kind.UNAVAILABLE, "this node is stopping");
    }
  }

  private <T> CompletionStage<T> refused(Kind kind, String why) {
    return CompletableFuture.failedFuture(
        new ControlException(kind, "cannot %s: %s".formatted(what, why)));
  }

  /** Interrupts what is being done, and does not wait for its end. */
  @Override
  public void close() {
    thread.shutdownNow();
  }

  /** Whether what was being done at the close ended within this time. */
  public boolean awaitEnd(Duration limit) throws InterruptedException {
    return thread.awaitTermination(limit.toMillis(), TimeUnit.MILLISECONDS);
  }
}
