package dev.marmot.node.failover.primary;

import dev.marmot.node.common.calls.Faults;
import dev.marmot.node.common.replica.WritableReplica;
import dev.marmot.node.common.replica.WriteFence;
import dev.marmot.node.config.ElectionConfig;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.failover.primary.WriteAccess.View;
import dev.marmot.node.replication.lease.Election;
import dev.marmot.node.replication.lease.Lease;
import dev.marmot.node.replication.lease.LeaseVoter;
import dev.marmot.proto.v1.Candidate;
import dev.marmot.proto.v1.PrimaryOrder;
import dev.marmot.proto.v1.PrimaryOrderReply;
import dev.marmot.proto.v1.WriterChoice;
import dev.marmot.raft.Failures;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.RaftNode;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** This node's part in choosing the primary, for the rest of the node. Thread-safe. */
public final class Primaries implements WriteAccess, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Primaries.class);
  private static final long RETRY_MILLIS = 2_000;
  private static final long TURN_MILLIS = 200;

  private final ElectionConfig config;
  private final WritableReplica replica;
  private final RaftNode raft;
  private final LeaseVoter voter;
  private final RoleKeeper role;
  private final Handover handover;
  private final WriterSwitch writers;
  private final NewestPosition newest;
  private final ExecutorService jobs;
  private final AtomicInteger removals = new AtomicInteger();
  private volatile String problem = "";

  // Confined to the thread of the role.
  private CompletableFuture<?> ownJob = CompletableFuture.completedFuture(null);
  private volatile long fitSince = -1;
  private long retryAt;

  /** What a node answers before it has its {@link Primaries}. Immutable. */
  public record Early(LeaseVoter voter, CompletableFuture<Primaries> later) {
    public Early(NodeConfig node, WritableReplica replica) {
      this(
          new LeaseVoter(node.availability().election().lease(), replica::term),
          new CompletableFuture<>());
    }

    public Map<String, PeerHandler> handlers() {
      Candidate starting = Candidate.newBuilder().setObstacle(Fitness.STARTING).build();
      Map<String, PeerHandler> handlers =
          new HashMap<>(
              LeaseCalls.handlers(
                  voter,
                  () -> later.isDone() ? later.join().candidate() : starting,
                  order -> later.thenCompose(node -> node.take(order))));
      handlers.putAll(
          Map.ofEntries(
              NewestPosition.METHOD.by(_ -> later.thenApply(node -> node.newest.answer()))));
      return handlers;
    }
  }

  public Primaries(
      NodeConfig node, WritableReplica replica, RaftNode raft, LeaseVoter voter, WriteFence fence) {
    this.config = node.availability().election();
    this.replica = replica;
    this.raft = raft;
    this.voter = voter;
    this.role = new RoleKeeper(node, replica, raft, voter, fence);
    this.handover = new Handover(role, raft);
    this.writers = new WriterSwitch(role, handover, raft);
    this.newest = new NewestPosition(node.self(), raft, replica);
    this.jobs = JobThread.open(node.self() + "-handover");
  }

  /** A node whose writes were stopped for its removal takes that for a switch, and so waits. */
  private Candidate candidate() {
    Candidate own = role.candidate();
    return removals.get() > 0 ? own.toBuilder().setSwitching(true).build() : own;
  }

  /** Call before the replica starts. */
  public void start() {
    role.start(this::startOwnJob);
  }

  /**
   * Ends the wait for an abandoned switch, elects the first primary for {@code --writers}, and
   * hands over from an ineligible one.
   */
  private void startOwnJob(Election.Situation is) {
    long now = Lease.now();
    if (!ownJob.isDone() || now < retryAt) {
      return;
    }
    if (role.isStoppedForSwitch()) {
      runOwn(writers::resumeIfAbandoned);
    } else if (is.term().number() == 0 && config.onePrimary()) {
      boolean fit = is.candidate().getObstacle().isEmpty();
      fitSince = !fit ? -1 : fitSince < 0 ? now : fitSince;
      if (fit && now >= Math.max(fitSince, voter.expiry())) {
        runOwn(() -> electFirst(is));
      }
    } else if (view().role() == WriterRole.PRIMARY
        && view().serving()
        && role.fitness.ineligibility(is.voters()).isPresent()) {
      runOwn(handover::moveAway);
    }
  }

  /** Each node that can stands once no better one can. */
  private void electFirst(Election.Situation is) {
    SortedMap<Integer, Candidate> all = handover.survey().join();
    boolean best =
        all.entrySet().stream()
            .filter(
                one ->
                    one.getValue().getObstacle().isEmpty()
                        || one.getValue().getObstacle().equals(Fitness.STARTING))
            .min(Election.BEST_FIRST)
            .filter(one -> one.getKey() == role.self)
            .isPresent();
    if (best
        || Lease.now() - fitSince
            > role.lease.length() + TURN_MILLIS * role.election.rank(is) + RETRY_MILLIS) {
      writers.to(
          WriterChoice.newBuilder()
              .setOnePrimary(true)
              .setStandbyWrites(config.standbyWrites())
              .build());
    }
  }

  private void runOwn(Runnable job) {
    retryAt = Lease.now() + RETRY_MILLIS;
    ownJob =
        CompletableFuture.runAsync(job, jobs)
            .whenComplete(
                (done, failure) -> problem = failure == null ? "" : Failures.reason(failure));
  }

  private CompletionStage<PrimaryOrderReply> take(PrimaryOrder order) {
    return CompletableFuture.supplyAsync(() -> run(order), jobs)
        .handle(
            (warnings, failure) -> {
              PrimaryOrderReply.Builder reply =
                  PrimaryOrderReply.newBuilder()
                      .setTerm(voter.known().term())
                      .setPosition(replica.newestPosition());
              if (failure != null) {
                ControlException fault = Faults.of(failure);
                reply.setError(String.valueOf(fault.getMessage())).setKind(fault.kind().name());
              } else {
                reply.addAllWarnings(warnings);
              }
              return reply.build();
            });
  }

  private List<String> run(PrimaryOrder order) {
    return switch (order.getKindCase()) {
      case MOVE_TO ->
          order.getMoveTo() == 0 ? handover.moveAway() : handover.moveTo(order.getMoveTo());
      case CHOICE -> writers.to(order.getChoice());
      case STOP_WRITES -> {
        Handover.await(
            () -> replica.hasCaughtUp() && role.term().number() >= order.getStopWrites(),
            "node %d has not caught up".formatted(role.self));
        yield role.term().number() == order.getStopWrites() ? handover.stopWrites() : List.of();
      }
      case RESUME_WRITES -> {
        role.resume();
        yield List.of();
      }
      case KIND_NOT_SET ->
          throw Handover.unavailable("node %d does not know this step".formatted(role.self));
    };
  }

  /** Has the primary hand over to a node. Like the next three, it completes with warnings. */
  public CompletionStage<List<String>> move(int to) {
    int primary = voter.known().primary();
    if (primary == 0) {
      throw new ControlException(
          Kind.INVALID,
          "cannot move the primary: there is none; choose one with `marmot writers primary`");
    }
    return writers
        .order(primary, PrimaryOrder.newBuilder().setMoveTo(to).build(), Handover.LONGEST)
        .thenCompose(this::settled);
  }

  /** Has a node hand over before it is removed, if it is the primary and another can take over. */
  public CompletionStage<List<String>> vacate(int node) {
    return node == role.self ? CompletableFuture.completedFuture(List.of()) : moveAway(node);
  }

  /**
   * Has another node stop its application, refuse writes and send its last commits, and then runs
   * its removal. The node accepts writes again if that fails, or if this node stops meanwhile.
   *
   * @param removal is given the outcome of the stop, which fails if a commit cannot be sent
   */
  public <T> CompletionStage<T> withoutWrites(
      int node, Duration limit, Function<CompletionStage<?>, CompletionStage<T>> removal) {
    LeaseVoter.Known known = voter.known();
    if (known.primary() != 0 && known.primary() != node && !role.term().standbyWrites()) {
      return removal.apply(CompletableFuture.allOf());
    }
    removals.incrementAndGet();
    PrimaryOrder resume = PrimaryOrder.newBuilder().setResumeWrites(true).build();
    return CompletableFuture.allOf()
        .thenCompose(begun -> removal.apply(stopWrites(node, known.term(), limit)))
        .whenComplete(
            (done, failure) -> {
              removals.decrementAndGet();
              if (failure != null) {
                var unused = writers.order(node, resume, limit);
              }
            });
  }

  /** A node ignores the order for a term that has ended. */
  private CompletionStage<Void> stopWrites(int node, long term, Duration limit) {
    PrimaryOrder stop = PrimaryOrder.newBuilder().setStopWrites(term).build();
    return LeaseCalls.ORDER
        .call(raft.to(new NodeId(node)), stop, limit)
        .thenCompose(
            reply -> {
              if (!reply.getError().isEmpty()) {
                // The same step serves a change of the primary, in whose terms it reports.
                throw new IllegalStateException(
                    reply
                        .getError()
                        .replaceAll("^cannot .*? the primary: |; see `marmot primary`$", ""));
              }
              return reply.getTerm() > term
                  ? stopWrites(node, reply.getTerm(), limit)
                  : CompletableFuture.allOf();
            });
  }

  /** Has a node hand over, if it is the primary and another can take over. */
  public CompletionStage<List<String>> moveAway(int node) {
    if (node != voter.known().primary()) {
      return CompletableFuture.completedFuture(List.of());
    }
    return handover
        .survey()
        .thenCompose(
            all ->
                all.getOrDefault(node, Candidate.getDefaultInstance()).getServing()
                    ? writers
                        .order(
                            node, PrimaryOrder.newBuilder().setMoveTo(0).build(), Handover.LONGEST)
                        .<List<String>>thenApply(PrimaryOrderReply::getWarningsList)
                    : CompletableFuture.completedFuture(List.of()));
  }

  /** Changes which nodes may write. The first primary is this node, unless another is preferred. */
  public CompletionStage<List<String>> choose(WriterChoice choice) {
    return handover
        .survey()
        .thenCompose(
            all ->
                writers.order(
                    coordinator(all),
                    PrimaryOrder.newBuilder().setChoice(choice).build(),
                    Handover.LONGEST))
        .thenCompose(this::settled);
  }

  private int coordinator(SortedMap<Integer, Candidate> all) {
    int primary = voter.known().primary();
    return primary != 0
        ? primary
        : all.entrySet().stream()
            .filter(one -> one.getValue().getObstacle().isEmpty())
            .min(
                Comparator.comparing(
                        (Map.Entry<Integer, Candidate> one) -> !one.getValue().getPreferred())
                    .thenComparing(one -> one.getKey() != role.self)
                    .thenComparing(Election.BEST_FIRST))
            .orElseThrow(() -> Handover.unavailable("no node can be the primary"))
            .getKey();
  }

  /** Completes when the nodes that answer show the reply's term or a later one in their files. */
  private CompletableFuture<List<String>> settled(PrimaryOrderReply reply) {
    long term = reply.getTerm();
    return CompletableFuture.runAsync(
            () ->
                Handover.await(
                    () ->
                        view().term() >= term
                            && handover.survey().join().values().stream()
                                .allMatch(
                                    one ->
                                        !one.getObstacle().isEmpty()
                                            || one.getLagging()
                                            || one.getTerm() >= term),
                    "a node has not applied the new term"),
            jobs)
        .thenApply(done -> reply.getWarningsList());
  }

  /** This node does not take over while its application has an obstacle. That must not block. */
  public void standsUnless(Supplier<Optional<String>> obstacle) {
    role.standsUnless(obstacle);
  }

  /** Whether this node's options and its vote let it be the primary. */
  public boolean isEligible() {
    return role.fitness.ineligibility(role.fitness.voters()).isEmpty();
  }

  /** What each member says about becoming the primary. */
  public CompletionStage<SortedMap<Integer, Candidate>> candidates() {
    return handover.survey();
  }

  /** Why the first primary is not elected yet; empty otherwise. */
  public Optional<String> awaitsFirst() {
    return config.onePrimary() && voter.known().term() == 0
        ? Optional.of(
            "waiting for the election of the first primary"
                + (problem.isEmpty() ? "" : ": " + problem))
        : Optional.empty();
  }

  @Override
  public View view() {
    return role.view();
  }

  @Override
  public void watch(Runnable changed) {
    role.watch(changed);
  }

  @Override
  public Optional<Duration> leaseLeft() {
    return view().role() == WriterRole.WRITER
        ? Optional.empty()
        : Optional.of(Duration.ofMillis(role.lease.left()));
  }

  @Override
  public void beforeRelease(Supplier<? extends CompletionStage<?>> step) {
    role.gate.beforeRelease(step);
  }

  @Override
  public long progress() {
    return replica.progress();
  }

  @Override
  public boolean reachesMajority() {
    return role.fitness.reachesMajority();
  }

  @Override
  public Receipt begin() {
    return replica.beginWhole()::get;
  }

  /** The same for Marmot's own writes, which rows that stay behind do not fail. */
  public Receipt beginOwn() {
    return replica.begin()::get;
  }

  @Override
  public CompletableFuture<Long> newestPosition() {
    return newest.ask();
  }

  @Override
  public CompletableFuture<Long> reached(long position) {
    return replica.reached(position);
  }

  @Override
  public CompletionStage<Void> stepDown(String why, Duration pause) {
    return CompletableFuture.runAsync(
        () -> {
          int to =
              handover
                  .successor()
                  .orElseThrow(() -> Handover.unavailable("no other node can take over"));
          log.atWarn().addKeyValue("reason", why).log("stepping down");
          role.fitness.pause(pause);
          handover.moveTo(to);
        },
        jobs);
  }

  /** Ends the application's writes, sends the last commits and hands over. Blocks. */
  public void leave() {
    try {
      CompletableFuture.runAsync(handover::leave, jobs).join();
    } catch (CompletionException | RejectedExecutionException e) {
      log.atWarn().addKeyValue("reason", Failures.reason(e)).log("stopping without a handover");
    }
  }

  @Override
  public void close() {
    role.close();
    jobs.shutdownNow();
  }
}
