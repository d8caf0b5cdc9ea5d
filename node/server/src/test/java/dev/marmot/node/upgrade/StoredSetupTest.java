package dev.marmot.node.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.cluster.join.Restart;
import dev.marmot.node.config.ConfigFile;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.proto.v1.BarrierRequest;
import dev.marmot.proto.v1.ControlGrpc;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The state directories that {@code init} and {@code join} of earlier releases wrote form a
 * cluster.
 */
@Tag("ci")
final class StoredSetupTest {
  private static final Duration SOON = Duration.ofSeconds(60);

  @TempDir Path home;

  private final LocalPorts ports;

  StoredSetupTest() throws IOException {
    ports = LocalPorts.choose(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 5, 6})
  void bothServers_renewTheirCertificates_andShareAllRows(int format) throws Exception {
    StoredCluster.untar("format-" + format + "-init", home);

    try (RunningNode first = start(1)) {
      first.control().awaitReady(SOON);
      try (RunningNode second = start(2)) {
        second.control().awaitReady(SOON);
        StoredCluster.query(home.resolve("n2/app.db"), "INSERT INTO note VALUES('new')");
        var unused =
            second
                .control()
                .answer(ControlGrpc.getBarrierMethod(), BarrierRequest.getDefaultInstance());
        for (String database : List.of("n1/app.db", "n2/app.db")) {
          assertThat(StoredCluster.query(home.resolve(database), "SELECT body FROM note"))
              .containsExactlyInAnyOrder("first", "sent", "unsent", "new");
        }
      }
    }
  }

  /** With the stored options, moved to this directory and to free ports. */
  private RunningNode start(int node) throws IOException {
    JsonObject place = new JsonObject(Files.readString(home.resolve("expected.json")));
    StateDirectory state = new StateDirectory(home.resolve("n" + node + "/state"));
    Map<String, String> options = new HashMap<>(ConfigFile.read(state.config(), name -> ""));
    options.replaceAll((name, value) -> value.replace(place.getString("home"), home.toString()));
    options.put("advertise", ports.raft(node).toString());
    options.put("bind", ports.raft(node).toString());
    if (node == 2) {
      assertThat(state.servers())
          .singleElement()
          .hasToString(place.getJsonArray("addresses").getString(0));
      state.saveServers(List.of(ports.raft(1).toString()));
    }
    assertThat(state.authKey().isSet()).isTrue();
    return Node.start(NodeConfigLoader.load(Restart.prepare(options), Map.of()), step -> {});
  }
}
