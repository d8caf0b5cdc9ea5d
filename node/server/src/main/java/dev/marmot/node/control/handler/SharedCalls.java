package dev.marmot.node.control.handler;

import dev.marmot.node.common.calls.CallHandlers;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.history.HistoryRecorder;
import dev.marmot.node.control.metrics.Meters;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.ShardsRequest;
import dev.marmot.proto.v1.StatusRequest;
import dev.marmot.proto.v1.WorkReply;
import dev.marmot.raft.RaftNode;
import java.util.Map;

/** The calls that a witness and a node with a directory answer alike. Thread-safe. */
final class SharedCalls {
  final ShardsHandler shards;
  final CallHandlers handlers;
  private final MemberHealth health;
  private final Meters meters;

  SharedCalls(
      NodeConfig config,
      RaftNode raft,
      MemberHealth health,
      Meters meters,
      HistoryRecorder history) {
    this.health = health;
    this.meters = meters;
    this.shards = new ShardsHandler(config.self(), raft, health.peers(), health::applied);
    this.handlers =
        new CallHandlers()
            .atOnce(ControlGrpc.getStatusMethod(), health::status)
            .atOnce(ControlGrpc.getEventsMethod(), EventsHandler::page)
            .atOnce(ControlGrpc.getHistoryMethod(), history::history)
            .atOnce(ControlGrpc.getConfigMethod(), request -> StatusHandler.options(config))
            .atOnce(ControlGrpc.getWorkMethod(), request -> WorkReply.getDefaultInstance())
            .atOnce(ControlGrpc.getThreadsMethod(), EventsHandler::threads)
            .atOnce(ControlGrpc.getSetLogLevelMethod(), EventsHandler::level)
            .atOnce(ControlGrpc.getShardsMethod(), shards::show)
            .on(ControlGrpc.getSetShardsMethod(), shards::set)
            .on(ControlGrpc.getMoveMethod(), shards::move)
            .on(ControlGrpc.getDrainMethod(), shards::drain)
            .on(ControlGrpc.getRebalanceMethod(), shards::rebalance);
  }

  String metrics() {
    return meters.scrape(
        health.status(StatusRequest.getDefaultInstance()),
        shards.show(ShardsRequest.getDefaultInstance()),
        Map.of());
  }
}
