package dev.marmot.node.control.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.config.OtlpTarget;
import io.micrometer.registry.otlp.AggregationTemporality;
import io.micrometer.registry.otlp.CompressionMode;
import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The variables of OpenTelemetry, as its specification defines them. */
final class OtlpSettingsTest {
  private static OtlpSettings settings(String cluster, Map<String, String> variables) {
    return new OtlpSettings(
        2, cluster, new OtlpTarget(URI.create("http://localhost:4318/v1/metrics"), variables));
  }

  @Test
  void resource_namesTheCluster() {
    assertThat(settings("shop", Map.of()).resourceAttributes())
        .isEqualTo(
            Map.of(
                "service.name",
                "marmot",
                "service.instance.id",
                "n2",
                "service.namespace",
                "shop",
                "marmot.cluster",
                "shop"));
    assertThat(settings("marmot", Map.of()).resourceAttributes())
        .containsEntry("marmot.cluster", "marmot")
        .doesNotContainKey("service.namespace");
  }

  @Test
  void variables_overrideDefaults_andServiceNameWins() {
    String attributes =
        "service.name=a, team = x%2Cy%20z+1=2,service.instance.id=pod-0,service.namespace=,";
    assertThat(
            settings(
                    "shop", Map.of("OTEL_RESOURCE_ATTRIBUTES", attributes, "OTEL_SERVICE_NAME", ""))
                .resourceAttributes())
        .isEqualTo(
            Map.of(
                "service.name",
                "a",
                "team",
                "x,y z+1=2",
                "service.instance.id",
                "pod-0",
                "marmot.cluster",
                "shop"));
    assertThat(
            settings(
                    "shop",
                    Map.of("OTEL_RESOURCE_ATTRIBUTES", attributes, "OTEL_SERVICE_NAME", "b"))
                .resourceAttributes())
        .containsEntry("service.name", "b");
  }

  @Test
  void headers_keepBase64AndEncodedCommas() {
    assertThat(
            settings(
                    "shop",
                    Map.of(
                        "OTEL_EXPORTER_OTLP_HEADERS",
                        "Authorization=Basic%20a+b/c==,x=1",
                        "OTEL_EXPORTER_OTLP_METRICS_HEADERS",
                        "x=2%2Cy=3"))
                .headers())
        .isEqualTo(Map.of("Authorization", "Basic a+b/c==", "x", "2,y=3"));
  }

  @Test
  void invalidValues_areIgnored_andValidOnesCountInAnyCase() {
    OtlpSettings settings =
        settings(
            "shop",
            Map.of(
                "OTEL_RESOURCE_ATTRIBUTES", "a=1,b=100%",
                "OTEL_METRIC_EXPORT_INTERVAL", "often",
                "OTEL_EXPORTER_OTLP_COMPRESSION", "GZIP",
                "OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE", "LowMemory"));
    settings.requireValid();
    assertThat(settings.resourceAttributes()).doesNotContainKeys("a", "b");
    assertThat(settings.step()).hasMinutes(1);
    assertThat(settings.compressionMode()).isEqualTo(CompressionMode.GZIP);
    assertThat(settings.aggregationTemporality()).isEqualTo(AggregationTemporality.DELTA);
  }
}
