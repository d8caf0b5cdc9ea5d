package dev.marmot.node.cluster.discovery;

import dev.marmot.node.cluster.peer.PeerWatch;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.Search;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Looks for members again while one does not answer: all may have moved at once. Thread-safe; works
 * on a thread of its own.
 */
public final class Rediscovery implements AutoCloseable {
  private static final Duration EVERY = Duration.ofSeconds(2);

  private final NodeConfig config;
  private final RaftNode raft;
  private final PeerWatch peers;
  private final ScheduledExecutorService thread;
  private volatile List<String> warnings = List.of();

  /** Begins at once. */
  public Rediscovery(NodeConfig config, RaftNode raft, PeerWatch peers) {
    this.config = config;
    this.raft = raft;
    this.peers = peers;
    this.thread = JobThread.open(config.self() + "-discovery");
    if (config.raft().search().isPresent() || config.raft().join().isPresent()) {
      JobThread.repeat(thread, "looking for members", EVERY, EVERY, this::look);
    }
  }

  private void look() {
    try {
      if (raft.members().stream().map(Member::id).anyMatch(this::isMissed)) {
        Optional<Search> search = config.raft().search();
        List<Address> addresses = new ArrayList<>(config.raft().join().stream().toList());
        if (search.isPresent()) {
          addresses.addAll(Lookup.addresses(search.get()));
        }
        addresses.forEach(address -> raft.meet(address.host(), address.port()));
      }
      warnings = List.of();
    } catch (IOException | RuntimeException e) {
      warnings = List.of("cannot look for an unreachable node: " + e.getMessage());
    }
  }

  /** It has no name when another node answers at its address. */
  private boolean isMissed(NodeId node) {
    return !node.equals(config.self())
        && peers.peer(node).filter(peer -> peer.reachable() && !peer.name().isEmpty()).isEmpty();
  }

  /** The name that does not resolve, if any. */
  public List<String> warnings() {
    return warnings;
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
