package dev.marmot.node.peer;

import dev.marmot.node.replication.CircuitBreaker;
import dev.marmot.node.replication.Removals;
import dev.marmot.proto.v1.AcceptedRemovals;
import dev.marmot.proto.v1.NodeRemovals;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Carries an operator's acceptance to the circuit breakers of all nodes. Stateless. */
public final class RemovalCalls {
  private static final PeerMethod<AcceptedRemovals, NodeRemovals> ACCEPT =
      new PeerMethod<>("accept-removals", AcceptedRemovals.parser(), NodeRemovals.parser());

  private RemovalCalls() {}

  /** What this node answers. */
  public static Map<String, PeerHandler> handlers(CircuitBreaker breaker) {
    return Map.ofEntries(
        ACCEPT.by(
            request ->
                breaker
                    .accept(request.getPosition(), request.getRows())
                    .thenApply(RemovalCalls::outcome)));
  }

  /** The answer of a node on which this waits after the choice. */
  public static NodeRemovals outcome(Optional<Removals> waiting) {
    return NodeRemovals.newBuilder().setStopped(waiting.map(Removals::advice).orElse("")).build();
  }

  /** Lets a node, which may be this one, remove the rows. */
  public static CompletableFuture<NodeRemovals> accept(
      RaftNode raft, NodeId to, Removals shown, Duration timeout) {
    AcceptedRemovals request =
        AcceptedRemovals.newBuilder()
            .setPosition(shown.position())
            .setRows(shown.rows().size())
            .build();
    return ACCEPT.call(raft.to(to), request, timeout);
  }
}
