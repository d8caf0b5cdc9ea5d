package dev.marmot.node.exec;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.concurrent.atomic.AtomicInteger;

/** The metrics of a supervised application. Thread-safe. */
public final class ApplicationMeters {
  private final AtomicInteger running = new AtomicInteger();
  private final AtomicInteger answering = new AtomicInteger();
  private final Counter failures;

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
