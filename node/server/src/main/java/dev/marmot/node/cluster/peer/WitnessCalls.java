package dev.marmot.node.cluster.peer;

import dev.marmot.node.common.replica.Replica;
import dev.marmot.proto.v1.KnownLife;
import dev.marmot.proto.v1.LogFloor;
import dev.marmot.proto.v1.LogNeedsReply;
import dev.marmot.proto.v1.LogNeedsRequest;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.raft.LogStatus;
import dev.marmot.raft.Member;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The calls between a witness and the other members. Stateless. */
public final class WitnessCalls {
  /** Which entries does a server still need? */
  public static final PeerMethod<LogNeedsRequest, LogNeedsReply> NEEDS =
      new PeerMethod<>("log-needs", LogNeedsRequest.parser(), LogNeedsReply.parser());

  private static final Duration DESCRIBE = Duration.ofSeconds(4);
  private static final Duration JOIN = Duration.ofMinutes(60);

  private WitnessCalls() {}

  /** What a server answers. Its floors follow durable state only, so a witness may rely on them. */
  public static Map<String, PeerHandler> ofServer(
      CompletableFuture<RaftNode> raft, Replica replica) {
    return Map.ofEntries(NEEDS.by(request -> raft.thenApply(node -> needs(node, replica))));
  }

  private static LogNeedsReply needs(RaftNode raft, Replica replica) {
    LogNeedsReply.Builder reply = LogNeedsReply.newBuilder().setPosition(replica.storedPosition());
    for (LogStatus log : raft.status()) {
      reply.putFloors(
          log.log().number(),
          LogFloor.newBuilder()
              .setIndex(log.floor().index())
              .setPosition(log.floor().position())
              .build());
    }
    return reply.addAllRemoved(replica.removed()).build();
  }

  /**
   * What a witness answers to nodes that start or join. Only a database knows the former lives of a
   * node, so those questions are passed on to a server.
   */
  public static Map<String, PeerHandler> ofWitness(
      NodeIdentity identity, CompletableFuture<RaftNode> raft, CompletableFuture<PeerWatch> watch) {
    return Map.ofEntries(
        new FormerSelf(identity, raft, watch).handler(),
        MembershipCalls.DESCRIBE.by(
            request -> {
              int asker = Math.max(request.getNode(), request.getJoining());
              return asker == 0
                  ? raft.thenApply(
                      node ->
                          MembershipCalls.describe(
                              identity, node, KnownLife.getDefaultInstance(), ""))
                  : server(raft, watch, asker)
                      .thenCompose(to -> MembershipCalls.DESCRIBE.call(to, request, DESCRIBE));
            }),
        MembershipCalls.JOIN.by(
            request ->
                server(raft, watch, request.getMember().getNodeId())
                    .thenCompose(to -> MembershipCalls.JOIN.call(to, request, JOIN))));
  }

  private static CompletableFuture<PeerMethod.Callee> server(
      CompletableFuture<RaftNode> raft, CompletableFuture<PeerWatch> watch, int except) {
    return raft.thenCombine(
        watch,
        (node, peers) ->
            node.servers().stream()
                .map(Member::id)
                .filter(
                    id ->
                        id.value() != except
                            && peers.peer(id).filter(PeerWatch.Peer::reachable).isPresent())
                .findFirst()
                .map(node::to)
                .orElseThrow(
                    () ->
                        new IllegalStateException(
                            "it is a witness, and no other member with a database answers")));
  }
}
