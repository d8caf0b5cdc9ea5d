package dev.marmot.raft.ratis;

import dev.marmot.raft.JobThread;
import dev.marmot.raft.LogId;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.ratis.disk.RaftNames;
import dev.marmot.shaded.ratis.protocol.ClientId;
import dev.marmot.shaded.ratis.protocol.LeaderElectionManagementRequest;
import dev.marmot.shaded.ratis.protocol.RaftGroupId;
import dev.marmot.shaded.ratis.server.RaftServer;
import dev.marmot.shaded.ratis.util.LifeCycle;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this node from leading the logs that it must not. Confined to the timer thread.
 *
 * <p>Elections are paused first, then leaders are handed over: a node that only steps down is often
 * elected again. Ratis forgets a pause when it opens a log anew.
 */
final class LeadershipGate {
  private static final Logger logger = LoggerFactory.getLogger(LeadershipGate.class);
  private static final Duration EVERY = Duration.ofMillis(200);

  /** While it may lead everything: it is told when that ends. */
  private static final Duration CALM = Duration.ofSeconds(1);

  private final Supplier<Set<LogId>> forbidden;
  private volatile boolean drained;
  private volatile Set<NodeId> drainedOthers = Set.of();
  private final RaftServer server;
  private final RaftNames groups;
  private final LocalLogs logs;
  private final LogCopies copies;
  private final ScheduledExecutorService timer;
  private final ClientId clientId = ClientId.randomId();
  private long callIds;

  /** The state machines whose elections are paused, by log. */
  private final Map<LogId, LogStateMachine> paused = new HashMap<>();

  private final Set<LogId> leaving = new TreeSet<>();
  private int turn;

  LeadershipGate(
      Supplier<Set<LogId>> forbidden,
      RaftServer server,
      RaftNames groups,
      LocalLogs logs,
      LogCopies copies,
      ScheduledExecutorService timer) {
    this.forbidden = forbidden;
    this.server = server;
    this.groups = groups;
    this.logs = logs;
    this.copies = copies;
    this.timer = timer;
  }

  void start() {
    JobThread.repeat(
        timer,
        "keeping from leading",
        Duration.ZERO,
        () -> open() && paused.isEmpty() ? CALM : EVERY,
        this::tick);
  }

  /** Whether this node may lead every log. Thread-safe. */
  boolean open() {
    return forbidden.get().isEmpty() && !drained;
  }

  /** Thread-safe. */
  boolean isDrained() {
    return drained;
  }

  /**
   * Gives everything up, until it is told otherwise or starts again. Thread-safe.
   *
   * @param others that are drained, and would not take over
   */
  void drain(Set<NodeId> others) {
    drainedOthers = Set.copyOf(others);
    drained = true;
    hurry();
  }

  /** Thread-safe. */
  void endDrain() {
    drainedOthers = Set.of();
    drained = false;
    hurry();
  }

  /** The permission has changed. Thread-safe. */
  void hurry() {
    try {
      timer.execute(this::tick);
    } catch (RejectedExecutionException e) {
      logger.atDebug().log("permission to lead changed while closing");
    }
  }

  private void tick() {
    try {
      for (LogId log : copies.logs()) {
        // Ratis closes the log of a member that stands for election without being a voter.
        boolean pause = drained || forbidden.get().contains(log) || logs.onlyListens(log);
        LogStateMachine machine = copies.copy(log).machine();
        if (machine != null && pause != (paused.get(log) == machine)) {
          tell(log, machine, pause);
        }
        if (pause && logs.leads(log) && leaving.add(log)) {
          leave(log);
        }
      }
    } catch (RuntimeException e) {
      // Nobody would hear of it where it was hurried; the next round tries again.
      logger.atWarn().setCause(e).log("changing the permission to lead failed");
    }
  }

  private void tell(LogId log, LogStateMachine machine, boolean pause) {
    RaftGroupId group = groups.groupId(log);
    callIds++;
    LeaderElectionManagementRequest request =
        pause
            ? LeaderElectionManagementRequest.newPause(clientId, server.getId(), group, callIds)
            : LeaderElectionManagementRequest.newResume(clientId, server.getId(), group, callIds);
    var unused =
        server
            .leaderElectionManagementAsync(request)
            .whenCompleteAsync(
                (reply, failure) -> {
                  // Not possible before this node is a member: the next round tries again.
                  if (failure == null && reply.isSuccess()) {
                    if (pause) {
                      paused.put(log, machine);
                    } else {
                      paused.remove(log);
                    }
                  }
                },
                timer);
  }

  /** To one of the others that are up; with nobody there the log has no leader, as it must be. */
  private void leave(LogId log) {
    List<NodeId> live = logs.successors(log);
    List<NodeId> willing = live.stream().filter(node -> !drainedOthers.contains(node)).toList();
    List<NodeId> others = willing.isEmpty() ? live : willing;
    NodeId to = others.isEmpty() ? null : others.get(turn++ % others.size());
    CompletableFuture<@Nullable String> left = logs.transfer(log, to);
    var unused =
        left.whenCompleteAsync(
            (error, failure) -> {
              leaving.remove(log);
              // A node that closes gives everything up anyway.
              if (error != null && server.getLifeCycleState() == LifeCycle.State.RUNNING) {
                // A drain that fails says so itself. When all nodes are stopped, the last one tries
                // one that has just gone, and nothing is wrong.
                (drained ? logger.atInfo() : logger.atWarn())
                    .addKeyValue("log", log)
                    .addKeyValue("to", to)
                    .addKeyValue("reason", error)
                    .log("leadership not transferred yet");
              }
            },
            timer);
  }
}
