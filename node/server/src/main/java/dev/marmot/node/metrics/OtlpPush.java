package dev.marmot.node.metrics;

import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.registry.otlp.OtlpConfig;
import io.micrometer.registry.otlp.OtlpMeterRegistry;
import java.net.URI;
import java.util.Map;

/**
 * Sends metrics by OTLP over HTTP, on a thread of its own. How often, and with which headers, the
 * usual variables of OpenTelemetry say. Stateless.
 */
final class OtlpPush {
  private OtlpPush() {}

  /**
   * Begins.
   *
   * @param look brings the metrics up to date
   */
  static MeterRegistry start(int node, URI collector, Runnable look) {
    Map<String, String> options =
        Map.of(
            "otlp.url",
            collector.toString(),
            "otlp.baseTimeUnit",
            "seconds",
            "otlp.resourceAttributes",
            "service.name=marmot,service.instance.id=n" + node);
    OtlpConfig config = options::get;
    return new OtlpMeterRegistry(config, Clock.SYSTEM) {
      private volatile boolean closing;

      /** A collector that is away must not hold up the end of a node. */
      @Override
      public void close() {
        closing = true;
        super.close();
      }

      @Override
      protected void publish() {
        if (!closing) {
          look.run();
          super.publish();
        }
      }
    };
  }
}
