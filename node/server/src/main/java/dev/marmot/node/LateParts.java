package dev.marmot.node;

import dev.marmot.node.backup.feed.TurnDealer;
import dev.marmot.node.cluster.discovery.RollCall;
import dev.marmot.node.cluster.peer.MembershipCalls;
import dev.marmot.node.cluster.peer.PeerCalls;
import dev.marmot.node.cluster.peer.PeerCalls.Standing;
import dev.marmot.node.cluster.peer.PeerWatch;
import dev.marmot.node.cluster.peer.WitnessCalls;
import dev.marmot.node.common.replica.Replica;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.handler.NodeControl;
import dev.marmot.node.control.handler.NodeHealth;
import dev.marmot.node.replication.Replicator;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Parts that other nodes may ask for before they are there. Immutable. */
record LateParts(
    CompletableFuture<RaftNode> raft,
    CompletableFuture<PeerWatch> peers,
    CompletableFuture<NodeHealth> health,
    CompletableFuture<NodeControl> control) {
  LateParts() {
    this(
        new CompletableFuture<>(),
        new CompletableFuture<>(),
        new CompletableFuture<>(),
        new CompletableFuture<>());
  }

  NodeControl is(NodeControl made) {
    control.complete(made);
    return made;
  }

  /** What this node answers about itself and its place in the cluster. */
  Map<String, PeerHandler> handlers(NodeIdentity identity, Replicator replicator, Replica replica) {
    Map<String, PeerHandler> handlers =
        new HashMap<>(
            PeerCalls.handlers(identity, replica, () -> standing(replicator), this::introduced));
    handlers.putAll(MembershipCalls.handlers(identity, raft, peers, replica));
    handlers.putAll(WitnessCalls.ofServer(raft, replica));
    return handlers;
  }

  /** What this node answers to nodes that look for their cluster. */
  Map<String, PeerHandler> rollCall(
      NodeConfig config, NodeIdentity identity, SqliteReplicaStore store, TurnDealer dealer) {
    return RollCall.handlers(
        config,
        identity,
        () -> store.state().position() >= 0,
        node ->
            store.state().minEpoch().containsKey(node)
                || (raft.isDone()
                    && raft.join().witnesses().stream().anyMatch(id -> id.value() == node)),
        dealer::history);
  }

  private void introduced(NodeIdentity other) {
    var unused = peers.thenAccept(watch -> watch.introduced(other));
  }

  private Standing standing(Replicator replicator) {
    boolean there = health.isDone();
    return new Standing(
        replicator.state().position(),
        there ? raft.join().name() : "",
        there && health.join().everReady(),
        control.isDone() ? Optional.of(control.join().summary()) : Optional.empty());
  }
}
