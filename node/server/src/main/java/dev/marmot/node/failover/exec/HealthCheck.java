package dev.marmot.node.failover.exec;

import dev.marmot.node.config.HealthConfig;
import dev.marmot.node.failover.proxy.Upstream;
import dev.marmot.raft.JobThread;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Judges whether one run of the application answers, by the proxy's requests and by probes on a
 * thread of its own. Thread-safe.
 */
final class HealthCheck implements AutoCloseable {
  private static final int CHECKS_PER_TIMEOUT = 10;

  /** A stall is probed as late as leaves time to answer before it counts as unhealthy. */
  private static final int CHECKS_PER_STALL = 3;

  private static final Duration STARTING_PAUSE = Duration.ofMillis(250);

  private final HealthConfig config;
  private final Upstream upstream;
  private final HealthProbe probe;
  private final Duration interval;

  /** The operator has asked for no requests, and any request may have an effect. */
  private final boolean passive;

  private final Thread thread = JobThread.daemon("exec-health", this::run);
  private final long startedNanos = System.nanoTime();
  private String problem = HealthProbe.NO_ANSWER;
  private OptionalLong firstNanos = OptionalLong.empty();
  private long lastNanos = startedNanos;

  HealthCheck(HealthConfig config, Upstream upstream) {
    this.config = config;
    this.upstream = upstream;
    this.probe = new HealthProbe(config);
    this.interval = config.timeout().dividedBy(CHECKS_PER_TIMEOUT);
    this.passive =
        config.path().isEmpty() && upstream.address().equals(Optional.of(config.address()));
  }

  void start() {
    thread.start();
  }

  private void run() {
    try {
      while (true) {
        Duration silence = silence();
        if (passive && !hasAnswered()) {
          probed(probe.emptyConnection());
        } else if (!passive || silence.compareTo(interval.multipliedBy(CHECKS_PER_STALL)) >= 0) {
          String outcome = probe.request();
          probed(outcome);
          if (outcome.isEmpty() && !thread.isInterrupted()) {
            upstream.progressed();
          }
        }
        Thread.sleep((hasAnswered() ? interval : STARTING_PAUSE).toMillis()); // the checks' pace
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the run has ended
    }
  }

  private synchronized void probed(String outcome) {
    problem = outcome.isEmpty() ? HealthProbe.NO_ANSWER : outcome;
    if (outcome.isEmpty()) {
      wasWellAt(System.nanoTime());
    }
  }

  private synchronized void wasWellAt(long nanos) {
    if (nanos - lastNanos > 0) {
      lastNanos = nanos;
      firstNanos = OptionalLong.of(firstNanos.orElse(nanos));
    }
  }

  private synchronized boolean hasAnswered() {
    return firstNanos.isPresent();
  }

  /** Takes in what the proxy has seen, and returns for how long an answer has been owed. */
  private synchronized Duration silence() {
    // Progress excuses a health path that has to wait, but not one that reports an error.
    if (passive || (hasAnswered() && problem.equals(HealthProbe.NO_ANSWER))) {
      upstream.lastProgress().ifPresent(this::wasWellAt);
    }
    if (passive && hasAnswered()) {
      wasWellAt(upstream.stalledSince().orElseGet(System::nanoTime));
    }
    return Duration.ofNanos(System.nanoTime() - lastNanos);
  }

  /** Whether it has answered, and has missed no more than a few checks since. */
  synchronized boolean isHealthy() {
    return silence().compareTo(config.timeout().dividedBy(2)) < 0 && hasAnswered();
  }

  /** Whether it has not just begun to hang. It is asked only if an answer is overdue. */
  CompletableFuture<Boolean> stillAnswers() {
    return silence().compareTo(interval) < 0 || !hasAnswered()
        ? CompletableFuture.completedFuture(true)
        : CompletableFuture.supplyAsync(
            () -> probe.request().isEmpty(), job -> JobThread.daemon("exec-health", job).start());
  }

  /** From its first answer until it was last known to be well. */
  synchronized Duration healthyFor() {
    return Duration.ofNanos(lastNanos - firstNanos.orElse(lastNanos));
  }

  /** Why the application is to be restarted; empty while it has time. */
  synchronized Optional<String> failure() {
    Duration silence = silence();
    boolean answered = hasAnswered();
    Duration limit = answered ? config.timeout() : config.startup();
    if (silence.compareTo(limit) < 0) {
      return Optional.empty();
    }
    return Optional.of(
        "has %s at %s for %d s (%s), which is the limit of %s"
            .formatted(
                answered ? "failed its health check" : "not begun to answer",
                config.address(),
                limit.toSeconds(),
                problem,
                answered ? "--exec-health-timeout" : "--exec-startup"));
  }

  /** A check that is under way ends with the application's process. */
  @Override
  public void close() {
    thread.interrupt();
  }
}
