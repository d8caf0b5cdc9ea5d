package dev.marmot.node.control.handler;

import dev.marmot.node.cluster.peer.PeerWatch;
import dev.marmot.node.common.runtime.ReplacedJava;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.node.replication.Replicator;
import dev.marmot.node.replication.origin.Origin.Progress;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogStatus;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.FileInDoubtException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether this node replicates, and why not. Logs each change of that: the operator's first look is
 * the log. Thread-safe.
 */
public final class NodeHealth implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(NodeHealth.class);
  private static final int MOST_WARNINGS = 20;
  private static final Duration WATCH = Duration.ofMillis(100);

  /** While it replicates; a look costs a millisecond. */
  private static final Duration CALM = Duration.ofSeconds(1);

  private static final Duration MOVING = Duration.ofSeconds(1);

  private final NodeParts node;
  private final RaftNode raft;
  private final Replicator replicator;
  private final List<Supplier<Optional<String>>> obstacles;
  private final Supplier<List<String>> standing;
  private final ScheduledExecutorService timer;
  private final Map<LogId, Long> leaderlessSince = new ConcurrentHashMap<>();
  private final Map<LogId, NodeId> leaders = new ConcurrentHashMap<>();
  private final long startedNanos = System.nanoTime();
  private final ConcurrentLinkedDeque<String> warnings = new ConcurrentLinkedDeque<>();
  private volatile CatchUp catchUp;
  private final FirstWrites firstWrites;
  private volatile boolean everReady;
  private volatile State announced = State.STARTING;

  /**
   * Puts it together.
   *
   * @param obstacles what else may keep this node from being ready; each says why while it does
   * @param standing what else even a ready node tells
   */
  public NodeHealth(
      NodeParts node, List<Supplier<Optional<String>>> obstacles, Supplier<List<String>> standing) {
    this.node = node;
    this.firstWrites = new FirstWrites(node);
    this.raft = node.raft();
    this.replicator = node.replicator();
    this.obstacles = List.copyOf(obstacles);
    this.standing = standing;
    this.timer = JobThread.open(node.config().self() + "-state");
    this.catchUp = CatchUp.from(place());
  }

  /** Begins to log. */
  public void start() {
    JobThread.repeat(
        timer,
        "checking node health",
        Duration.ZERO,
        () -> announced == State.REPLICATING ? CALM : WATCH,
        this::look);
  }

  private void look() {
    tellLeaders();
    catchUp = catchUp.next(place());
    State now = state();
    everReady |= now == State.REPLICATING;
    if (now == announced) {
      return;
    }
    announced = now;
    switch (now) {
      case REPLICATING -> log.atInfo().log("replicating");
      case WAITING_FOR_QUORUM ->
          log.atInfo().addKeyValue("reasons", reasons()).log("waiting for a quorum" + writes());
      case WAITING ->
          log.atInfo().addKeyValue("reasons", reasons()).log("not replicating now" + writes());
      case FILE_IN_DOUBT ->
          log.atError()
              .addKeyValue("reasons", reasons())
              .log("not replicating: the database file was replaced, truncated or restored");
      case STOPPED ->
          log.atError().addKeyValue("reason", replicator.error().orElse("")).log("stopped");
      case STARTING -> log.atInfo().log("starting");
    }
  }

  private String writes() {
    return node.primaries().view().role() == WriterRole.WRITER
            && !node.store().merging().refusesWrites()
        ? "; the application can write"
        : "";
  }

  private CatchUp.Look place() {
    return new CatchUp.Look(
        Duration.ofNanos(uptimeNanos()),
        replicator.state().position(),
        replicator.newestPosition(),
        replicator.appliedRows());
  }

  /** How far this node is with a backlog; empty when it has none. */
  String catchingUp() {
    return catchUp.words();
  }

  /** That a leader changes is worth a line, not who is the first. */
  private void tellLeaders() {
    for (LogStatus status : raft.status()) {
      status
          .leader()
          .ifPresent(
              leader -> {
                NodeId before = leaders.put(status.log(), leader);
                if (before != null && !before.equals(leader)) {
                  log.atInfo()
                      .addKeyValue("log", status.log())
                      .addKeyValue("leader", leader)
                      .addKeyValue("before", before)
                      .addKeyValue("term", status.term())
                      .log("leader changed");
                }
              });
    }
  }

  /** Refuses at once what only a majority can decide, and no option can force. */
  <Q, R> Function<Q, R> withQuorum(String what, Function<Q, R> handler) {
    return request -> {
      if (state() == State.WAITING_FOR_QUORUM) {
        throw new ControlException(
            ControlException.Kind.UNAVAILABLE,
            "cannot %s: %s"
                .formatted(what, reasons().stream().findFirst().orElse("no quorum; try again")));
      }
      return handler.apply(request);
    };
  }

  /** Whether this node has replicated since it was started. */
  public boolean everReady() {
    return everReady;
  }

  /** Shows a warning in the status, once. */
  public void warn(String warning) {
    if (!warnings.contains(warning)) {
      warnings.addLast(warning);
      if (warnings.size() > MOST_WARNINGS) {
        warnings.pollFirst();
      }
      log.atWarn().log(warning);
    }
  }

  enum State {
    STARTING,
    WAITING_FOR_QUORUM,
    WAITING,
    REPLICATING,
    FILE_IN_DOUBT,
    STOPPED
  }

  State state() {
    if (replicator.failed()) {
      return State.STOPPED;
    } else if (node.store().doubt().isPresent()) {
      return State.FILE_IN_DOUBT;
    }
    List<String> leaderless = leaderless();
    if (leaderless.isEmpty() && captures() && obstacles().isEmpty()) {
      return State.REPLICATING;
    }
    if (System.nanoTime() - startedNanos < Duration.ofSeconds(5).toNanos() && !everReady) {
      return State.STARTING;
    }
    return Leaderless.isQuorumLost(leaderless.size(), raft.status().size())
        ? State.WAITING_FOR_QUORUM
        : State.WAITING;
  }

  private boolean captures() {
    return replicator.progress().map(Progress::ready).orElse(false);
  }

  /**
   * Logs without a leader. Once ready, a log counts only after a while: leadership may be moving.
   */
  private List<String> leaderless() {
    long now = System.nanoTime();
    List<String> names = new ArrayList<>();
    for (LogStatus status : raft.status()) {
      if (status.leader().isPresent()) {
        leaderlessSince.remove(status.log());
      } else {
        long since = leaderlessSince.computeIfAbsent(status.log(), unused -> now);
        if (!everReady || now - since >= MOVING.toNanos()) {
          names.add(status.log().toString());
        }
      }
    }
    return names;
  }

  /** The members that do not answer, with the reason. */
  private List<String> unreachable() {
    return unreachable(raft, node.peers());
  }

  static List<String> unreachable(RaftNode raft, PeerWatch peers) {
    List<String> names = new ArrayList<>();
    for (Member member : raft.members()) {
      peers
          .peer(member.id())
          .filter(peer -> !peer.reachable() && !peer.reason().isEmpty())
          .ifPresent(
              peer -> names.add(member.id() + " at " + member.address() + ": " + peer.reason()));
    }
    return names;
  }

  /** What any kind of node says about its disk and its Java. */
  public static List<String> machineWarnings(RaftNode raft) {
    return Stream.concat(raft.diskWarning().stream(), ReplacedJava.warning().stream()).toList();
  }

  /** Why this node does not replicate; empty when it does. */
  List<String> reasons() {
    Optional<FileInDoubtException> doubt = node.store().doubt();
    if (doubt.isPresent()) {
      return List.of(State.FILE_IN_DOUBT + ": " + doubt.get().getMessage());
    }
    if (raft.divergence().isPresent()) {
      return List.of(raft.divergence().get()); // the cause of all else
    }
    List<String> reasons = new ArrayList<>();
    if (raft.status().isEmpty()) {
      // The first comparison is the cause of all else.
      obstacles.forEach(obstacle -> obstacle.get().ifPresent(reasons::add));
    }
    List<String> leaderless = leaderless();
    if (!leaderless.isEmpty()) {
      reasons.add(Leaderless.reason(leaderless, raft.status().size(), unreachable()));
    }
    if (raft.status().isEmpty() && !unreachable().isEmpty()) {
      reasons.add(
          "its raft logs are not open yet (unreachable: " + String.join(", ", unreachable()) + ")");
    }
    raft.status().forEach(log -> log.trouble().ifPresent(reasons::add));
    if (!captures() && (reasons.isEmpty() || !raft.status().isEmpty())) {
      reasons.add("this node is still registering its start in the order log");
    }
    replicator.error().ifPresent(reasons::add);
    reasons.addAll(obstacles());
    if (!leaderless.isEmpty() && raft.isDrained()) {
      reasons.add("this node is drained and stands for no election; `marmot rebalance` ends that");
    }
    if (!everReady && reasons.isEmpty() && firstWrites.arePending()) {
      reasons.add("this node is still sending the commits from before its start");
    }
    return reasons.stream().distinct().toList();
  }

  private List<String> obstacles() {
    List<String> found = new ArrayList<>();
    PrimaryHandler.obstacle(node).ifPresent(found::add);
    obstacles.forEach(obstacle -> obstacle.get().ifPresent(found::add));
    if (!everReady) {
      node.peers().differing().ifPresent(found::add);
    }
    return found;
  }

  /** What lasts, and is no reason not to be ready. */
  List<String> standing() {
    return fromFile(
            () ->
                Stream.concat(standing.get().stream(), PrimaryHandler.warnings(node).stream())
                    .toList())
        .orElse(List.of());
  }

  /** Empty if the file is in doubt, which this very query may be the first to notice. */
  <T> Optional<T> fromFile(Supplier<T> query) {
    try {
      return node.store().doubt().isPresent() ? Optional.empty() : Optional.of(query.get());
    } catch (FileInDoubtException e) {
      return Optional.empty(); // readiness and the status report it
    }
  }

  /** Warnings of single events. */
  List<String> noted() {
    List<String> all = new ArrayList<>(warnings);
    replicator.unreadable().ifPresent(all::add);
    replicator
        .mismatch()
        .ifPresent(e -> all.add(e.getMessage() + "; the table is taken from that node"));
    return all;
  }

  long uptimeNanos() {
    return System.nanoTime() - startedNanos;
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
