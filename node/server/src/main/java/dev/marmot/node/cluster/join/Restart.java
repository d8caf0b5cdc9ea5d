package dev.marmot.node.cluster.join;

import dev.marmot.node.cluster.identity.Identities;
import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.raft.NodeId;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Adapts the stored options of a node to a cluster whose members have changed. Stateless. */
public final class Restart {
  private static final Logger log = LoggerFactory.getLogger(Restart.class);

  private Restart() {}

  /**
   * Returns the options to start with, and renews a certificate that expired while the node was
   * down. Once it has had company, the first server joins too: after losing its disk it must not
   * found the cluster again.
   */
  public static Map<String, String> prepare(Map<String, String> stored) throws IOException {
    Optional<StateDirectory> found = StateDirectory.of(stored);
    String id = stored.getOrDefault("node-id", "").strip();
    if (found.isEmpty() || !id.matches("[1-9][0-9]{0,8}")) {
      return stored;
    }
    StateDirectory state = found.get();
    NodeId self = new NodeId(Integer.parseInt(id));
    CertificateRenewal.renewAtStart(state, self);
    Map<String, String> options = new TreeMap<>(stored);
    List<Address> servers = state.servers();
    if (isSurvivor(
        raftDirectory(stored, self))) { // the servers on record may be those that it has left out
      options.keySet().removeAll(Set.of("join", "non-voting"));
      return options;
    }
    if (!servers.isEmpty()) {
      options.put(
          "join",
          servers.stream()
              .filter(Restart::listens)
              .findFirst()
              .map(Address::toString)
              .orElse(stored.getOrDefault("join", servers.get(0).toString())));
    }
    if (Files.exists(state.replacing())) {
      options.put("replace", "true");
    }
    return options;
  }

  /** Returns the Raft directory of a node with the options of a set-up. */
  public static Path raftDirectory(Map<String, String> options, NodeId node) {
    return Path.of(
        options.getOrDefault("raft-path", options.get("db-path") + "-raft"),
        "node-" + node.value());
  }

  /** Whether {@code marmot recover} has founded the present cluster on this node. */
  private static boolean isSurvivor(Path directory) throws IOException {
    return NodeDirectory.hasIdentity(directory)
        && NodeDirectory.readOnly(directory)
            .identity()
            .filter(
                own ->
                    Identities.recovered(own) && own.getMembers(0).getNodeId() == own.getNodeId())
            .isPresent();
  }

  private static boolean listens(Address server) {
    try (Socket socket = JoinChannel.connect(server)) {
      return socket.isConnected();
    } catch (IOException e) {
      log.atDebug().addKeyValue("server", server).setCause(e).log("no connection");
      return false;
    }
  }
}
