package dev.marmot.node.control.handler;

import dev.marmot.node.cluster.peer.Barrier;
import dev.marmot.node.common.calls.CallHandlers;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.api.Readiness;
import dev.marmot.node.control.directory.ReplicatedDirectory;
import dev.marmot.node.control.history.HistoryRecorder;
import dev.marmot.node.control.metrics.Meters;
import dev.marmot.node.failover.primary.Primaries;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.proto.v1.ChangesRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.PrimaryReply;
import dev.marmot.proto.v1.PrimaryRequest;
import dev.marmot.proto.v1.SaveSnapshotReply;
import dev.marmot.proto.v1.SaveSnapshotRequest;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Who in a node with {@code --data-dir} answers which call of its operators. Thread-safe. */
public final class DirectoryControl implements ServerControl {
  private final NodeId self;
  private final MemberHealth health;
  private final DirectoryData data;
  private final SharedCalls calls;
  private final Meters meters;

  public DirectoryControl(
      NodeConfig config,
      RaftNode raft,
      MemberHealth health,
      DirectoryData data,
      Meters meters,
      HistoryRecorder history) {
    this.self = config.self();
    this.health = health;
    this.data = data;
    this.meters = meters;
    this.calls = new SharedCalls(config, raft, health, meters, history);
    ReplicatedDirectory directory = data.directory;
    PrimaryCalls primary = new PrimaryCalls(raft, data.primaries, data::primary);
    PositionHandler positions =
        new PositionHandler(directory, data.primaries, () -> directory.begin().get());
    DirectoryVerifier verifier = new DirectoryVerifier(raft, directory);
    RemoveHandler removal =
        new RemoveHandler(
            self,
            raft,
            node -> false, // its order log does not record who has been a member
            directory::reached,
            () -> health.readiness().reasons().stream().findFirst());
    calls
        .handlers
        .on(ControlGrpc.getSaveSnapshotMethod(), request -> save(config, request))
        .atOnce(ControlGrpc.getSinksMethod(), request -> data.archive.status())
        .atOnce(ControlGrpc.getWorkMethod(), data.archive.work()::list)
        .atOnce(ControlGrpc.getCancelWorkMethod(), data.archive.work()::cancel)
        .on(ControlGrpc.getPrimaryMethod(), primary::show)
        .on(ControlGrpc.getMovePrimaryMethod(), primary::move)
        .on(ControlGrpc.getKeepUnsentMethod(), this::keepUnsent)
        .on(
            ControlGrpc.getBarrierMethod(),
            new BarrierHandler(new Barrier(raft, self, directory))::pass)
        .on(ControlGrpc.getPositionMethod(), positions::position)
        .on(ControlGrpc.getWaitMethod(), positions::await)
        .on(ControlGrpc.getDrainMethod(), request -> primary.drain(calls.shards, request))
        .on(ControlGrpc.getRemoveMethod(), request -> primary.remove(removal, request))
        .on(ControlGrpc.getSetVotingMethod(), new VotingHandler(self, raft, health.peers())::set)
        .on(
            ControlGrpc.getVerifyMethod(),
            request -> verifier.verify(request).thenApply(meters::verified));
  }

  private CompletionStage<SaveSnapshotReply> save(NodeConfig config, SaveSnapshotRequest request) {
    return FeedOpening.waitWhile(
            () ->
                FeedOpening.isNeededFor(request)
                    && config.feed().enabled()
                    && !data.archive.status().getWaiting().isEmpty()
                    && readiness().ready())
        .thenCompose(open -> data.archive.save(request));
  }

  private CompletionStage<PrimaryReply> keepUnsent(PrimaryRequest request) {
    return data.directory
        .keepOwnFiles()
        .thenApply(
            kept -> {
              if (!kept) {
                throw ClusterFaults.invalid(
                    "cannot keep unsent writes: this node waits for no repair; see `marmot status`");
              }
              return data.primary().build();
            });
  }

  @Override
  public <Q, R> CompletionStage<R> call(MethodDescriptor<Q, R> method, Q request) {
    if (!calls.handlers.knows(method)) {
      throw needsRows();
    }
    return calls.handlers.call(method, request);
  }

  public CallHandlers handlers() {
    return calls.handlers;
  }

  private ControlException needsRows() {
    return ClusterFaults.invalid(
        "cannot do this on node %d: it runs with --data-dir, and this command needs --db-path"
            .formatted(self.value()));
  }

  @Override
  public void changes(ChangesRequest request, Consumer<List<ChangeEvent>> batches) {
    throw needsRows();
  }

  @Override
  public Primaries primaries() {
    return data.primaries;
  }

  @Override
  public CompletionStage<Long> flush() {
    return data.directory.flush();
  }

  @Override
  public String metrics() {
    meters.feed(data.archive.status());
    return calls.metrics();
  }

  @Override
  public boolean alive() {
    return !data.directory.isStuck();
  }

  @Override
  public Readiness readiness() {
    return health.readiness();
  }
}
