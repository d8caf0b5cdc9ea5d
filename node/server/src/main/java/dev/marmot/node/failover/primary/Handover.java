package dev.marmot.node.failover.primary;

import com.google.protobuf.Empty;
import dev.marmot.node.common.replica.WritableReplica;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.replication.lease.Election;
import dev.marmot.node.replication.lease.Lease;
import dev.marmot.proto.v1.Candidate;
import dev.marmot.raft.Failures;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.WriterTerm;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends this node's writes and passes the primary role on. Its methods block; one runs at a time.
 */
final class Handover {
  private static final Logger log = LoggerFactory.getLogger(Handover.class);

  /** Bounds a whole operation, in which applications take their time to stop. */
  static final Duration LONGEST = Duration.ofMinutes(10);

  static final String UNREACHABLE = "it does not answer";

  private static final Duration SURVEY = Duration.ofSeconds(1);
  private static final Duration SEND = Duration.ofSeconds(30);
  private static final Duration SEND_AT_EXIT = Duration.ofSeconds(10);
  private static final Duration TAKE_OVER = Duration.ofSeconds(10);

  // How long a handover waits for the check of the files: with the application running, the same at
  // an exit, and after the application has stopped.
  private static final Duration CHECK = Duration.ofMinutes(1);
  private static final Duration CHECK_AT_EXIT = Duration.ofSeconds(3);
  private static final Duration LAST_CHECK = Duration.ofSeconds(1);

  private static final long POLL_MILLIS = 5;

  private final RoleKeeper role;
  private final RaftNode raft;
  private final WritableReplica replica;

  Handover(RoleKeeper role, RaftNode raft) {
    this.role = role;
    this.raft = raft;
    this.replica = role.replica;
  }

  /** Asks all members, this one included; one that does not answer has that as its obstacle. */
  CompletableFuture<SortedMap<Integer, Candidate>> survey() {
    SortedMap<Integer, Candidate> all = new ConcurrentSkipListMap<>();
    return CompletableFuture.allOf(
            raft.members().stream()
                .map(member -> member.id().value())
                .map(node -> candidate(node).thenAccept(reply -> all.put(node, reply)))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> all);
  }

  private CompletableFuture<Candidate> candidate(int node) {
    return LeaseCalls.CANDIDATE
        .call(raft.to(new NodeId(node)), Empty.getDefaultInstance(), SURVEY)
        .exceptionally(failure -> Candidate.newBuilder().setObstacle(UNREACHABLE).build());
  }

  /** The best other node that can take over. */
  Optional<Integer> successor() {
    return survey().join().entrySet().stream()
        .filter(one -> one.getKey() != role.self && one.getValue().getObstacle().isEmpty())
        .min(Election.BEST_FIRST)
        .map(Map.Entry::getKey);
  }

  /** Runs on the primary. Returns the warnings of its steps, as the methods below do. */
  List<String> moveTo(int node) {
    WriterTerm term = role.term();
    if (term.primary() != role.self || role.lease.usable() == 0) {
      throw unavailable("node %d is not the serving primary".formatted(role.self));
    } else if (node == role.self) {
      return new ArrayList<>();
    }
    String obstacle = candidate(node).join().getObstacle();
    if (!obstacle.isEmpty()) {
      throw unavailable("node %d cannot take over: %s".formatted(node, obstacle));
    }
    List<String> warnings = new ArrayList<>();
    check(false, CHECK).ifPresent(warnings::add);
    try {
      warnings.addAll(stopWrites());
      offer(term, node);
    } finally {
      role.resume();
    }
    await(() -> candidate(node).join().getServing(), "node %d does not serve yet".formatted(node));
    return warnings;
  }

  /** Runs on the primary, which stays if no other node can take over. */
  List<String> moveAway() {
    return successor().map(this::moveTo).orElse(List.of());
  }

  private void offer(WriterTerm term, int node) {
    log.atInfo().addKeyValue("to", new NodeId(node)).log("handing over");
    role.election.offer(node);
    // A successor that has stopped meanwhile is not waited for.
    await(
        () -> role.term().number() > term.number() || isGone(node),
        "node %d has not taken over".formatted(node));
  }

  private boolean isGone(int node) {
    return Set.of(UNREACHABLE, RoleKeeper.STOPPING).contains(candidate(node).join().getObstacle());
  }

  /** Afterwards the file refuses writes, and all its commits are on a majority. */
  List<String> stopWrites() {
    checkNothingHeldBack();
    role.release(LONGEST, false);
    List<String> warnings = runSteps();
    closeAndSend(SEND);
    return warnings;
  }

  private void closeAndSend(Duration limit) {
    role.release(LONGEST, true);
    replica.asClient(
        () ->
            get(role.gate.written(), limit, "the application has not ended its write transaction"));
    replica.prepareHandover();
    var unused = check(true, LAST_CHECK); // too short for a large database
    send(limit);
    checkNothingHeldBack();
  }

  /** Returns a warning unless the check has ended. The next primary is needed all the same. */
  private Optional<String> check(boolean stopped, Duration limit) {
    try {
      var unused = replica.checkReplication(stopped).get(limit.toMillis(), TimeUnit.MILLISECONDS);
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw unavailable("this node is stopping");
    } catch (ExecutionException | TimeoutException e) {
      log.atInfo()
          .addKeyValue("stopped", stopped)
          .addKeyValue("reason", Failures.reason(e))
          .log("handing over before all files are compared");
      return Optional.of(
          "node %d has not compared all its files within %d s; it does so as a standby, and `marmot aside` there lists any that differ"
              .formatted(role.self, limit.toSeconds()));
    }
  }

  private void checkNothingHeldBack() {
    Optional<String> obstacle = replica.handoverObstacle();
    if (obstacle.isPresent()) {
      throw new ControlException(Kind.FAILED, "cannot change the primary: " + obstacle.get());
    }
  }

  private void send(Duration limit) {
    get(
        replica.sendLastWrites(),
        limit,
        "the last commits of node %d are not on a majority".formatted(role.self));
  }

  private List<String> runSteps() {
    List<String> warnings = new ArrayList<>();
    for (Supplier<? extends CompletionStage<?>> step : role.gate.steps()) {
      CompletableFuture<?> done = step.get().toCompletableFuture();
      get(done, LONGEST, "the application has not stopped");
      if (done.join() instanceof WriteAccess.StepWarnings some) {
        warnings.addAll(some.texts());
      }
    }
    return warnings;
  }

  /** Before the node stops. A primary stays writable only if no other node could take over. */
  void leave() {
    if (role.lease.usable() > 0) {
      var unused = check(false, CHECK_AT_EXIT);
    }
    role.leave();
    runSteps();
    WriterTerm term = role.term();
    Optional<Integer> successor =
        term.primary() == role.self && role.lease.usable() > 0 ? successor() : Optional.empty();
    if (successor.isPresent()) {
      closeAndSend(SEND_AT_EXIT);
      offer(term, successor.get());
    }
    role.stop();
    if (successor.isPresent()) {
      role.resume(); // a file that was closed for a switch or a removal stays so
    }
    if (term.primary() == role.self) {
      replica.asClient(
          () -> get(role.gate.written(), SEND_AT_EXIT, "the file does not refuse writes"));
    }
    if (successor.isEmpty()
        && !role.gate.steps().isEmpty()
        && replica.hasCaughtUp()
        && hasQuorum()) {
      send(SEND_AT_EXIT);
    }
  }

  private boolean hasQuorum() {
    Set<Integer> voters = role.fitness.voters();
    return voters.size()
        < 2
            * survey().join().entrySet().stream()
                .filter(
                    one ->
                        voters.contains(one.getKey())
                            && !one.getValue().getObstacle().equals(UNREACHABLE))
                .count();
  }

  /** Resolves this node's conflicts with the writes up to a position. Its application goes on. */
  void merge(long position) {
    replica.asClient(
        () ->
            get(
                replica.merged(position),
                SEND.multipliedBy(2),
                "node %d has not applied the other nodes' last commits".formatted(role.self)));
  }

  /** For what this node has to apply; what looks like a rebuild can delay that by ten seconds. */
  void awaitApplied(BooleanSupplier done, String otherwise) {
    replica.asClient(() -> await(done, SEND, otherwise));
  }

  static void await(BooleanSupplier done, String otherwise) {
    await(done, TAKE_OVER, otherwise);
  }

  private static void await(BooleanSupplier done, Duration limit, String otherwise) {
    if (!holdsWithin(done, limit)) {
      throw new ControlException(
          Kind.UNKNOWN_OUTCOME,
          "cannot confirm the change of the primary: " + otherwise + "; see `marmot primary`");
    }
  }

  private static boolean holdsWithin(BooleanSupplier done, Duration limit) {
    long deadline = Lease.now() + limit.toMillis();
    while (!done.getAsBoolean()) {
      if (Lease.now() > deadline || Thread.currentThread().isInterrupted()) {
        return false;
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS)); // other nodes do not tell
    }
    return true;
  }

  static void get(CompletionStage<?> stage, Duration limit, String otherwise) {
    try {
      var unused = stage.toCompletableFuture().get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw unavailable("this node is stopping");
    } catch (ExecutionException e) {
      throw unavailable(otherwise + " (" + Failures.reason(e) + ")");
    } catch (TimeoutException e) {
      throw unavailable(otherwise + " after " + limit.toSeconds() + " s");
    }
  }

  static ControlException unavailable(String why) {
    return new ControlException(
        Kind.UNAVAILABLE, "cannot change the primary: " + why + "; see `marmot primary`");
  }
}
