package dev.marmot.node.failover.exec;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.DoubleAccumulator;

/** The metrics of a supervised application. Thread-safe. */
public final class ApplicationMeters {
  private final AtomicInteger running = new AtomicInteger();
  private final AtomicInteger answering = new AtomicInteger();
  private final Counter failures;
  private final Counter pauses;
  private final Counter pausedSeconds;
  private final DoubleAccumulator longestPause = new DoubleAccumulator(Math::max, 0);

  public ApplicationMeters(MeterRegistry registry) {
    Gauge.builder("marmot.application.running", running::get)
        .description("1 while the `--exec` application runs here")
        .register(registry);
    Gauge.builder("marmot.application.healthy", answering::get)
        .description("1 while the `--exec` application runs here and passes its health check")
        .register(registry);
    failures =
        Counter.builder("marmot.application.failures")
            .description("Unexpected exits and hangs of the `--exec` application")
            .register(registry);
    pauses =
        Counter.builder("marmot.application.pauses")
            .description("Pauses of the `--exec` application for a consistent cut of `--data-dir`")
            .register(registry);
    pausedSeconds =
        Counter.builder("marmot.application.paused")
            .baseUnit("seconds")
            .description("Time for which the `--exec` application was paused")
            .register(registry);
    Gauge.builder("marmot.application.longest.pause", longestPause::get)
        .baseUnit("seconds")
        .description("Longest pause of the `--exec` application since this node started")
        .register(registry);
  }

  void paused(Duration time) {
    double seconds = time.toNanos() / 1e9;
    pauses.increment();
    pausedSeconds.increment(seconds);
    longestPause.accumulate(seconds);
  }

  void running(boolean now) {
    running.set(now ? 1 : 0);
  }

  void healthy(boolean now) {
    answering.set(now ? 1 : 0);
  }

  void failed() {
    failures.increment();
  }
}
