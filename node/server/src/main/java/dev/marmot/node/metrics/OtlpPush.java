package dev.marmot.node.metrics;

import dev.marmot.node.config.OtlpTarget;
import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.registry.otlp.OtlpConfig;
import io.micrometer.registry.otlp.OtlpMeterRegistry;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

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
  static MeterRegistry start(int node, OtlpTarget collector, Runnable look) {
    OtlpConfig config = options(node, collector)::get;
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

  /** Micrometer would look for these variables only in the environment of the process. */
  private static Map<String, String> options(int node, OtlpTarget collector) {
    Map<String, String> options = new HashMap<>();
    options.put("otlp.url", collector.url().toString());
    options.put("otlp.baseTimeUnit", "seconds");
    options.put("otlp.resourceAttributes", "service.name=marmot,service.instance.id=n" + node);
    collector
        .variables()
        .forEach(
            (name, value) -> {
              switch (name) {
                case "OTEL_METRIC_EXPORT_INTERVAL" -> options.put("otlp.step", value + "ms");
                case "OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE" ->
                    options.put("otlp.aggregationTemporality", value);
                case "OTEL_EXPORTER_OTLP_METRICS_DEFAULT_HISTOGRAM_AGGREGATION" ->
                    options.put("otlp.histogramFlavor", value);
                default -> {}
              }
            });
    Stream.of("OTEL_EXPORTER_OTLP_HEADERS", "OTEL_EXPORTER_OTLP_METRICS_HEADERS")
        .flatMap(name -> Stream.ofNullable(collector.variables().get(name)))
        .filter(headers -> !headers.isBlank())
        .map(headers -> URLDecoder.decode(headers, StandardCharsets.UTF_8))
        .forEach(
            headers -> options.merge("otlp.headers", headers, (all, more) -> all + "," + more));
    return options;
  }
}
