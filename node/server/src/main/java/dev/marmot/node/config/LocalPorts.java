package dev.marmot.node.config;

import dev.marmot.raft.FreePorts;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Free loopback ports for the nodes 1 to n. Immutable. */
public record LocalPorts(List<Integer> raftPorts, List<Integer> panePorts) {
  public static LocalPorts choose(int nodes) {
    return new LocalPorts(FreePorts.next(nodes), FreePorts.next(nodes));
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
