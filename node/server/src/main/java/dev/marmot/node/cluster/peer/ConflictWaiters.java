package dev.marmot.node.cluster.peer;

import dev.marmot.raft.JobThread;
import dev.marmot.raft.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits until other nodes have confirmed this node's conflict log, with at most one call in flight
 * to each. Thread-safe.
 */
final class ConflictWaiters implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ConflictWaiters.class);
  private static final long RETRY_MILLIS = 200;

  private final Supplier<ConflictId> logEnd;
  private final Fetch fetch;
  private final ScheduledExecutorService thread;

  // Confined to the thread.
  private final Map<NodeId, Copy> copies = new HashMap<>();
  private final List<Waiter> waiters = new ArrayList<>();
  private ConflictId end = ConflictId.NONE;

  /** Has another node fetch one page towards an entry; completes with the id it has reached. */
  @FunctionalInterface
  interface Fetch {
    CompletableFuture<Long> by(NodeId node, ConflictId wanted);
  }

  /**
   * The nodes to wait for.
   *
   * @param enough how many of them suffice
   * @param down those that are not waited for once a call to them has failed
   */
  record Receivers(List<NodeId> nodes, int enough, Predicate<NodeId> down) {}

  private record Waiter(long id, Receivers receivers, CompletableFuture<Void> done) {}

  /** What is known of another node's copy. */
  private static final class Copy {
    private long confirmedUpTo;
    private long failedUpTo;
    private boolean asking;
  }

  ConflictWaiters(NodeId self, Supplier<ConflictId> logEnd, Fetch fetch) {
    this.logEnd = logEnd;
    this.fetch = fetch;
    this.thread = JobThread.open(self + "-share");
  }

  /** Completes when the entries that are logged now are confirmed; retries until the timeout. */
  CompletableFuture<Void> share(Receivers receivers, Duration timeout) {
    return CompletableFuture.supplyAsync(() -> add(receivers, timeout), thread)
        .thenCompose(Waiter::done);
  }

  private Waiter add(Receivers receivers, Duration timeout) {
    long file = end.file();
    end = logEnd.get();
    if (end.file() != file) {
      copies.clear();
    }
    Waiter waiter = new Waiter(end.id(), receivers, new CompletableFuture<>());
    if (!advance(waiter)) {
      var unused = waiter.done().orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
      waiters.add(waiter);
    }
    return waiter;
  }

  /** Returns whether the wait is over; otherwise a call is under way that resumes it. */
  private boolean advance(Waiter waiter) {
    Receivers receivers = waiter.receivers();
    long id = Math.min(waiter.id(), end.id()); // another file may have fewer entries
    List<NodeId> lacking =
        receivers.nodes().stream().filter(node -> copy(node).confirmedUpTo < id).toList();
    if (receivers.nodes().size() - lacking.size() >= receivers.enough()
        || lacking.stream().allMatch(receivers.down().and(node -> copy(node).failedUpTo >= id))) {
      waiter.done().complete(null);
    }
    if (waiter.done().isDone()) {
      return true;
    }
    lacking.forEach(this::ask);
    return false;
  }

  private Copy copy(NodeId node) {
    return copies.computeIfAbsent(node, unknown -> new Copy());
  }

  private void ask(NodeId node) {
    Copy copy = copy(node);
    if (!copy.asking) {
      long upTo = end.id();
      var unused =
          fetch
              .by(node, end)
              .whenCompleteAsync(
                  (reached, failure) -> answered(copy, failure == null ? reached : upTo, failure),
                  thread);
      copy.asking = true;
    }
  }

  private void answered(Copy copy, long upTo, @Nullable Throwable failure) {
    if (failure == null) {
      copy.confirmedUpTo = upTo;
      resume(copy);
    } else {
      log.atDebug().setCause(failure).log("conflict log not fetched");
      copy.failedUpTo = upTo;
      var unused = thread.schedule(() -> resume(copy), RETRY_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void resume(Copy copy) {
    copy.asking = false;
    waiters.removeIf(this::advance);
  }

  @Override
  public void close() {
    thread.shutdown();
  }
}
