package dev.marmot.node.failover.primary;

import dev.marmot.node.control.ControlException;
import dev.marmot.proto.v1.Candidate;
import dev.marmot.proto.v1.LeaseReply;
import dev.marmot.proto.v1.LeaseRequest;
import dev.marmot.proto.v1.PrimaryReply;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Finds the primary for a witness, which applies no terms. Stateless. */
public final class PrimarySurvey {
  private static final Duration CALL = Duration.ofSeconds(1);

  private PrimarySurvey() {}

  /** Asks all members for the lease of term 0. None grants that, and each names its newest term. */
  public static CompletionStage<PrimaryReply> ask(RaftNode raft) {
    LeaseReply silent =
        LeaseReply.newBuilder()
            .setCandidate(Candidate.newBuilder().setObstacle(Handover.UNREACHABLE))
            .build();
    Map<NodeId, CompletableFuture<LeaseReply>> replies = new TreeMap<>();
    for (Member member : raft.members()) {
      replies.put(
          member.id(),
          LeaseCalls.LEASE
              .call(raft.to(member.id()), LeaseRequest.getDefaultInstance(), CALL)
              .exceptionally(failure -> silent));
    }
    return CompletableFuture.allOf(replies.values().toArray(CompletableFuture[]::new))
        .thenApply(
            done -> {
              PrimaryReply.Builder reply = PrimaryReply.newBuilder().setRole("WITNESS");
              replies.forEach((node, call) -> add(reply, node, call.join()));
              boolean serverAnswered =
                  raft.servers().stream()
                      .anyMatch(
                          server ->
                              !replies
                                  .getOrDefault(
                                      server.id(), CompletableFuture.completedFuture(silent))
                                  .join()
                                  .equals(silent));
              if (!serverAnswered) {
                throw new ControlException(
                    ControlException.Kind.UNAVAILABLE,
                    "cannot name the primary: this node is a witness, and no member with a database answers; see `marmot status`");
              }
              return reply.setWriters(reply.getPrimary() == 0 ? "all" : "primary").build();
            });
  }

  private static void add(PrimaryReply.Builder reply, NodeId node, LeaseReply answer) {
    if (answer.getTerm() > reply.getTerm()) {
      reply.setTerm(answer.getTerm()).setPrimary(answer.getPrimary());
    }
    reply
        .addCandidatesBuilder()
        .setNode(node.value())
        .setPreferred(answer.getCandidate().getPreferred())
        .setObstacle(answer.getCandidate().getObstacle());
  }
}
