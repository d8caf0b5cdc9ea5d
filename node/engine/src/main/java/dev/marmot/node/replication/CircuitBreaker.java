package dev.marmot.node.replication;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.node.replication.apply.TooManyRemovalsException;
import dev.marmot.sqlite.Conflict;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops the applier before a step in which Marmot itself would remove too many rows
 * (docs/internals/protocol.md#the-circuit-breaker). The step runs again only when the operator
 * asks. Nothing is stored, so a restart asks again. Thread-safe.
 */
public final class CircuitBreaker {
  /** The limit that turns it off. */
  public static final int NO_LIMIT = 0;

  private static final Logger log = LoggerFactory.getLogger(CircuitBreaker.class);

  private final LongSupplier position;
  private final Runnable wakeApplier;
  private volatile int limit = NO_LIMIT;

  /** By position, how many rows the operator has accepted. */
  @GuardedBy("this")
  private final NavigableMap<Long, Long> accepted = new TreeMap<>();

  @GuardedBy("this")
  private @Nullable Removals waiting;

  /** Present from the operator's choice until the step has passed or stopped again. */
  @GuardedBy("this")
  private @Nullable CompletableFuture<Optional<Removals>> attempt;

  /**
   * @param position where this node stands in the order log
   */
  CircuitBreaker(LongSupplier position, Runnable wakeApplier) {
    this.position = position;
    this.wakeApplier = wakeApplier;
  }

  /** Sets how many rows one step may remove. Call before the start. */
  public void limit(int rows) {
    limit = rows;
  }

  /** What waits for the operator; empty when nothing does. */
  public synchronized Optional<Removals> waiting() {
    return Optional.ofNullable(waiting);
  }

  /** Why this node does not apply; empty when nothing waits. */
  public Optional<String> state() {
    return waiting().map(Removals::advice);
  }

  /**
   * Lets the step at a position pass, also if this node reaches it later. It stops again if it
   * exceeds the accepted number by more than the limit: nodes differ in their pending rows.
   *
   * @return completes with what waits afterwards
   */
  public synchronized CompletionStage<Optional<Removals>> accept(long at, long rows) {
    accepted.merge(at, rows, Math::max);
    return waiting != null && waiting.position() == at
        ? retry()
        : CompletableFuture.completedFuture(waiting());
  }

  /**
   * Runs the step that waits once more.
   *
   * @return completes with what waits afterwards
   */
  public synchronized CompletionStage<Optional<Removals>> retry() {
    if (waiting == null) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    if (attempt == null) {
      attempt = new CompletableFuture<>();
    }
    wakeApplier.run();
    return attempt.copy();
  }

  /** Judges one step, in its transaction. */
  void check(List<Conflict> rows) {
    if (limit != NO_LIMIT
        && rows.size() > limit
        && rows.size() - acceptedAt(rows.get(0).position()) > limit) {
      throw new TooManyRemovalsException(rows);
    }
  }

  private synchronized long acceptedAt(long at) {
    return accepted.getOrDefault(at, 0L);
  }

  /** Whether the applier must not try anything, because the operator has not chosen yet. */
  synchronized boolean isTripped() {
    return waiting != null && attempt == null;
  }

  /**
   * Runs a step of the applier unless the breaker has tripped.
   *
   * @return whether the step did something
   */
  boolean run(BooleanSupplier step) {
    if (isTripped()) {
      return false;
    }
    try {
      boolean done = step.getAsBoolean();
      resetIfPassed(position.getAsLong());
      return done;
    } catch (TooManyRemovalsException e) {
      trip(new Removals(e.position(), e.rows()));
      return false;
    }
  }

  private void trip(Removals removals) {
    log.atError().log(removals.advice());
    synchronized (this) {
      waiting = removals;
      answer();
    }
  }

  private synchronized void resetIfPassed(long now) {
    if (waiting != null && now >= waiting.position()) {
      log.atInfo().addKeyValue("position", waiting.position()).log("applying again");
      waiting = null;
      accepted.headMap(now).clear();
      answer();
    }
  }

  @GuardedBy("this")
  private void answer() {
    if (attempt != null) {
      Optional<Removals> result = waiting();
      var unused = attempt.completeAsync(() -> result); // callers' code stays off the applier
      attempt = null;
    }
  }
}
