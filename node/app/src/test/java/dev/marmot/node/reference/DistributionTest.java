package dev.marmot.node.reference;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.config.Search;
import dev.marmot.node.config.Settings;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** The examples that are delivered with the program. */
class DistributionTest {
  private static final Path FOLDER = Path.of("node/app/src/dist");

  private static Iterable<Object> load(String file) {
    return new Load(LoadSettings.builder().build())
        .loadAllFromString(SourceTree.read(FOLDER.resolve(file)));
  }

  @SuppressWarnings("unchecked") // keys are words in these files
  private static Map<String, Object> map(@Nullable Object part) {
    return (Map<String, Object>) Objects.requireNonNull(part);
  }

  private static List<?> list(@Nullable Object part) {
    return (List<?>) Objects.requireNonNull(part);
  }

  private static NodeConfig config(Map<String, String> environment, Map<String, String> options) {

    return NodeConfigLoader.load(
        Settings.read(options, environment, name -> "").values(), environment);
  }

  @Test
  void composition_startsNodesThatKnowEachOther() {
    Map<String, Object> services = map(map(load("compose.yaml").iterator().next()).get("services"));
    assertThat(services).hasSize(3);
    services.forEach(
        (name, service) -> {
          Map<String, String> environment = new HashMap<>();
          map(map(service).get("environment"))
              .forEach((key, value) -> environment.put(key, String.valueOf(value)));
          NodeConfig config = config(environment, Map.of());
          assertThat(config.raft().members())
              .hasSize(3)
              .anyMatch(member -> member.host().equals(name) && member.id().equals(config.self()));
        });
  }

  @Test
  void pods_areToldWhatTheirNodesNeed() {
    Map<String, Object> set = Map.of();
    for (Object document : load("kubernetes.yaml")) {
      set = map(document); // the last one
    }
    Map<String, Object> pod = map(map(map(set.get("spec")).get("template")).get("spec"));
    Map<String, Object> marmot = map(list(pod.get("containers")).get(1));
    Map<String, String> environment = new HashMap<>();
    for (Object variable : list(marmot.get("env"))) {
      Object value = map(variable).getOrDefault("value", "a-secret-of-the-cluster-that-is-long");
      environment.put(
          String.valueOf(map(variable).get("name")),
          String.valueOf(value).replace("$(NAMESPACE)", "live"));
    }
    environment.put("HOSTNAME", "shop-1");
    NodeConfig config =
        config(environment, Map.of("node-id", String.valueOf(list(marmot.get("command")).get(3))));
    assertThat(config.self().value()).isEqualTo(2);
    assertThat(config.raft().search())
        .contains(
            new Search(
                Search.Way.SRV,
                "_raft._tcp.shop.live.svc.cluster.local",
                8610,
                (Integer) map(set.get("spec")).getOrDefault("replicas", 0)));
  }
}
