package dev.marmot.node;

import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.ProxyConfig;
import dev.marmot.node.control.metrics.Meters;
import dev.marmot.node.failover.primary.WriteAccess;
import dev.marmot.node.failover.proxy.HttpProxy;
import dev.marmot.node.failover.proxy.Upstream;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.proto.v1.ProxySummary;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.raft.RaftNode;
import dev.marmot.raft.ratis.peer.BulkLinks;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Puts together the HTTP proxy, if the node has one. Confined to the thread that starts the node.
 */
final class ProxyAssembly {
  private final NodeConfig config;
  private final Upstream upstream;
  private final CompletableFuture<HttpProxy> opened = new CompletableFuture<>();

  ProxyAssembly(NodeConfig config) {
    this.config = config;
    this.upstream =
        new Upstream(
            config.availability().proxy().map(ProxyConfig::application),
            config.availability().directory().map(any -> config.raft().directory()));
  }

  Upstream upstream() {
    return upstream;
  }

  Map<String, PeerHandler> handlers() {
    return config.availability().proxy().isPresent() ? HttpProxy.handlers(opened) : Map.of();
  }

  /** Empty without a proxy, and until it listens. Thread-safe. */
  Optional<ProxySummary> summary() {
    return opened.isDone() ? Optional.of(opened.join().summary()) : Optional.empty();
  }

  /** Thread-safe. */
  List<String> warnings() {
    return opened.isDone() ? opened.join().warnings() : List.of();
  }

  /**
   * Call after the supervisor has started, so that requests finish before the application is
   * stopped.
   */
  void start(NodeIdentity self, RaftNode raft, WriteAccess access, Meters meters, Parts parts)
      throws IOException {
    Optional<ProxyConfig> proxy = config.availability().proxy();
    if (proxy.isPresent()) {
      PeerIdentity identity =
          new PeerIdentity(self.getCluster(), config.self(), config.security().trust());
      BulkLinks links = parts.add(new BulkLinks(identity, raft::members));
      opened.complete(
          parts.add(HttpProxy.open(proxy.get(), access, links::to, upstream, meters.registry())));
    }
  }
}
