package dev.marmot.node.cluster.peer;

import dev.marmot.node.cluster.identity.Identities;
import dev.marmot.node.common.replica.Replica;
import dev.marmot.proto.v1.DescribeReply;
import dev.marmot.proto.v1.DescribeRequest;
import dev.marmot.proto.v1.JoinReply;
import dev.marmot.proto.v1.JoinRequest;
import dev.marmot.proto.v1.KnownLife;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.raft.Audience;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;

/** What this node answers to those who want to become members. Stateless. */
public final class MembershipCalls {
  /** Which cluster is this, and who belongs to it? Answers anybody. */
  public static final PeerMethod<DescribeRequest, DescribeReply> DESCRIBE =
      new PeerMethod<>(
          "describe", DescribeRequest.parser(), DescribeReply.parser(), Audience.ANYBODY);

  /** Answered, by any member, when the caller is one. */
  public static final PeerMethod<JoinRequest, JoinReply> JOIN =
      new PeerMethod<>("join", JoinRequest.parser(), JoinReply.parser(), Audience.FORMER_MEMBERS);

  /** Nodes that join a cluster with so many voters do not vote. */
  private static final int MOST_VOTERS = 5;

  private MembershipCalls() {}

  /**
   * The calls that nodes outside the cluster may make.
   *
   * @param raft completed before the first call comes
   * @param watch likewise
   */
  public static Map<String, PeerHandler> handlers(
      NodeIdentity identity,
      CompletableFuture<RaftNode> raft,
      CompletableFuture<PeerWatch> watch,
      Replica replica) {
    FormerSelf former = new FormerSelf(identity, raft, watch);
    return Map.ofEntries(
        former.handler(),
        DESCRIBE.by(
            request ->
                raft.thenCompose(
                    node ->
                        describe(
                            identity,
                            node,
                            former,
                            asked -> known(asked, node, watch, replica),
                            request))),
        JOIN.by(
            request ->
                raft.thenCompose(
                    node ->
                        join(node, request, former, asked -> replica.removed().contains(asked)))));
  }

  private static CompletionStage<DescribeReply> describe(
      NodeIdentity identity,
      RaftNode raft,
      FormerSelf former,
      IntFunction<KnownLife> known,
      DescribeRequest request) {
    int joining = request.getJoining();
    int asked = Math.max(joining, request.getNode());
    KnownLife life = asked == 0 ? KnownLife.getDefaultInstance() : known.apply(asked);
    CompletionStage<Optional<String>> refusal =
        joining == 0
            ? CompletableFuture.completedFuture(Optional.empty())
            : former.refusal(new NodeId(joining), "");
    return refusal.thenApply(why -> describe(identity, raft, life, why.orElse("")));
  }

  /** What this node knows of another one, or of a former life of it. */
  private static KnownLife known(
      int node, RaftNode raft, CompletableFuture<PeerWatch> watch, Replica replica) {
    KnownLife.Builder known = replica.known(node).setName(raft.name(new NodeId(node)).orElse(""));
    Optional.ofNullable(watch.getNow(null))
        .flatMap(peers -> peers.said(new NodeId(node)))
        .ifPresent(said -> known.setStartFile(said.getFile()).setStart(said.getStart()));
    return known.build();
  }

  static DescribeReply describe(
      NodeIdentity identity, RaftNode raft, KnownLife known, String refusal) {
    DescribeReply.Builder reply =
        DescribeReply.newBuilder().setIdentity(identity).setKnown(known).setRefusal(refusal);
    raft.members().forEach(member -> reply.addMembers(Identities.address(member)));
    return reply.build();
  }

  private static CompletionStage<JoinReply> join(
      RaftNode raft, JoinRequest request, FormerSelf former, IntPredicate removed) {
    NodeId id = new NodeId(request.getMember().getNodeId());
    if (removed.test(id.value())) {
      return CompletableFuture.completedFuture(JoinReply.newBuilder().setRemoved(true).build());
    }
    Member member = new Member(id, request.getMember().getHost(), request.getMember().getPort());

    CompletionStage<Optional<String>> refusal =
        request.getReplace()
            ? CompletableFuture.completedFuture(Optional.empty())
            : former.refusal(id, request.getName());
    return refusal.thenCompose(
        why ->
            why.isPresent()
                ? CompletableFuture.completedFuture(
                    JoinReply.newBuilder().setRefusal(why.get()).build())
                : raft.add(member, !request.getNonVoting() && votes(raft, id))
                    .thenApply(done -> JoinReply.getDefaultInstance()));
  }

  /** A node that replaces its former self inherits its role. */
  private static boolean votes(RaftNode raft, NodeId node) {
    Set<NodeId> nonVoters = raft.nonVoters();
    return raft.name(node).isPresent()
        ? !nonVoters.contains(node)
        : raft.members().size() - nonVoters.size() < MOST_VOTERS;
  }
}
