package dev.marmot.node.failover.proxy;

import dev.marmot.proto.v1.ProxySummary;
import dev.marmot.raft.Failures;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The metrics of the proxy, and its warnings in the log. */
public final class ProxyMeters {
  private static final Logger log = LoggerFactory.getLogger(ProxyMeters.class);
  private static final long WARN_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long SHOWN_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final int MAX_WAITS = 2_048;

  private final Map<String, Counter> requests = new HashMap<>();
  private final Counter forwarded;
  private final Timer confirmations;
  private final AtomicInteger held = new AtomicInteger();
  private final AtomicInteger connections = new AtomicInteger();
  private final AtomicLong failed = new AtomicLong();
  private final Deque<Wait> waits = new ArrayDeque<>();
  private long warnedNanos = System.nanoTime() - WARN_NANOS;

  private long standbyErrors;
  private long standbyErrorNanos;

  private record Wait(long endNanos, long nanos) {}

  public ProxyMeters(MeterRegistry registry) {
    for (String outcome : List.of("answered", "not_sent", "unknown", "disconnected")) {
      requests.put(
          outcome,
          Counter.builder("marmot.proxy.requests")
              .tag("outcome", outcome)
              .description("Client requests by outcome")
              .register(registry));
    }
    forwarded =
        Counter.builder("marmot.proxy.forwarded")
            .description("Requests forwarded to the primary")
            .register(registry);
    confirmations =
        Timer.builder("marmot.proxy.confirm")
            .description("Wait of responses for a majority")
            .serviceLevelObjectives(
                LongStream.of(1, 2, 5, 10, 20, 50, 100, 1000, 10_000)
                    .mapToObj(Duration::ofMillis)
                    .toArray(Duration[]::new))
            .register(registry);
    Gauge.builder("marmot.proxy.held", held::get)
        .description("Requests awaiting a primary or application")
        .register(registry);
    Gauge.builder("marmot.proxy.connections", connections::get)
        .description("Open client connections")
        .register(registry);
  }

  /** Thread-safe. */
  synchronized ProxySummary summary() {
    long now = System.nanoTime();
    double[] millis =
        waits.stream()
            .filter(wait -> now - wait.endNanos() < RECENT_NANOS)
            .mapToDouble(wait -> wait.nanos() / 1e6)
            .sorted()
            .toArray();
    return ProxySummary.newBuilder()
        .setConfirmP50Millis(millis.length == 0 ? 0 : millis[millis.length / 2])
        .setConfirmP99Millis(millis.length == 0 ? 0 : millis[millis.length * 99 / 100])
        .setConnections(connections.get())
        .setHeld(held.get())
        .setFailed(failed.get())
        .build();
  }

  synchronized void failedOnStandby() {
    standbyErrors = warning().isPresent() ? standbyErrors + 1 : 1;
    standbyErrorNanos = System.nanoTime();
  }

  /** Thread-safe. */
  synchronized Optional<String> warning() {
    return standbyErrors == 0 || System.nanoTime() - standbyErrorNanos > SHOWN_NANOS
        ? Optional.empty()
        : Optional.of(
            "the application on this standby answers reads with server errors (%d lately), as it does if it writes on GET; remove `--proxy-forward writes`, or list those paths in --proxy-write-paths"
                .formatted(standbyErrors));
  }

  synchronized void confirmed(long nanos) {
    waits.add(new Wait(System.nanoTime(), nanos));
    if (waits.size() > MAX_WAITS) {
      waits.remove();
    }
    confirmations.record(nanos, TimeUnit.NANOSECONDS);
  }

  void sample(int heldNow, int connectionsNow) {
    held.set(heldNow);
    connections.set(connectionsNow);
  }

  /**
   * @param failure null if the application's response was delivered
   */
  void finished(boolean wasForwarded, @Nullable Throwable failure) {
    String outcome = failure == null ? "answered" : "disconnected";
    if (failure instanceof ProxyFault fault) {
      outcome = fault.sent() ? "unknown" : "not_sent";
      failed.incrementAndGet();
      report(fault, outcome);
    }
    Objects.requireNonNull(requests.get(outcome)).increment();
    if (wasForwarded) {
      forwarded.increment();
    }
  }

  /** An outage fails many requests, so only one in ten seconds is a warning. */
  private void report(ProxyFault fault, String outcome) {
    boolean warn =
        fault.status() >= ProxyFault.BAD_GATEWAY && System.nanoTime() - warnedNanos >= WARN_NANOS;
    if (warn) {
      warnedNanos = System.nanoTime();
    }
    (warn ? log.atWarn() : log.atDebug())
        .addKeyValue("status", fault.status())
        .addKeyValue("outcome", outcome)
        .addKeyValue(
            "reason",
            fault.getCause() == null
                ? fault.getMessage()
                : fault.getMessage() + ": " + Failures.root(fault.getCause()).getMessage())
        .log("proxy request failed");
  }
}
