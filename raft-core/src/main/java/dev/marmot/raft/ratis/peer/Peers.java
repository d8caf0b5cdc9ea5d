package dev.marmot.raft.ratis.peer;

import com.google.protobuf.ByteString;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerCallException;
import dev.marmot.raft.PeerCallException.Arrival;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftOptions;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/** Calls to every node, this one included. Thread-safe. */
public final class Peers {
  private final NodeId self;
  private final PeerIdentity identity;
  private final Map<String, PeerHandler> ownHandlers = new ConcurrentHashMap<>();
  private final ScheduledExecutorService timer;
  private final Map<NodeId, PeerLink> links = new ConcurrentHashMap<>();
  private volatile Set<NodeId> members = Set.of();
  private volatile boolean closed;

  public Peers(RaftOptions options, ScheduledExecutorService timer) {
    this.self = options.self();
    this.identity = options.identity();
    this.timer = timer;
    ownHandlers.putAll(options.handlers());
    options.members().forEach(this::know);
  }

  /** What this node answers itself, also when it asks itself. */
  public void answer(Map<String, PeerHandler> handlers) {
    ownHandlers.putAll(handlers);
  }

  /** A node that may be called from now on, if it was unknown. */
  public synchronized void introduce(Member member) {
    if (!links.containsKey(member.id())) {
      know(member);
    }
  }

  /** A node that may be called from now on, at this address. */
  public synchronized void know(Member member) {
    if (member.id().equals(self) || closed) {
      return;
    }
    PeerLink known = links.get(member.id());
    if (known == null || !known.address().equals(member.address())) {
      links.put(member.id(), new PeerLink(identity, member, timer));
      if (known != null) {
        known.close();
      }
    }
  }

  /**
   * A connection of its own to a node that wants to be a member, and may have the number of one;
   * the caller closes it.
   */
  public PeerLink direct(Member member) {
    return new PeerLink(identity, member, timer);
  }

  /** Closes the connection to a node that is called no more. */
  public synchronized void forget(NodeId node) {
    PeerLink link = links.remove(node);
    if (link != null) {
      link.close();
    }
  }

  /** Everybody who can be called, without this node. */
  public List<NodeId> others() {
    return List.copyOf(links.keySet());
  }

  /** Whoever was a member and is none any more is forgotten. */
  public void members(List<Member> now) {
    Set<NodeId> ids = new HashSet<>();
    now.forEach(member -> ids.add(member.id()));
    now.forEach(this::know);
    Map<NodeId, PeerLink> gone = new HashMap<>(links);
    gone.keySet().retainAll(members);
    gone.keySet().removeAll(ids);
    gone.forEach(
        (node, link) -> {
          links.remove(node, link);
          link.close();
        });
    members = ids;
  }

  /** A node, to be called. */
  public PeerMethod.Callee to(NodeId node) {
    return (method, request, timeout) -> call(node, method, request, timeout);
  }

  public CompletableFuture<ByteString> call(
      NodeId node, String method, ByteString request, Duration timeout) {
    if (node.equals(self)) {
      return callSelf(method, request, timeout);
    }
    PeerLink link = links.get(node);
    return link == null
        ? failed(method, node, "it is not a member of the cluster")
        : link.call(method, request, timeout);
  }

  private CompletableFuture<ByteString> callSelf(
      String method, ByteString request, Duration timeout) {
    PeerHandler handler = ownHandlers.get(method);
    if (handler == null) {
      return failed(method, self, "unknown method");
    }
    CompletableFuture<ByteString> result = new CompletableFuture<>();
    var unused =
        handler
            .handle(request)
            .whenComplete(
                (body, failure) -> {
                  if (failure == null) {
                    result.complete(body);
                  } else {
                    result.completeExceptionally(failure);
                  }
                });
    ScheduledFuture<?> expiry =
        timer.schedule(
            () ->
                result.completeExceptionally(
                    exception(
                        method,
                        self,
                        "no answer within " + timeout.toMillis() + " ms",
                        Arrival.UNKNOWN)),
            timeout.toNanos(),
            TimeUnit.NANOSECONDS);
    return result.whenComplete((body, failure) -> expiry.cancel(false));
  }

  private static CompletableFuture<ByteString> failed(String method, NodeId node, String why) {
    return CompletableFuture.failedFuture(exception(method, node, why, Arrival.NOT_ARRIVED));
  }

  private static PeerCallException exception(
      String method, NodeId node, String why, Arrival arrival) {
    return new PeerCallException("cannot call " + method + " on " + node, why, arrival);
  }

  public synchronized void close() {
    closed = true;
    links.values().forEach(PeerLink::close);
  }
}
