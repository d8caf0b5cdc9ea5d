package dev.marmot.raft.ratis;

import dev.marmot.proto.v1.AliveReply;
import dev.marmot.proto.v1.AliveRequest;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.LogId;
import dev.marmot.raft.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands this node's logs to a voter that can serve more of the others, as when one link is cut or
 * this disk hangs (docs/internals/protocol.md#raft). Thread-safe; works on the timer thread.
 */
final class LinkWatch {
  private static final Logger logger = LoggerFactory.getLogger(LinkWatch.class);
  private static final Duration EVERY = Duration.ofSeconds(1);
  private static final Duration CALL = Duration.ofMillis(900);

  /** The voters notice a start or a stop up to three rounds apart. */
  private static final int ROUNDS = 4;

  private final Members members;
  private final LogCopies copies;
  private final LocalLogs logs;
  private final DiskProbe disk;
  private final ScheduledExecutorService timer;
  private volatile LinkView view;

  // Rounds in a row.
  private volatile int outdone;
  private volatile int leaderless;
  private volatile int leftOut;

  LinkWatch(
      Members members,
      LogCopies copies,
      LocalLogs logs,
      DiskProbe disk,
      ScheduledExecutorService timer) {
    this.members = members;
    this.copies = copies;
    this.logs = logs;
    this.disk = disk;
    this.timer = timer;
    this.view = new LinkView(logs.self(), Map.of(), false, 0);
  }

  void start() {
    JobThread.repeat(timer, "watching the links", EVERY, EVERY, this::ask);
  }

  Optional<String> diskFault() {
    return Optional.of("the disk of its Raft logs does not answer; check that disk")
        .filter(why -> disk.isStalled());
  }

  Optional<String> diskWarning() {
    return Optional.of(view)
        .filter(LinkView::isSlow)
        .map(
            now ->
                "the disk of its Raft logs takes %,d ms for a sync, so faster servers lead them; check that disk"
                    .formatted(now.syncMillis()));
  }

  private void ask() {
    disk.begin();
    Map<NodeId, AliveReply> replies = new ConcurrentHashMap<>();
    var unused =
        CompletableFuture.allOf(
                members.voters(LogId.ORDER).stream()
                    .filter(node -> !node.equals(logs.self()))
                    .map(
                        node ->
                            MemberCalls.ALIVE
                                .call(
                                    copies.peers().to(node),
                                    AliveRequest.getDefaultInstance(),
                                    CALL)
                                .thenAccept(reply -> replies.put(node, reply)))
                    .toArray(CompletableFuture<?>[]::new))
            .whenCompleteAsync(
                (all, silent) ->
                    judge(new LinkView(logs.self(), replies, disk.isStalled(), disk.syncMillis())),
                timer);
  }

  private void judge(LinkView now) {
    view = now;
    Optional<NodeId> better = now.better();
    outdone = better.isPresent() ? outdone + 1 : 0;
    leaderless = !knowsLeaders() && now.anotherServerWorks() ? leaderless + 1 : 0;
    leftOut = now.isLeftOut() ? leftOut + 1 : 0;
    if (isOutdone()) {
      copies.logs().stream().filter(logs::leads).forEach(log -> leave(log, better.orElseThrow()));
    }
  }

  private void leave(LogId log, NodeId to) {
    var unused =
        logs.transfer(log, to)
            .thenAccept(
                error ->
                    logger
                        .atWarn()
                        .addKeyValue("log", log)
                        .addKeyValue("to", to)
                        .addKeyValue("outcome", error == null ? "done" : error)
                        .log(
                            view.stalled() || view.isSlow()
                                ? "giving up the leadership: the disk is slow or does not answer"
                                : "giving up the leadership: a link to a member is broken"));
  }

  private boolean knowsLeaders() {
    return copies.logs().stream()
        .allMatch(log -> logs.leader(log).filter(view::canCall).isPresent());
  }

  private boolean isOutdone() {
    return outdone >= (view.stalled() ? 1 : ROUNDS);
  }

  /** Completes the reply to {@link MemberCalls#ALIVE}. */
  AliveReply describe(AliveReply.Builder reply) {
    LinkView now = view;
    now.replies().keySet().forEach(node -> reply.addReaches(node.value()));
    return reply
        .setLinks(now.links())
        .setSyncMillis(now.syncMillis())
        .setKnowsLeaders(knowsLeaders())
        .setMayLead(reply.getMayLead() && !isOutdone())
        .build();
  }

  /** Why this node cannot replicate, if another server can. */
  Optional<String> handicap() {
    if (disk.isStalled() && view.anotherServerWorks()) {
      return Optional.of("its disk does not answer");
    }
    if (leftOut >= ROUNDS) {
      return Optional.of("its links to the other voters are broken");
    }
    // A leader that it cannot reach may be about to hand over.
    return leaderless >= (outdone > 0 ? 2 * ROUNDS : ROUNDS)
        ? Optional.of("it is cut off from the leader of a raft log")
        : Optional.empty();
  }
}
