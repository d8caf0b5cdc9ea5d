package dev.marmot.node.config;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Free loopback ports for the nodes 1 to n. Immutable. */
public record LocalPorts(List<Integer> raftPorts, List<Integer> panePorts) {
  /** Asks the system, all at once so that none comes twice. */
  public static LocalPorts choose(int nodes) throws IOException {
    List<ServerSocket> sockets = new ArrayList<>();
    try {
      for (int i = 0; i < 2 * nodes; i++) {
        sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
      }
      List<Integer> ports = sockets.stream().map(ServerSocket::getLocalPort).toList();
      return new LocalPorts(ports.subList(0, nodes), ports.subList(nodes, 2 * nodes));
    } finally {
      for (ServerSocket socket : sockets) {
        socket.close();
      }
    }
  }

  public Address raft(int node) {
    return new Address("127.0.0.1", raftPorts.get(node - 1));
  }

  public Address pane(int node) {
    return new Address("localhost", panePorts.get(node - 1));
  }

  /** The nodes up to a number, for {@code --bootstrap}. */
  public String bootstrap(int nodes) {
    return IntStream.rangeClosed(1, nodes)
        .mapToObj(node -> node + "@" + raft(node))
        .collect(Collectors.joining(","));
  }
}
