package dev.marmot.node.control.metrics;

import dev.marmot.node.config.OtlpTarget;
import dev.marmot.node.replication.Timings;
import dev.marmot.proto.v1.ShardsReply;
import dev.marmot.proto.v1.SinksReply;
import dev.marmot.proto.v1.StatusReply;
import dev.marmot.proto.v1.VerifyReply;
import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.file.ddl.SchemaChange.Step;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.micrometer.core.instrument.distribution.ValueAtPercentile;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/** The measurements of a node. Thread-safe. */
public final class Meters implements Timings, AutoCloseable {
  private static final Duration[] BUCKETS = {
    Duration.ofMillis(1),
    Duration.ofMillis(2),
    Duration.ofMillis(5),
    Duration.ofMillis(10),
    Duration.ofMillis(20),
    Duration.ofMillis(50),
    Duration.ofMillis(100),
    Duration.ofMillis(200),
    Duration.ofMillis(500),
    Duration.ofSeconds(1),
    Duration.ofSeconds(2),
    Duration.ofSeconds(5),
    Duration.ofSeconds(10),
    Duration.ofMinutes(1),
  };

  private final int self;
  private final PrometheusMeterRegistry prometheus =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final CompositeMeterRegistry registry = new CompositeMeterRegistry().add(prometheus);
  private final StateMeters state;
  private final FeedMeters feed;
  private final VerifyMeters verify;
  private final Map<Step, Timer> steps = new EnumMap<>(Step.class);
  private final Map<Integer, Timer> delays = new ConcurrentHashMap<>();
  private final Map<String, Long> loggedConflicts = new ConcurrentHashMap<>();
  private final Counter capturedRows;
  private final Counter capturedChangeSets;
  private final Timer recent;
  private volatile IntToLongFunction clockAhead = origin -> 0;
  private volatile Runnable look = () -> {};
  private @Nullable JvmGcMetrics collector;

  /**
   * @param self this node's id
   * @param database the SQLite file, for its size
   * @param otlp a collector of OpenTelemetry, which is sent everything until this is closed
   */
  public Meters(int self, String cluster, Path database, Optional<OtlpTarget> otlp) {
    this.self = self;
    // Before the first meter: a registry knows nothing of what was counted before it came.
    otlp.ifPresent(
        target ->
            registry.add(
                OtlpPush.start(new OtlpSettings(self, cluster, target), () -> look.run())));
    this.state = new StateMeters(registry, database);
    this.feed = new FeedMeters(registry);
    this.verify = new VerifyMeters(registry);
    for (Step step : Step.values()) {
      steps.put(
          step,
          Timer.builder("marmot.step")
              .tag("step", step.name().toLowerCase(Locale.ROOT))
              .description("Latency of each replication step")
              .serviceLevelObjectives(BUCKETS)
              .register(registry));
    }
    // Each reason starts at zero: increase() does not see the first value of a series.
    for (Conflict.Reason reason : Conflict.Reason.values()) {
      FunctionCounter.builder(
              "marmot.conflicts.logged",
              loggedConflicts,
              all -> all.getOrDefault(reason.name(), 0L))
          .tag("reason", reason.name())
          .description("Conflicts logged, by reason")
          .register(registry);
    }
    recent =
        Timer.builder("delay")
            .publishPercentiles(0.5, 0.99)
            .distributionStatisticExpiry(Duration.ofSeconds(10))
            .register(new SimpleMeterRegistry());
    capturedRows =
        Counter.builder("marmot.captured.rows")
            .description("Local row changes captured")
            .register(registry);
    capturedChangeSets =
        Counter.builder("marmot.captured.change.sets")
            .description("Local change sets captured")
            .register(registry);
  }

  /**
   * Sets who knows the clocks of the other nodes.
   *
   * @param ahead by how many milliseconds a node's clock is ahead of this one's
   */
  public void clocks(IntToLongFunction ahead) {
    clockAhead = ahead;
  }

  @Override
  public void took(Step step, long nanos) {
    Timer timer = steps.get(step);
    if (timer != null) {
      timer.record(nanos, TimeUnit.NANOSECONDS);
    }
  }

  @Override
  public void captured(int rows) {
    capturedRows.increment(rows);
    capturedChangeSets.increment();
  }

  @Override
  public void visible(ChangeSet changes) {
    int origin = changes.origin();
    if (origin != self && changes.capturedMillis() > 0) {
      long captured = changes.capturedMillis() - clockAhead.applyAsLong(origin);
      long delay = Math.max(0, System.currentTimeMillis() - captured);
      delays.computeIfAbsent(origin, this::delay).record(delay, TimeUnit.MILLISECONDS);
      recent.record(delay, TimeUnit.MILLISECONDS);
    }
  }

  /**
   * How long changes of others took in the last ten seconds, in milliseconds.
   *
   * @param part of them that was as fast: 0.5 or 0.99
   */
  public double recentDelay(double part) {
    for (ValueAtPercentile value : recent.takeSnapshot().percentileValues()) {
      if (value.percentile() == part) {
        return value.value(TimeUnit.MILLISECONDS);
      }
    }
    return 0;
  }

  /** For parts that register meters of their own. */
  public MeterRegistry registry() {
    return registry;
  }

  /** Rows that were read from the file to be sent. */
  public long capturedRows() {
    return (long) capturedRows.count();
  }

  private Timer delay(int origin) {
    return Timer.builder("marmot.delay")
        .tag("origin", Integer.toString(origin))
        .description("Replication lag from capture on the origin to apply on this node")
        .serviceLevelObjectives(BUCKETS)
        .register(registry);
  }

  /**
   * Everything in the text format of Prometheus.
   *
   * @param conflicts entries of the conflict log by reason
   */
  public synchronized String scrape(
      StatusReply status, ShardsReply shards, Map<String, Long> conflicts) {
    if (collector == null) { // not at the start of a node, which is in a hurry
      collector = new JvmGcMetrics();
      collector.bindTo(registry);
      new JvmMemoryMetrics().bindTo(registry);
      new JvmThreadMetrics().bindTo(registry);
      new ProcessorMetrics().bindTo(registry);
    }
    state.update(status, shards, conflicts);
    verify.update(status.getCluster());
    return prometheus.scrape();
  }

  /** Sets who has {@link #scrape} called before metrics are sent to the collector. */
  public void beforePush(Runnable scrapes) {
    look = scrapes;
  }

  @Override
  public void close() {
    registry.close(); // not under the lock: a push may be waiting for it
    synchronized (this) {
      if (collector != null) {
        collector.close();
      }
    }
  }

  /** What the next scrape says of the change feed. */
  public void feed(SinksReply now) {
    feed.update(now);
  }

  /** Records the result of a comparison, and returns it. */
  public VerifyReply verified(VerifyReply reply) {
    verify.record(reply.getReport());
    return reply;
  }

  /** How many conflicts of each reason the next scrape reports as logged since the start. */
  public void loggedConflicts(Map<String, Long> totals) {
    loggedConflicts.putAll(totals);
  }
}
