package dev.marmot.raft.ratis;

import dev.marmot.proto.v1.AliveRequest;
import dev.marmot.raft.Failures;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.LogId;
import dev.marmot.raft.NodeId;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands each log that this witness leads to a server. Confined to the timer thread.
 *
 * <p>A witness must stand for election, because it may be the only live member with the newest
 * entries. A transfer stops proposals until its target has all of them, so it begins only when a
 * server has almost caught up and says that it may lead.
 */
final class WitnessHandover {
  private static final Logger logger = LoggerFactory.getLogger(WitnessHandover.class);
  private static final Duration EVERY = Duration.ofMillis(200);
  private static final Duration CALL = Duration.ofSeconds(1);

  /** A server that lacks at most so many committed entries has caught up. */
  private static final long NEAR = 32;

  private final Members members;
  private final LogCopies copies;
  private final LocalLogs logs;
  private final ScheduledExecutorService timer;
  private final Set<LogId> leaving = new HashSet<>();
  private int turn;

  WitnessHandover(
      Members members, LogCopies copies, LocalLogs logs, ScheduledExecutorService timer) {
    this.members = members;
    this.copies = copies;
    this.logs = logs;
    this.timer = timer;
  }

  void start() {
    JobThread.repeat(timer, "handing logs to a server", EVERY, EVERY, this::round);
  }

  private void round() {
    turn++;
    for (LogId log : copies.logs()) {
      if (!logs.leads(log) || leaving.contains(log)) {
        continue;
      }
      Set<NodeId> live = logs.live(log);
      List<NodeId> near =
          members.votingServers(log).stream()
              .filter(
                  node ->
                      live.contains(node)
                          && logs.committedAt(log, node) >= logs.committed(log) - NEAR)
              .toList();
      if (!near.isEmpty()) {
        offer(log, near.get(Math.floorMod(turn + log.number(), near.size())));
      }
    }
  }

  private void offer(LogId log, NodeId to) {
    leaving.add(log);
    var unused =
        MemberCalls.ALIVE
            .call(copies.peers().to(to), AliveRequest.getDefaultInstance(), CALL)
            .thenCompose(
                reply ->
                    reply.getMayLead()
                        ? logs.transfer(log, to)
                        : CompletableFuture.completedFuture("it may not lead now"))
            .whenCompleteAsync(
                (error, failure) -> {
                  leaving.remove(log);
                  if (error != null || failure != null) {
                    logger
                        .atDebug()
                        .addKeyValue("log", log)
                        .addKeyValue("to", to)
                        .addKeyValue("reason", failure == null ? error : Failures.reason(failure))
                        .log("leadership not transferred yet");
                  }
                },
                timer);
  }
}
