package dev.marmot.node.cluster.join;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.config.NodeOptions;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class ClusterOptionsTest {
  @Test
  void noCommandPathOrDestination_isInherited() {
    Map<String, String> offered =
        NodeOptions.all().stream()
            .filter(
                option ->
                    option.label().matches("(COMMAND|FILE|DIR|URL|DEFINITION).*")
                        || option.name().matches("exec-env|insecure|bind.*"))
            .collect(Collectors.toMap(NodeOptions.Option::name, option -> "x"));
    assertThat(offered).containsKeys("exec", "exec-before", "load-extension", "data-dir", "sink");
    assertThat(ClusterOptions.inherited(offered, false)).isEmpty();
  }

  @Test
  void addressOfOneServer_isRequiredOfTheNext() {
    Map<String, String> options =
        Map.of(
            "proxy",
            "0.0.0.0:80",
            "proxy-to",
            "10.0.0.1:3000",
            "exec-health",
            "/up",
            "shards",
            "2");
    assertThat(ClusterOptions.inherited(options, false))
        .containsOnlyKeys("proxy", "exec-health", "shards");
    assertThat(ClusterOptions.inherited(options, true)).containsOnlyKeys("shards");
    assertThat(ClusterOptions.required(options)).containsExactly("proxy-to");
  }
}
