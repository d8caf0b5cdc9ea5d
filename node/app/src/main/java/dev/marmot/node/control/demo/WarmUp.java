package dev.marmot.node.control.demo;

import dev.marmot.node.NodeLauncher;
import dev.marmot.node.RunningNode;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.ConfigFile;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.api.PaneClient;
import dev.marmot.node.control.api.PaneServer;
import dev.marmot.node.control.api.Starting;
import dev.marmot.node.control.local.LocalFolder;
import dev.marmot.sqlite.control.sample.SampleShop;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Two nodes in this process that replicate a migration and an order, so that the JVM can archive
 * the classes that this loads. Later starts take half the time, and the first migration loads fewer
 * classes while it holds the write lock. Confined to the main thread.
 */
public final class WarmUp {
  private static final int NODES = 2;
  private static final Duration AT_MOST = Duration.ofSeconds(15);

  private final NodeLauncher launcher;
  private final Consumer<Address> commands;

  /**
   * @param commands runs short commands against a control API
   */
  public WarmUp(NodeLauncher launcher, Consumer<Address> commands) {
    this.commands = commands;
    this.launcher = launcher;
  }

  /** Does it, and leaves no file behind. */
  public void run() throws IOException {
    LocalFolder folder = LocalFolder.create(Optional.empty(), Demo.FILE);
    Deque<RunningNode> nodes = new ArrayDeque<>();
    try {
      LocalPorts ports = LocalPorts.choose(NODES);
      for (int id = 1; id <= NODES; id++) {
        SampleShop.create(folder.createNode(id));
        nodes.push(launcher.start(config(folder, ports, id), what -> {}));
      }
      NodeConfig last = config(folder, ports, NODES);
      replicate(folder, last, nodes.element(), SampleShop::addColumn);
      nodes.pop().close(); // a restart reads logs, and asks the others what they know
      nodes.push(launcher.start(last, what -> {}));
      replicate(folder, last, nodes.element(), shop -> {});
    } finally {
      nodes.forEach(RunningNode::close);
      folder.deleteIfTemporary();
    }
  }

  private static NodeConfig config(LocalFolder folder, LocalPorts ports, int id)
      throws IOException {
    Path file = folder.nodeDirectory(id).resolve("marmot.yaml");
    Files.writeString(
        file,
        ConfigFile.format(
            Map.of(
                "node-id", String.valueOf(id),
                "db-path", folder.database(id).toString(),
                "raft-path", folder.nodeDirectory(id).resolve("raft").toString(),
                "bind", ports.raft(id).toString(),
                "bind-pane", ports.pane(id).toString(),
                "bootstrap", ports.bootstrap(ports.raftPorts().size()),
                "cluster", "warm-up")));
    return NodeConfigLoader.load(ConfigFile.read(file, _ -> ""), Map.of());
  }

  private void replicate(
      LocalFolder folder, NodeConfig config, RunningNode node, Consumer<SampleShop> migration)
      throws IOException {
    Starting starting = new Starting(config);
    starting.became(node.control());
    try (PaneServer pane = PaneServer.open("warm-up", config.pane(), starting);
        PaneClient client = PaneClient.open(config.pane().bind(), AuthKey.NONE);
        SampleShop shop = SampleShop.open(folder.database(NODES))) {
      long deadline = System.nanoTime() + AT_MOST.toNanos();
      while (!client.status().getReady()) {
        if (System.nanoTime() > deadline) {
          throw new ControlException(
              Kind.TIMEOUT,
              "cannot warm up on port "
                  + pane.port()
                  + ": not ready within "
                  + AT_MOST.toSeconds()
                  + " s; the start stays slower, nothing else");
        }
        LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
      }
      migration.accept(shop);
      shop.placeOrder("warm-up " + System.nanoTime(), 1, List.of(1, 2));
      var unused = client.barrier(AT_MOST);
      probe(config.pane().bind());
      commands.accept(config.pane().bind());
    }
  }

  /** As whoever has started a node does. */
  private static void probe(Address pane) throws IOException {
    try (Socket socket = new Socket(pane.host(), pane.port())) {
      socket.setSoTimeout((int) AT_MOST.toMillis());
      socket
          .getOutputStream()
          .write(
              "GET /readyz HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n\r\n"
                  .formatted(pane)
                  .getBytes(StandardCharsets.US_ASCII));
      var unused = socket.getInputStream().readAllBytes();
    }
  }
}
