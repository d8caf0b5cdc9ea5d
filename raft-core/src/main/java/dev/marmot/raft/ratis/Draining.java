package dev.marmot.raft.ratis;

import dev.marmot.proto.v1.AliveRequest;
import dev.marmot.raft.ChangeException;
import dev.marmot.raft.ChangeException.Outcome;
import dev.marmot.raft.LogId;
import dev.marmot.raft.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Moves all leaders off this node. Thread-safe. */
record Draining(
    Members members,
    LogCopies copies,
    LocalLogs logs,
    LeadershipGate gate,
    ScheduledExecutorService timer) {
  static final Duration LIMIT = Duration.ofSeconds(20);

  /** Short, because a node that stops drains itself first. */
  private static final Duration SURVEY = Duration.ofMillis(500);

  /** Completes when this node leads nothing. */
  CompletableFuture<Void> run() {
    Map<NodeId, Boolean> drained = new ConcurrentHashMap<>();
    return CompletableFuture.allOf(
            members.votingServers(LogId.ORDER).stream()
                .filter(node -> !node.equals(logs.self()))
                .map(
                    node ->
                        MemberCalls.ALIVE
                            .call(
                                copies.peers().to(node), AliveRequest.getDefaultInstance(), SURVEY)
                            .handle(
                                (reply, silent) ->
                                    reply == null ? null : drained.put(node, reply.getDrained())))
                .toArray(CompletableFuture<?>[]::new))
        .thenCompose(all -> leave(drained));
  }

  /**
   * @param drained what the other voting servers have answered
   */
  private CompletableFuture<Void> leave(Map<NodeId, Boolean> drained) {
    List<LogId> alone = led().stream().filter(id -> isAlone(id, drained.keySet())).toList();
    if (!alone.isEmpty()) {
      throw refusal("no other voting member of %s is up; start one first".formatted(alone));
    }
    Set<NodeId> others = new TreeSet<>(drained.keySet());
    others.removeIf(node -> !drained.getOrDefault(node, false));
    if (!others.isEmpty() && !drained.containsValue(false)) {
      throw refusal(
          "all other voting members with a database are drained %s or down, so replication would stop; run `marmot rebalance` first"
              .formatted(others));
    }
    gate.drain(others);
    CompletableFuture<Void> done = new CompletableFuture<>();
    long deadline = System.nanoTime() + LIMIT.toNanos();
    var check =
        timer.scheduleWithFixedDelay(() -> check(done, deadline), 50, 50, TimeUnit.MILLISECONDS);
    return done.whenComplete((reply, failure) -> check.cancel(false));
  }

  /** Ratis reports all followers of a new leader as silent until their first reply. */
  private boolean isAlone(LogId log, Set<NodeId> answered) {
    return logs.successors(log).isEmpty()
        && members.voters(log).stream().noneMatch(answered::contains);
  }

  private void check(CompletableFuture<Void> done, long deadline) {
    List<LogId> left = led();
    if (left.isEmpty()) {
      done.complete(null);
    } else if (System.nanoTime() > deadline) {
      gate.endDrain();
      done.completeExceptionally(
          refusal(
              "after %d s it still leads %s; check that others are up"
                  .formatted(LIMIT.toSeconds(), left)));
    }
  }

  private List<LogId> led() {
    return copies.logs().stream().filter(logs::leads).toList();
  }

  private ChangeException refusal(String why) {
    return new ChangeException(Outcome.NOT_NOW, "cannot drain %s: %s".formatted(logs.self(), why));
  }
}
