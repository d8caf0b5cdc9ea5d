package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfig.PaneConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.control.api.PaneServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** Nodes with {@code --db-path} in this process, and commands for them. */
abstract class WithNodes {
  static final Duration SOON = Duration.ofSeconds(60);

  @TempDir Path directory;
  final List<RunningNode> nodes = new ArrayList<>();
  private final List<PaneServer> panes = new ArrayList<>();

  @AfterEach
  void close() {
    panes.forEach(PaneServer::close);
    nodes.forEach(RunningNode::close);
    panes.clear();
    nodes.clear();
  }

  void start(Map<String, String> more, String... files) throws IOException {
    String founders = LocalPorts.choose(files.length).bootstrap(files.length);
    for (String file : files) {
      Map<String, String> options = new HashMap<>(more);
      options.putAll(
          Map.of(
              "node-id",
              "" + (nodes.size() + 1),
              "db-path",
              directory + "/" + file,
              "bootstrap",
              founders,
              "insecure",
              "true"));
      RunningNode node = Node.start(NodeConfigLoader.load(options, Map.of()), step -> {});
      nodes.add(node);
      panes.add(
          PaneServer.open(
              "n" + nodes.size(),
              new PaneConfig(new Address("localhost", 0), AuthKey.NONE),
              node.control()));
    }
    succeed(1, "barrier");
  }

  void write(String name, String sql) throws SQLException {
    try (Connection file = connect(name);
        Statement statement = file.createStatement()) {
      statement.executeUpdate(sql);
    }
  }

  void succeed(int node, String line) {
    await()
        .pollDelay(Duration.ZERO)
        .atMost(SOON)
        .untilAsserted(() -> assertThat(marmot(node, line)).startsWith("0"));
  }

  /** The exit code, a blank, and all that was printed. Node 0 is for commands that ask none. */
  String marmot(int node, String line) {
    StringWriter out = new StringWriter();
    String pane = node == 0 ? "" : " --pane " + pane(node);
    return InProcess.marmot(
            new PrintWriter(out, true),
            List.of((line.replace("DIR", directory.toString()) + pane).split(" ", -1)))
        + " "
        + out;
  }

  String pane(int node) {
    return "localhost:" + panes.get(node - 1).port();
  }

  Connection connect(String file) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:sqlite:" + directory.resolve(file) + "?busy_timeout=30000");
  }
}
