package dev.marmot.node.control.handler;

import dev.marmot.node.cluster.peer.PeerWatch;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.DrainReply;
import dev.marmot.proto.v1.DrainRequest;
import dev.marmot.proto.v1.MoveReply;
import dev.marmot.proto.v1.MoveRequest;
import dev.marmot.proto.v1.RebalanceReply;
import dev.marmot.proto.v1.RebalanceRequest;
import dev.marmot.proto.v1.SetShardsReply;
import dev.marmot.proto.v1.SetShardsRequest;
import dev.marmot.proto.v1.ShardStatus;
import dev.marmot.proto.v1.ShardsReply;
import dev.marmot.proto.v1.ShardsRequest;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogStatus;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/** Shows the raft logs, says how many there are and who leads them. Thread-safe. */
final class ShardsHandler {
  private static final int MOST_SHARDS = 1024;

  /** An election or another move may be under way: the leader that is known is then the old one. */
  private static final int MOVE_ATTEMPTS = 5;

  private static final long MOVE_PAUSE_MILLIS = 500;

  private final NodeId self;
  private final RaftNode raft;
  private final ClusterMembers members;
  private final PeerWatch peers;
  private final ToLongFunction<LogStatus> applied;

  /**
   * Puts it together.
   *
   * @param applied up to where a log is applied in this node's file
   */
  ShardsHandler(NodeId self, RaftNode raft, PeerWatch peers, ToLongFunction<LogStatus> applied) {
    this.peers = peers;
    this.self = self;
    this.raft = raft;
    this.members = new ClusterMembers(raft);
    this.applied = applied;
  }

  ShardsReply show(ShardsRequest request) {
    ShardsReply.Builder reply = ShardsReply.newBuilder().setActive(raft.shards());
    for (LogStatus status : raft.status()) {
      ShardStatus shard = shard(status, applied.applyAsLong(status));
      if (status.log().isOrderLog()) {
        reply.setOrder(shard);
      } else {
        reply.addShards(shard);
      }
    }
    return reply.build();
  }

  private ShardStatus shard(LogStatus status, long applied) {
    return ShardStatus.newBuilder()
        .setShard(status.log().number())
        .setLeader(status.leader().map(NodeId::value).orElse(0))
        .setTerm(status.term())
        .setCommitted(status.committed())
        .setApplied(applied)
        .setLag(Math.max(0, status.committed() - applied))
        .setFloor(status.floor().index())
        .setBytes(raft.bytes(status.log()))
        .setRecentEntries(raft.recentEntries(status.log()))
        .addAllVoters(status.voters().stream().map(NodeId::value).sorted().toList())
        .addAllListeners(status.listeners().stream().map(NodeId::value).sorted().toList())
        .setActive(status.active())
        .addAllDrained(
            status.voters().stream().filter(peers::isDrained).map(NodeId::value).sorted().toList())
        .build();
  }

  /** Completes when all members, which must be up, use this number of data shards. */
  CompletionStage<SetShardsReply> set(SetShardsRequest request) {
    int shards = request.getShards();
    if (shards < 1 || shards > MOST_SHARDS) {
      throw ClusterFaults.invalid(
          "cannot set the number of shards to %s: it must be between 1 and %d"
              .formatted(Integer.toUnsignedString(shards), MOST_SHARDS));
    }
    int before = raft.shards();
    return ClusterFaults.told(raft.setShards(shards))
        .thenApply(done -> SetShardsReply.newBuilder().setShards(shards).setBefore(before).build());
  }

  /**
   * Hands leadership to a node, one raft log after the other; it stays there until that node fails,
   * or {@link #rebalance}.
   */
  CompletionStage<MoveReply> move(MoveRequest request) {
    List<Integer> shards = request.getShardsList();
    int to = request.getTo();
    String what = "cannot move leaders to node %s: ".formatted(Integer.toUnsignedString(to));
    NodeId target = members.member(to, what);
    if (raft.witnesses().contains(target) || raft.nonVoters().contains(target)) {
      throw ClusterFaults.invalid(
          what + "it is a witness or does not vote; choose a voting member with a database");
    }
    if (shards.isEmpty()) {
      throw ClusterFaults.invalid(what + "no shard is named; name at least one");
    }
    List<LogId> logs = shards.stream().map(shard -> existing(shard, what)).toList();
    CompletionStage<Void> moved = CompletableFuture.completedFuture(null);
    for (LogId each : logs) {
      moved = moved.thenCompose(before -> transfer(each, target, MOVE_ATTEMPTS));
    }
    return ClusterFaults.told(moved)
        .thenApply(done -> MoveReply.newBuilder().addAllShards(shards).setTo(to).build());
  }

  private CompletionStage<Void> transfer(LogId each, NodeId to, int attempts) {
    return raft.transferLeadership(each, to)
        .exceptionallyCompose(
            failure ->
                attempts > 1 && !peers.isDrained(to)
                    ? CompletableFuture.supplyAsync(
                            () -> transfer(each, to, attempts - 1),
                            CompletableFuture.delayedExecutor(
                                MOVE_PAUSE_MILLIS, TimeUnit.MILLISECONDS))
                        .thenCompose(Function.identity())
                    : CompletableFuture.failedFuture(failure));
  }

  private LogId existing(int shard, String what) {
    if (raft.status().isEmpty()) {
      throw new ControlException(
          Kind.UNAVAILABLE,
          what + "the raft logs of this node are not open yet; see `marmot status`, and try again");
    }
    return raft.status().stream()
        .map(LogStatus::log)
        .filter(each -> each.number() == shard)
        .findAny()
        .orElseThrow(
            () ->
                ClusterFaults.invalid(
                    what
                        + "there is no shard %s; there are 1 to %d, and 0 for the order log"
                            .formatted(Integer.toUnsignedString(shard), raft.status().size() - 1)));
  }

  /**
   * Completes when a node leads nothing; it does not lead again until {@link #rebalance}, or until
   * it starts again.
   */
  CompletionStage<DrainReply> drain(DrainRequest request) {
    int asked = request.getNode() == 0 ? self.value() : request.getNode();
    String what = "cannot drain node %s: ".formatted(Integer.toUnsignedString(asked));
    NodeId target = members.member(asked, what);
    if (raft.members().size() == 1) {
      throw ClusterFaults.invalid(what + "it is the only member, so no other node can lead");
    }
    return ClusterFaults.told(raft.drain(target))
        .thenCompose(
            done -> target.equals(self) ? CompletableFuture.completedFuture(null) : peers.refresh())
        .thenApply(done -> DrainReply.newBuilder().setNode(asked).build());
  }

  /** Completes when all members that are up know that leaders are to be spread; they then move. */
  CompletionStage<RebalanceReply> rebalance(RebalanceRequest request) {
    return ClusterFaults.told(raft.rebalance())
        .thenCompose(done -> peers.refresh())
        .thenApply(done -> RebalanceReply.getDefaultInstance());
  }
}
