package dev.marmot.node.control.handler;

import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.CallHandlers;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlPlane;
import dev.marmot.node.control.Readiness;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.node.history.HistoryRecorder;
import dev.marmot.node.metrics.Meters;
import dev.marmot.node.primary.PrimarySurvey;
import dev.marmot.proto.v1.ChangesRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.ShardsRequest;
import dev.marmot.proto.v1.StatusRequest;
import dev.marmot.proto.v1.WorkReply;
import dev.marmot.raft.LogStatus;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Who in a witness answers which call of its operators. Thread-safe. */
public final class WitnessControl implements ControlPlane {
  private final NodeId self;
  private final WitnessStatus status;
  private final ShardsHandler shards;
  private final Meters meters;
  private final CallHandlers handlers;

  public WitnessControl(
      NodeConfig config,
      RaftNode raft,
      WitnessStatus status,
      Meters meters,
      HistoryRecorder history) {
    this.self = config.self();
    this.status = status;
    this.meters = meters;
    this.shards = new ShardsHandler(self, raft, status.peers(), LogStatus::committed);
    this.handlers =
        new CallHandlers()
            .atOnce(ControlGrpc.getStatusMethod(), status::status)
            .atOnce(ControlGrpc.getEventsMethod(), EventsHandler::page)
            .atOnce(ControlGrpc.getHistoryMethod(), history::history)
            .atOnce(ControlGrpc.getConfigMethod(), request -> StatusHandler.options(config))
            .atOnce(ControlGrpc.getWorkMethod(), request -> WorkReply.getDefaultInstance())
            .atOnce(ControlGrpc.getThreadsMethod(), EventsHandler::threads)
            .atOnce(ControlGrpc.getSetLogLevelMethod(), EventsHandler::level)
            .on(ControlGrpc.getPrimaryMethod(), request -> PrimarySurvey.ask(raft))
            .atOnce(ControlGrpc.getShardsMethod(), shards::show)
            .on(ControlGrpc.getSetShardsMethod(), shards::set)
            .on(ControlGrpc.getMoveMethod(), shards::move)
            .on(ControlGrpc.getDrainMethod(), shards::drain)
            .on(ControlGrpc.getRebalanceMethod(), shards::rebalance);
  }

  @Override
  public <Q, R> CompletionStage<R> call(MethodDescriptor<Q, R> method, Q request) {
    if (!handlers.knows(method)) {
      throw noDatabase();
    }
    return handlers.call(method, request);
  }

  private ControlException noDatabase() {
    return ClusterFaults.invalid(
        "cannot do this on node %d: it is a witness and has no database; ask a member that has one with --pane"
            .formatted(self.value()));
  }

  @Override
  public void changes(ChangesRequest request, Consumer<List<ChangeEvent>> batches) {
    throw noDatabase();
  }

  @Override
  public String metrics() {
    return meters.scrape(
        status.status(StatusRequest.getDefaultInstance()),
        shards.show(ShardsRequest.getDefaultInstance()),
        Map.of());
  }

  /** A failure of the raft logs ends the process. */
  @Override
  public boolean alive() {
    return true;
  }

  /** It has no file that could be unusable. */
  @Override
  public boolean isUsable() {
    return true;
  }

  @Override
  public Readiness readiness() {
    return status.readiness();
  }
}
