package dev.marmot.node.control.handler;

import dev.marmot.node.cluster.peer.PeerCalls;
import dev.marmot.node.replication.retention.Removal;
import dev.marmot.proto.v1.RemoveReply;
import dev.marmot.proto.v1.RemoveRequest;
import dev.marmot.raft.ChangeException;
import dev.marmot.raft.Failures;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Takes a node out of the cluster for ever. Thread-safe. */
final class RemoveHandler {
  private static final Logger log = LoggerFactory.getLogger(RemoveHandler.class);
  private static final Duration FLUSH = Duration.ofSeconds(10);
  private static final Duration BACKLOG = Duration.ofMinutes(1);
  private static final Duration STOP = Duration.ofMinutes(3);
  private static final Duration CATCH_UP = Duration.ofSeconds(10);

  private final NodeId self;
  private final RaftNode raft;
  private final ClusterMembers members;
  private final IntPredicate halfRemoved;
  private final LongFunction<CompletionStage<Long>> reached;
  private final Supplier<Optional<String>> obstacle;

  /** See {@link dev.marmot.node.failover.primary.Primaries#withoutWrites}. */
  @FunctionalInterface
  interface WriteStop {
    CompletionStage<RemoveReply> around(
        int node,
        Duration limit,
        Function<CompletionStage<?>, CompletionStage<RemoveReply>> removal);
  }

  /**
   * Puts it together.
   *
   * @param halfRemoved whether a node that is out of the Raft logs has yet to be barred
   * @param reached completes when this node's file stands at a position or later
   * @param obstacle why this node does not replicate; empty when it does. Before, it may not have
   *     heard yet what the raft logs do not have any more
   */
  RemoveHandler(
      NodeId self,
      RaftNode raft,
      IntPredicate halfRemoved,
      LongFunction<CompletionStage<Long>> reached,
      Supplier<Optional<String>> obstacle) {
    this.self = self;
    this.raft = raft;
    this.members = new ClusterMembers(raft);
    this.halfRemoved = halfRemoved;
    this.reached = reached;
    this.obstacle = obstacle;
  }

  /**
   * The raft logs first: when they refuse, nothing has changed. What broke off in between is
   * finished by asking again.
   */
  CompletionStage<RemoveReply> remove(RemoveRequest request, WriteStop writes) {
    int node = request.getNode();
    boolean force = request.getForce();
    String what = "cannot remove node %s: ".formatted(Integer.toUnsignedString(node));
    if (node == self.value()) {
      throw ClusterFaults.invalid(
          what + "a node cannot remove itself; ask another member with --pane");
    }
    boolean isMember = members.isMember(node);
    if (!isMember && !halfRemoved.test(node)) {
      throw members.none(what);
    }
    log.atWarn().addKeyValue("node", node).addKeyValue("force", force).log("removing a node");
    return ClusterFaults.told(
        isMember
            ? raft.checkRemoval(new NodeId(node), force)
                .thenCompose(possible -> removeMember(new NodeId(node), request, writes))
            : end(node, false));
  }

  /** The node sends its backlog before its writes stop, so that a refusal disturbs nothing. */
  private CompletionStage<RemoveReply> removeMember(
      NodeId node, RemoveRequest request, WriteStop writes) {
    return hasSent(node, request, flush(node, request.getForce()))
        .thenCompose(
            flushed -> {
              if (!flushed || raft.witnesses().contains(node)) {
                return takeOut(node, request.getForce(), flushed);
              }
              Duration limit = request.getForce() ? FLUSH : STOP;
              return writes.around(
                  node.value(),
                  limit,
                  stopped ->
                      hasSent(node, request, stopped.thenCompose(done -> flush(node, limit)))
                          .thenCompose(all -> takeOut(node, request.getForce(), all)));
            });
  }

  private CompletionStage<RemoveReply> takeOut(NodeId node, boolean force, boolean flushed) {
    return (force ? CompletableFuture.completedFuture(-1L) : caughtUp(node))
        .thenCompose(unused -> raft.remove(node, force))
        .thenCompose(done -> end(node.value(), flushed));
  }

  private CompletionStage<RemoveReply> end(int node, boolean flushed) {
    return new Removal(raft)
        .end(node)
        .exceptionallyCompose(failure -> halfDone(node, failure))
        .thenCompose(reached::apply)
        .thenApply(ended -> RemoveReply.newBuilder().setNode(node).setFlushed(flushed).build());
  }

  private static CompletionStage<Long> halfDone(int node, Throwable failure) {
    Throwable cause = Failures.root(failure);
    return CompletableFuture.failedFuture(
        new ChangeException(
            ChangeException.Outcome.UNKNOWN,
            "cannot confirm that node %d is removed: it is out of the raft logs, but: %s; repeat"
                    .formatted(node, cause.getMessage())
                + " the command when there is a quorum",
            cause));
  }

  /** Completes when the node has sent everything. One that runs gets time for its backlog. */
  private CompletionStage<Long> flush(NodeId node, boolean force) {
    CompletableFuture<Long> first = flush(node, FLUSH);
    return force
        ? first
        : first.exceptionallyCompose(
            failure ->
                members.isRunning(node).thenCompose(runs -> runs ? flush(node, BACKLOG) : first));
  }

  private CompletableFuture<Long> flush(NodeId node, Duration limit) {
    return PeerCalls.flush(raft, node, List.of(self), limit);
  }

  /** Fails if the sending has failed and the request does not accept that. */
  private CompletionStage<Boolean> hasSent(
      NodeId node, RemoveRequest request, CompletionStage<?> sending) {
    return sending
        .thenApply(sent -> true)
        .exceptionallyCompose(
            failure ->
                members.isRunning(node).thenApply(runs -> giveUp(node, request, runs, failure)));
  }

  private static boolean giveUp(
      NodeId node, RemoveRequest request, boolean runs, Throwable failure) {
    String reason = Failures.reason(failure);
    if (runs && !request.getForce()) {
      throw new ChangeException(
          ChangeException.Outcome.NOT_NOW,
          "cannot remove %s: it is running, and may have commits or conflicts that no other node has (%s); fix that and try again, or add --force and keep its data"
              .formatted(node, reason),
          failure);
    } else if (request.getRequireFlush()) {
      throw new ChangeException(
          ChangeException.Outcome.NOT_NOW,
          "cannot remove %s: it has not sent all its commits and conflicts (%s); see `marmot status` and try again, or leave out --require-flush and keep its file"
              .formatted(node, reason),
          failure);
    }
    log.atWarn()
        .addKeyValue("node", node)
        .addKeyValue("reason", reason)
        .log("what it had not sent is only in its file");
    return false;
  }

  /** The rows that this node's file lacks may be nowhere else than on the node that goes. */
  private CompletionStage<Long> caughtUp(NodeId node) {
    Optional<String> why = obstacle.get();
    if (why.isPresent()) {
      return CompletableFuture.failedFuture(
          notWhole(node, "does not replicate: " + why.get(), null));
    }
    return new Removal(raft)
        .mark()
        .exceptionallyCompose(
            failure ->
                CompletableFuture.failedFuture(
                    notWhole(
                        node,
                        "cannot check whether it is up to date: "
                            + Failures.root(failure).getMessage(),
                        failure)))
        .thenCompose(mark -> reachedSoon(node, mark));
  }

  private CompletionStage<Long> reachedSoon(NodeId node, long mark) {
    return reached
        .apply(mark)
        .toCompletableFuture()
        .orTimeout(CATCH_UP.toMillis(), TimeUnit.MILLISECONDS)
        .exceptionallyCompose(
            failure ->
                CompletableFuture.failedFuture(notWhole(node, "has not caught up yet", failure)));
  }

  private ChangeException notWhole(NodeId node, String how, @Nullable Throwable failure) {
    return new ChangeException(
        ChangeException.Outcome.NOT_NOW,
        "cannot remove %s: %s, which was asked, %s; perhaps only %s can give it"
                .formatted(node, self, how, node)
            + " what it lacks; ask again when `marmot status` says REPLICATING, ask another member,"
            + " or accept the loss with --force",
        failure);
  }
}
