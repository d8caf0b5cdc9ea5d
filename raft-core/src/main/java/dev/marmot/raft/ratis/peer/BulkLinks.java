package dev.marmot.raft.ratis.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerCallException;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.raft.PeerMethod;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;

/**
 * Separate connections to other members for bulk traffic, so that it never queues in front of Raft
 * messages or other calls. They are authenticated like all others. The caller limits how many calls
 * are in flight. Thread-safe.
 */
public final class BulkLinks implements AutoCloseable {
  private final PeerIdentity identity;
  private final Supplier<List<Member>> members;
  private final ScheduledExecutorService timer;
  private final Map<NodeId, Member> addresses = new ConcurrentHashMap<>();

  @GuardedBy("this")
  private final Map<NodeId, PeerLink> links = new HashMap<>();

  @GuardedBy("this")
  private boolean closed;

  /** Connects to a member at the first call to it. */
  public BulkLinks(PeerIdentity identity, Supplier<List<Member>> members) {
    this.identity = identity;
    this.members = members;
    this.timer = JobThread.open(identity.self() + "-bulk-timer");
  }

  /** Calls to one node leave in the order in which they are made. */
  public PeerMethod.Callee to(NodeId node) {
    return (method, request, timeout) -> call(node, method, request, timeout);
  }

  private synchronized CompletionStage<ByteString> call(
      NodeId node, String method, ByteString request, Duration timeout) {
    if (!links.containsKey(node)) {
      refreshAddresses();
    }
    Member known = addresses.get(node);
    if (closed || known == null) {
      return CompletableFuture.failedFuture(
          new PeerCallException(
              "cannot call " + method + " on " + node,
              closed ? "this node is closing" : "it is not a member of the cluster",
              PeerCallException.Arrival.NOT_ARRIVED));
    }
    return links
        .computeIfAbsent(
            node,
            id ->
                new PeerLink(
                    identity, () -> addresses.getOrDefault(id, known), timer, Integer.MAX_VALUE))
        .call(method, request, timeout)
        .whenComplete(
            (reply, failure) -> {
              if (failure != null) {
                refreshAddresses(); // the node may have moved
              }
            });
  }

  private void refreshAddresses() {
    members.get().forEach(member -> addresses.put(member.id(), member));
  }

  @Override
  public synchronized void close() {
    closed = true;
    links.values().forEach(PeerLink::close);
    timer.shutdownNow();
  }
}
