package dev.marmot.node.control.metrics;

import dev.marmot.proto.v1.VerifyReport;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.MultiGauge.Row;
import io.micrometer.core.instrument.Tags;
import java.util.List;

/**
 * The results of the comparisons that this node has run. They are times, labeled with the cluster,
 * so that a query finds the newest result of any node, also from before a restart. Thread-safe.
 */
final class VerifyMeters {
  private final MultiGauge results;
  private volatile long equalMillis;
  private volatile long differentMillis;

  VerifyMeters(MeterRegistry registry) {
    results =
        MultiGauge.builder("marmot.verify.timestamp.seconds")
            .description(
                "When a verify on this node last had the result `equal` or `different`; 0 for never")
            .register(registry);
  }

  /** Equal rows on only some nodes are no result. */
  void record(VerifyReport report) {
    if (report.getDifferencesCount() > 0) {
      differentMillis = System.currentTimeMillis();
    } else if (report.getEqual()) {
      equalMillis = System.currentTimeMillis();
    }
  }

  void update(String cluster) {
    results.register(
        List.of(
            Row.of(Tags.of("cluster", cluster, "result", "equal"), equalMillis / 1e3),
            Row.of(Tags.of("cluster", cluster, "result", "different"), differentMillis / 1e3)),
        true);
  }
}
