package dev.marmot.node.control.metrics;

import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.config.OtlpTarget;
import io.micrometer.registry.otlp.OtlpConfig;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the variables of OpenTelemetry from the node's environment, which for an embedded node is
 * not that of the process. As the specification asks, an empty variable counts as unset, and an
 * invalid one is reported and ignored. Immutable.
 */
final class OtlpSettings implements OtlpConfig {
  private static final Logger log = LoggerFactory.getLogger(OtlpSettings.class);
  private static final String GENERAL = "OTEL_EXPORTER_OTLP_";
  private static final String METRICS = GENERAL + "METRICS_";

  private final Map<String, String> variables;
  private final Map<String, String> options = new HashMap<>();
  private final Map<String, String> resource = new LinkedHashMap<>();
  private final Map<String, String> headers = new LinkedHashMap<>();

  OtlpSettings(int node, String cluster, OtlpTarget collector) {
    this.variables = collector.variables();
    options.put("otlp.url", collector.url().toString());
    options.put("otlp.baseTimeUnit", "seconds");
    // Without a value here, Micrometer would read the variables of the process itself.
    options.put("otlp.step", "1m");
    options.put("otlp.aggregationTemporality", "cumulative");
    options.put("otlp.histogramFlavor", "explicit_bucket_histogram");
    options.put("otlp.compressionMode", "none");
    valid("OTEL_METRIC_EXPORT_INTERVAL", "0*[1-9][0-9]{0,8}")
        .ifPresent(millis -> options.put("otlp.step", millis + "ms"));
    valid(METRICS + "TEMPORALITY_PREFERENCE", "cumulative|delta|lowmemory")
        .ifPresent(
            word -> options.put("otlp.aggregationTemporality", word.replace("lowmemory", "delta")));
    valid(
            METRICS + "DEFAULT_HISTOGRAM_AGGREGATION",
            "(explicit|base2_exponential)_bucket_histogram")
        .ifPresent(word -> options.put("otlp.histogramFlavor", word));
    for (String prefix : List.of(GENERAL, METRICS)) {
      valid(prefix + "COMPRESSION", "gzip|none")
          .ifPresent(word -> options.put("otlp.compressionMode", word));
      headers.putAll(pairs(prefix + "HEADERS"));
      var unused = valid(prefix + "PROTOCOL", "http/protobuf");
      for (String name : List.of("CERTIFICATE", "CLIENT_CERTIFICATE", "CLIENT_KEY", "TIMEOUT")) {
        given(prefix + name).ifPresent(value -> ignore(prefix + name, "it is not supported"));
      }
    }
    describe(node, cluster);
  }

  /**
   * Namespace, name and instance identify a service: node 1 of two clusters must differ in them.
   */
  private void describe(int node, String cluster) {
    resource.put("service.name", "marmot");
    resource.put("service.instance.id", "n" + node);

    resource.put("marmot.cluster", cluster);
    if (!cluster.equals(NodeConfigLoader.DEFAULT_CLUSTER)) {
      resource.put("service.namespace", cluster);
    }
    resource.putAll(pairs("OTEL_RESOURCE_ATTRIBUTES"));
    given("OTEL_SERVICE_NAME").ifPresent(name -> resource.put("service.name", name));
    resource.values().removeIf(String::isEmpty);
  }

  private Optional<String> given(String name) {
    return Optional.ofNullable(variables.get(name))
        .map(String::strip)
        .filter(text -> !text.isEmpty());
  }

  private Optional<String> valid(String name, String pattern) {
    Optional<String> value = given(name).map(text -> text.toLowerCase(Locale.ROOT));
    if (value.isPresent() && !value.get().matches(pattern)) {
      ignore(name, "its value is invalid or not supported");
      return Optional.empty();
    }
    return value;
  }

  /** W3C Baggage: split first, then decode; a plus sign, as in Base64, stays one. */
  private Map<String, String> pairs(String name) {
    Map<String, String> pairs = new LinkedHashMap<>();
    for (String pair : given(name).orElse("").split(",", -1)) {
      if (pair.isBlank()) {
        continue;
      }
      String[] parts = pair.split("=", 2);
      if (parts.length < 2 || parts[0].isBlank() || pair.matches("(?s).*%(?!\\p{XDigit}{2}).*")) {
        ignore(name, "it must be as in a=1,b=2, with commas and percent signs percent-encoded");
        return new HashMap<>();
      }
      pairs.put(decode(parts[0]), decode(parts[1]));
    }
    return pairs;
  }

  private static String decode(String text) {
    return URLDecoder.decode(text.strip().replace("+", "%2B"), StandardCharsets.UTF_8);
  }

  /** Without the value, which may be a secret. */
  private static void ignore(String name, String reason) {
    log.atWarn()
        .addKeyValue("variable", name)
        .addKeyValue("reason", reason)
        .log("OpenTelemetry variable ignored");
  }

  @Override
  public @Nullable String get(String key) {
    return options.get(key);
  }

  @Override
  public Map<String, String> resourceAttributes() {
    return Map.copyOf(resource);
  }

  @Override
  public Map<String, String> headers() {
    return Map.copyOf(headers);
  }
}
