package dev.marmot.node.control.handler;

import dev.marmot.node.backup.feed.Feed;
import dev.marmot.node.cluster.peer.Barrier;
import dev.marmot.node.cluster.reset.Reset;
import dev.marmot.node.cluster.verify.RegularVerify;
import dev.marmot.node.common.calls.CallHandlers;
import dev.marmot.node.common.replica.Replica;
import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.control.api.Readiness;
import dev.marmot.node.control.api.Starting;
import dev.marmot.node.control.history.HistoryRecorder;
import dev.marmot.node.control.metrics.Meters;
import dev.marmot.node.failover.primary.Primaries;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.node.replication.origin.Origin.Progress;
import dev.marmot.proto.v1.ChangesRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.MemberStatus;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.proto.v1.ShardsRequest;
import dev.marmot.proto.v1.StatusRequest;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Who in a running node answers which call of its operators. Thread-safe. */
public final class NodeControl implements ServerControl {
  private final NodeParts node;
  private final NodeHealth health;
  private final HeldRowsHandler held;
  private final StatusHandler status;
  private final ShardsHandler shards;
  private final Meters meters;
  private final Feed feed;
  private final FeedOpening opening;
  private final SummaryHandler summaries;
  private final CallHandlers handlers;

  public NodeControl(
      NodeParts node,
      NodeHealth health,
      Barrier barrier,
      RegularVerify verifier,
      Feed feed,
      Reset reset,
      Meters meters,
      LongWork work,
      HistoryRecorder history) {
    this.node = node;
    this.feed = feed;
    this.opening = new FeedOpening(node, feed, health);
    this.meters = meters;
    this.health = health;
    this.held = new HeldRowsHandler(node.store(), node.replicator());
    SchemaHandler schema =
        new SchemaHandler(node.config().replication().schema(), node.store(), node.replicator());
    this.summaries = new SummaryHandler(node, health, meters);
    this.status = new StatusHandler(node, health, schema, summaries);
    this.shards = new ShardsHandler(node.config().self(), node.raft(), node.peers(), node::applied);

    PositionHandler positions =
        PositionHandler.ofDatabase(
            node.config().self().value(), node.replica(), node.primaries(), node.replicator());
    PrimaryCalls primary = new PrimaryHandler(node).calls();
    RemoveHandler removal = removal(node, this::obstacle);
    RoutingHandler routing = new RoutingHandler(node);
    this.handlers =
        addRowCalls(new PrimaryHandler(node).addTo(feed.handlers(), health))
            .atOnce(ControlGrpc.getStatusMethod(), status::status)
            .on(ControlGrpc.getBarrierMethod(), new BarrierHandler(barrier)::pass)
            .on(ControlGrpc.getPositionMethod(), positions::position)
            .on(ControlGrpc.getWaitMethod(), positions::await)
            .atOnce(ControlGrpc.getEventsMethod(), EventsHandler::page)
            .atOnce(ControlGrpc.getHistoryMethod(), history::history)
            .atOnce(ControlGrpc.getConfigMethod(), status::config)
            .atOnce(ControlGrpc.getWorkMethod(), work::list)
            .atOnce(ControlGrpc.getCancelWorkMethod(), work::cancel)
            .atOnce(ControlGrpc.getThreadsMethod(), EventsHandler::threads)
            .atOnce(ControlGrpc.getSetLogLevelMethod(), EventsHandler::level)
            .atOnce(ControlGrpc.getSchemaChangesMethod(), schema::page)
            .on(ControlGrpc.getApplySchemaMethod(), schema::apply)
            .atOnce(ControlGrpc.getShardsMethod(), shards::show)
            .on(ControlGrpc.getSetShardsMethod(), shards::set)
            .on(ControlGrpc.getMoveMethod(), it -> shards.move(it).thenApply(routing::withEffect))
            .atOnce(ControlGrpc.getLocateRowMethod(), routing::locate)
            .on(ControlGrpc.getDrainMethod(), request -> primary.drain(shards, request))
            .on(ControlGrpc.getRebalanceMethod(), shards::rebalance)
            .on(ControlGrpc.getRemoveMethod(), request -> primary.remove(removal, request))
            .on(
                ControlGrpc.getSetVotingMethod(),
                new VotingHandler(node.config().self(), node.raft(), node.peers())::set)
            .on(
                ControlGrpc.getJoinMethod(),
                request -> CompletableFuture.failedFuture(Starting.notWaiting(request)))
            .on(ControlGrpc.getVerifyMethod(), verifier::verify)
            .on(ControlGrpc.getResetMethod(), reset::reset);
  }

  /** The calls about rows that have lost or wait, and about the policy that decides that. */
  private CallHandlers addRowCalls(CallHandlers all) {
    ConflictsHandler conflicts = new ConflictsHandler(node);
    PolicyHandler policy = new PolicyHandler(node);
    return all.atOnce(ControlGrpc.getRestoreConflictMethod(), conflicts::restore)
        .atOnce(ControlGrpc.getDismissConflictsMethod(), conflicts::dismiss)
        .atOnce(ControlGrpc.getConflictsMethod(), conflicts::page)
        .atOnce(ControlGrpc.getPolicyMethod(), policy::show)
        .on(ControlGrpc.getChangePolicyMethod(), policy::change)
        .atOnce(ControlGrpc.getHeldMethod(), held::page)
        .on(ControlGrpc.getRetryMethod(), held::retry);
  }

  @Override
  public <Q, R> CompletionStage<R> call(MethodDescriptor<Q, R> method, Q request) {
    return FeedOpening.isNeededFor(request)
        ? opening.await().thenCompose(open -> handlers.call(method, request))
        : handlers.call(method, request);
  }

  @Override
  public void changes(ChangesRequest request, Consumer<List<ChangeEvent>> batches)
      throws InterruptedException {
    feed.changes(opening.await(request), batches);
  }

  @Override
  public Primaries primaries() {
    return node.primaries();
  }

  public CallHandlers handlers() {
    return handlers;
  }

  /** What this node tells the others of itself. */
  public NodeSummary summary() {
    return summaries.summary();
  }

  @Override
  public CompletionStage<Long> flush() {
    return node.replica().flush();
  }

  /** The members as the status lists them. */
  public List<MemberStatus> members() {
    long position = node.replicator().state().position();
    return MemberStatuses.of(node.config().self(), node.raft(), node.peers(), position, summary());
  }

  @Override
  public String metrics() {
    meters.feed(feed.status());
    health.fromFile(() -> node.store().kept().loggedConflicts()).ifPresent(meters::loggedConflicts);
    return meters.scrape(
        status.status(StatusRequest.getDefaultInstance()),
        shards.show(ShardsRequest.getDefaultInstance()),
        health.fromFile(() -> node.store().kept().conflictReasons()).orElse(Map.of()));
  }

  @Override
  public boolean alive() {
    return !node.replicator().failed() && !node.replicator().wedged();
  }

  @Override
  public Readiness readiness() {
    // Before the reasons, so that these include what reading the file has revealed.
    List<String> warnings =
        health
            .fromFile(
                () -> Stream.concat(held.warnings().stream(), health.standing().stream()).toList())
            .orElse(List.of());
    List<String> reasons = new ArrayList<>(health.reasons());
    node.served().obstacle().ifPresent(reasons::add);
    return new Readiness(reasons.isEmpty(), reasons, warnings);
  }

  /** Why this node does not replicate; empty when it does. */
  private Optional<String> obstacle() {
    boolean replicating = node.replicator().progress().map(Progress::ready).orElse(false);
    return replicating ? Optional.empty() : Optional.of(String.join("; ", health.reasons()));
  }

  private static RemoveHandler removal(NodeParts node, Supplier<Optional<String>> obstacle) {
    Replica replica = node.replica();
    return new RemoveHandler(
        node.config().self(),
        node.raft(),
        id -> replica.hasTakenPart(id) && !replica.removed().contains(id),
        replica::reached,
        obstacle);
  }
}
