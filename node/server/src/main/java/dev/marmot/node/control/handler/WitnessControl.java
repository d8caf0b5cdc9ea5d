package dev.marmot.node.control.handler;

import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.api.ControlPlane;
import dev.marmot.node.control.api.Readiness;
import dev.marmot.node.control.history.HistoryRecorder;
import dev.marmot.node.control.metrics.Meters;
import dev.marmot.node.failover.primary.PrimarySurvey;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.proto.v1.ChangesRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Who in a witness answers which call of its operators. Thread-safe. */
public final class WitnessControl implements ControlPlane {
  private final NodeId self;
  private final MemberHealth health;
  private final SharedCalls calls;

  public WitnessControl(
      NodeConfig config,
      RaftNode raft,
      MemberHealth health,
      Meters meters,
      HistoryRecorder history) {
    this.self = config.self();
    this.health = health;
    this.calls = new SharedCalls(config, raft, health, meters, history);
    calls.handlers.on(ControlGrpc.getPrimaryMethod(), request -> PrimarySurvey.ask(raft));
  }

  @Override
  public <Q, R> CompletionStage<R> call(MethodDescriptor<Q, R> method, Q request) {
    if (!calls.handlers.knows(method)) {
      throw noDatabase();
    }
    return calls.handlers.call(method, request);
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
    return calls.metrics();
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
    return health.readiness();
  }
}
