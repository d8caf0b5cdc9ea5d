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
import org.snakeyaml.engine.v2.schema.CoreSchema;

/** The examples that are delivered with the program. */
class DistributionTest {
  private static final Path FOLDER = Path.of("node/app/src/dist");

  private static final String SECRET = "a-secret-of-the-cluster-that-is-long";

  private static Iterable<Object> load(String file) {
    return new Load(LoadSettings.builder().setSchema(new CoreSchema()).build())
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
              .forEach(
                  (key, value) ->
                      environment.put(key, String.valueOf(value).replaceAll("\\$\\{.*}", SECRET)));
          NodeConfig config = config(environment, Map.of());
          assertThat(config.availability().membership().createsDatabase()).isTrue();
          assertThat(map(service)).containsEntry("read_only", true);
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
    Map<String, Object> marmot = map(list(pod.get("initContainers")).get(0));
    assertThat(marmot).as("a native sidecar").containsEntry("restartPolicy", "Always");
    for (String probe : List.of("startupProbe", "readinessProbe")) {
      assertThat(map(map(marmot.get(probe)).get("httpGet"))).containsEntry("path", "/usable");
    }
    Map<String, String> environment = new HashMap<>();
    for (Object variable : list(marmot.get("env"))) {
      Object value = map(variable).getOrDefault("value", SECRET);
      environment.put(
          String.valueOf(map(variable).get("name")),
          String.valueOf(value).replace("$(NAMESPACE)", "live"));
    }
    environment.put("HOSTNAME", "shop-1");
    NodeConfig config =
        config(environment, Map.of("node-id", String.valueOf(list(marmot.get("command")).get(3))));
    assertThat(config.self().value()).isEqualTo(2);
    assertThat(config.availability().membership().createsDatabase()).isTrue();
    assertThat(config.raft().search())
        .contains(
            new Search(
                Search.Way.SRV,
                "_raft._tcp.shop.live.svc.cluster.local",
                8610,
                (Integer) map(set.get("spec")).getOrDefault("replicas", 0)));
  }

  /** Each of these deletes, conceals or closes something of the user that runs the application. */
  @Test
  void unit_leavesTheApplicationsUserAlone() {
    assertThat(SourceTree.read(FOLDER.resolve("marmot.service")).lines())
        .noneMatch(
            line ->
                line.matches(
                    "(RemoveIPC|PrivateTmp|DynamicUser|PrivateIPC|PrivateUsers|ProtectHome|ProtectProc|ProcSubset|UMask)=.*"))
        .anyMatch(line -> line.matches("CapabilityBoundingSet=.*CAP_CHOWN CAP_DAC_OVERRIDE.*"));
  }

  @Test
  void image_ownsItsVolume_andReachesStores() {
    assertThat(SourceTree.read(FOLDER.resolve("Dockerfile")))
        .containsPattern("apt-get install .*ca-certificates .*rclone")
        .containsSubsequence("install -d -o 1000 -g 1000 /data", "USER 1000:1000");
  }

  @Test
  void chart_hasTheVersionOfTheProject() {
    Map<String, Object> chart = map(load("helm/marmot/Chart.yaml").iterator().next());
    assertThat(SourceTree.read(Path.of("pom.xml")))
        .containsPattern(
            "<artifactId>marmot[\\w-]*</artifactId>\\s*<version>\\Q" + chart.get("appVersion"));
  }
}
