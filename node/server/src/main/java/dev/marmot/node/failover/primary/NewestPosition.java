package dev.marmot.node.failover.primary;

import com.google.protobuf.Empty;
import dev.marmot.node.common.replica.WritableReplica;
import dev.marmot.proto.v1.AwaitPositionReply;
import dev.marmot.raft.LogStatus;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Learns from the order log's leader how far that log is committed. Immutable. */
record NewestPosition(NodeId self, RaftNode raft, WritableReplica replica) {
  static final PeerMethod<Empty, AwaitPositionReply> METHOD =
      new PeerMethod<>("newest-position", Empty.parser(), AwaitPositionReply.parser());

  /** A leader that is silent for longer is about to be replaced. */
  private static final Duration ANSWER = Duration.ofSeconds(1);

  CompletableFuture<Long> ask() {
    Optional<NodeId> leader = leader();
    if (leader.isEmpty()) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("the order log has no leader"));
    }
    return leader.get().equals(self)
        ? CompletableFuture.completedFuture(replica.newestPosition())
        : METHOD
            .call(raft.to(leader.get()), Empty.getDefaultInstance(), ANSWER)
            .thenApply(AwaitPositionReply::getPosition);
  }

  AwaitPositionReply answer() {
    if (!leader().equals(Optional.of(self))) {
      throw new IllegalStateException(self + " does not lead the order log");
    }
    return AwaitPositionReply.newBuilder().setPosition(replica.newestPosition()).build();
  }

  private Optional<NodeId> leader() {
    return raft.status().stream().findFirst().flatMap(LogStatus::leader);
  }
}
