package dev.marmot.node.failover.proxy;

import dev.marmot.node.config.ProxyConfig;
import dev.marmot.node.failover.primary.WriteAccess.View;
import dev.marmot.proto.v1.ProxyCall;
import dev.marmot.proto.v1.ProxyReply;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerMethod;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Sends requests to the primary, and ends those whose primary was replaced. */
final class Forwarder {
  /**
   * A primary that was quiet for longer is probed first: a request sent to a dead one could not be
   * repeated.
   */
  private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** After a handover, the last responses of the former primary may still be on their way. */
  private static final Duration GRACE = Duration.ofMillis(250);

  private final ProxyLoop loop;
  private final Function<NodeId, PeerMethod.Callee> nodes;
  private final Duration writeLimit;
  private final Map<NodeId, Long> heard = new HashMap<>();
  private final Map<NodeId, Future<ProxyReply>> probes = new HashMap<>();
  private final Set<RemoteExchange> inFlight = new HashSet<>();

  Forwarder(ProxyLoop loop, Function<NodeId, PeerMethod.Callee> nodes, ProxyConfig config) {
    this.loop = loop;
    this.nodes = nodes;
    this.writeLimit = Duration.ofSeconds(HttpProxy.stalledSeconds(config));
  }

  Exchange exchange(NodeId primary) {
    RemoteExchange exchange = new RemoteExchange(this, primary);
    inFlight.add(exchange);
    return exchange;
  }

  void closed(RemoteExchange exchange) {
    inFlight.remove(exchange);
  }

  /** False also if it does not answer within a second. */
  Future<Boolean> isWriter(NodeId node) {
    return call(node, ProxyCall.getDefaultInstance())
        .timeout(1, TimeUnit.SECONDS)
        .map(reply -> !reply.hasError())
        .otherwise(false);
  }

  /** Completes if the node has answered just now. */
  Future<Void> probe(NodeId node) {
    Long last = heard.get(node);
    if (last != null && System.nanoTime() - last < FRESH_NANOS) {
      return Future.succeededFuture();
    }
    Future<ProxyReply> probe = probes.get(node);
    if (probe == null || probe.isComplete()) {
      probe = call(node, ProxyCall.getDefaultInstance());
      probes.put(node, probe);
    }
    return probe.mapEmpty();
  }

  /**
   * A write waits for as long as the application does not read; the read beside it detects a silent
   * node.
   */
  Future<ProxyReply> call(NodeId node, ProxyCall call) {
    Duration limit =
        call.hasPart() && !call.getPart().hasRequest()
            ? writeLimit
            : ProxyCalls.POLL.multipliedBy(2);
    return loop.adopt(ProxyCalls.METHOD.call(nodes.apply(node), call, limit))
        .onSuccess(reply -> heard.put(node, System.nanoTime()))
        .onFailure(failure -> heard.remove(node));
  }

  void viewChanged(View view) {
    for (RemoteExchange exchange : List.copyOf(inFlight)) {
      if (view.primary().filter(exchange.node()::equals).isEmpty()) {
        Runnable abort = () -> exchange.abort("the primary changed during the request", null);
        if (exchange.wasSent()) {
          loop.after(GRACE, abort);
        } else {
          abort.run();
        }
      }
    }
  }
}
