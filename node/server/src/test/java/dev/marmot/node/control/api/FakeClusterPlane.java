package dev.marmot.node.control.api;

import dev.marmot.node.common.calls.CallHandlers;
import dev.marmot.node.control.ControlException;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.DrainReply;
import dev.marmot.proto.v1.MoveReply;
import dev.marmot.proto.v1.RebalanceReply;
import dev.marmot.proto.v1.RemoveReply;
import dev.marmot.proto.v1.SetShardsReply;
import dev.marmot.proto.v1.ShardStatus;
import dev.marmot.proto.v1.ShardsReply;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** A cluster that notes what it was asked to do. Thread-safe. */
public final class FakeClusterPlane {
  /** What was asked, as texts. */
  public final List<String> asked = new CopyOnWriteArrayList<>();

  /** When set, everything fails with it. */
  public volatile @Nullable ControlException failure;

  public volatile boolean flushed = true;

  /** When set, nothing is answered. */
  public volatile boolean silent;

  /** Called at each request. */
  public volatile Runnable heard = () -> {};

  public ShardsReply shards() {
    return ShardsReply.newBuilder()
        .setActive(1)
        .setOrder(status(0, 3).setActive(true).setLag(4))
        .addShards(status(1, 2).setActive(true).addListeners(9))
        .addShards(status(2, 0).setCommitted(-1).setApplied(-1))
        .build();
  }

  private static ShardStatus.Builder status(int shard, int leader) {
    return ShardStatus.newBuilder()
        .setShard(shard)
        .setLeader(leader)
        .setTerm(7)
        .setCommitted(40)
        .setApplied(36)
        .addVoters(1)
        .addVoters(2);
  }

  CallHandlers addTo(CallHandlers handlers) {
    return handlers
        .atOnce(ControlGrpc.getShardsMethod(), request -> shards())
        .on(
            ControlGrpc.getSetShardsMethod(),
            request ->
                answer(
                    "set " + request.getShards(),
                    SetShardsReply.newBuilder()
                        .setShards(request.getShards())
                        .setBefore(16)
                        .build()))
        .on(
            ControlGrpc.getMoveMethod(),
            request ->
                answer(
                    "move " + request.getShardsList() + " to " + request.getTo(),
                    MoveReply.newBuilder()
                        .addAllShards(request.getShardsList())
                        .setTo(request.getTo())
                        .build()))
        .on(
            ControlGrpc.getDrainMethod(),
            request ->
                answer(
                    "drain " + request.getNode(),
                    DrainReply.newBuilder()
                        .setNode(request.getNode() == 0 ? 1 : request.getNode())
                        .build()))
        .on(
            ControlGrpc.getRebalanceMethod(),
            request -> answer("rebalance", RebalanceReply.getDefaultInstance()))
        .on(
            ControlGrpc.getRemoveMethod(),
            request ->
                answer(
                    "remove " + request.getNode() + (request.getForce() ? " by force" : ""),
                    RemoveReply.newBuilder()
                        .setNode(request.getNode())
                        .setFlushed(flushed)
                        .build()));
  }

  private <T> CompletionStage<T> answer(String what, T reply) {
    asked.add(what);
    heard.run();
    if (silent) {
      return new CompletableFuture<>();
    }
    ControlException thrown = failure;
    return thrown == null
        ? CompletableFuture.completedFuture(reply)
        : CompletableFuture.failedFuture(thrown);
  }
}
