package dev.marmot.node.control.handler;

import dev.marmot.node.failover.primary.Primaries;
import dev.marmot.node.failover.primary.WriteAccess;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.proto.v1.DrainReply;
import dev.marmot.proto.v1.DrainRequest;
import dev.marmot.proto.v1.MovePrimaryRequest;
import dev.marmot.proto.v1.PrimaryReply;
import dev.marmot.proto.v1.PrimaryRequest;
import dev.marmot.proto.v1.RemoveReply;
import dev.marmot.proto.v1.RemoveRequest;
import dev.marmot.raft.Failures;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Shows and moves the primary, whatever it replicates. Immutable.
 *
 * @param status the reply without the candidates
 */
record PrimaryCalls(RaftNode raft, Primaries primaries, Supplier<PrimaryReply.Builder> status) {
  static PrimaryReply.Builder describe(WriteAccess.View view) {
    return PrimaryReply.newBuilder()
        .setWriters(view.role() == WriterRole.WRITER ? "all" : "primary")
        .setPrimary(view.primary().map(NodeId::value).orElse(0))
        .setTerm(view.term())
        .setRole(view.role().name())
        .setServing(view.serving());
  }

  CompletionStage<PrimaryReply> show(PrimaryRequest request) {
    return primaries
        .candidates()
        .thenApply(
            all -> {
              PrimaryReply.Builder reply = status.get();
              all.forEach(
                  (id, candidate) ->
                      reply
                          .addCandidatesBuilder()
                          .setNode(id)
                          .setPreferred(candidate.getPreferred())
                          .setObstacle(candidate.getObstacle()));
              return reply.build();
            });
  }

  CompletionStage<PrimaryReply> move(MovePrimaryRequest request) {
    if (raft.members().stream().noneMatch(member -> member.id().value() == request.getTo())) {
      throw ClusterFaults.invalid(
          "to: must be a member; see `marmot status` (got %d)".formatted(request.getTo()));
    }
    return primaries
        .move(request.getTo())
        .thenApply(warnings -> status.get().addAllWarnings(warnings).build());
  }

  /** The primary hands over before it is removed, unless it cannot and the removal is forced. */
  CompletionStage<RemoveReply> remove(RemoveHandler handler, RemoveRequest request) {
    return primaries
        .vacate(request.getNode())
        .exceptionallyCompose(
            failure ->
                request.getForce()
                    ? CompletableFuture.completedFuture(List.of(Failures.reason(failure)))
                    : CompletableFuture.failedFuture(failure))
        .thenCompose(
            warnings ->
                handler
                    .remove(request, primaries::withoutWrites)
                    .thenApply(reply -> reply.toBuilder().addAllWarnings(warnings).build()));
  }

  CompletionStage<DrainReply> drain(ShardsHandler shards, DrainRequest request) {
    return shards
        .drain(request)
        .thenCompose(
            reply ->
                primaries
                    .moveAway(reply.getNode())
                    .thenApply(warnings -> reply.toBuilder().addAllWarnings(warnings).build()));
  }
}
