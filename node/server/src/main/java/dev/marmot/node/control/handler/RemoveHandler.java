package dev.marmot.node.control.handler;

import dev.marmot.node.peer.PeerCalls;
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
  private static final Duration PROBE = Duration.ofSeconds(2);
  private static final Duration BACKLOG = Duration.ofMinutes(1);
  private static final Duration CATCH_UP = Duration.ofSeconds(10);

  private final NodeId self;
  private final RaftNode raft;
  private final ClusterMembers members;
  private final IntPredicate halfRemoved;
  private final LongFunction<CompletionStage<Long>> reached;
  private final Supplier<Optional<String>> obstacle;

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
  CompletionStage<RemoveReply> remove(RemoveRequest request) {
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
    CompletionStage<Boolean> out =
        isMember
            ? raft.checkRemoval(new NodeId(node), force)
                .thenCompose(possible -> flushThenRemove(new NodeId(node), request))
            : CompletableFuture.completedFuture(false);
    return ClusterFaults.told(
        out.thenCompose(
            flushed ->
                new Removal(raft)
                    .end(node)
                    .exceptionallyCompose(failure -> halfDone(node, failure))
                    .thenCompose(reached::apply)
                    .thenApply(
                        ended ->
                            RemoveReply.newBuilder().setNode(node).setFlushed(flushed).build())));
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

  private CompletionStage<Boolean> flushThenRemove(NodeId node, RemoveRequest request) {
    boolean force = request.getForce();
    return flush(node, force)
        .thenApply(position -> true)
        .exceptionally(failure -> giveUp(node, failure, request.getRequireFlush()))
        .thenCompose(
            flushed ->
                (force ? CompletableFuture.completedFuture(-1L) : caughtUp(node))
                    .thenCompose(unused -> raft.remove(node, force))
                    .thenApply(done -> flushed));
  }

  /** Completes when the node has sent everything. One that is up gets time for its backlog. */
  private CompletionStage<Long> flush(NodeId node, boolean force) {
    CompletableFuture<Long> first = PeerCalls.flush(raft, node, List.of(self), FLUSH);
    return force
        ? first
        : first.exceptionallyCompose(
            failure ->
                isUp(node)
                    .thenCompose(
                        up -> up ? PeerCalls.flush(raft, node, List.of(self), BACKLOG) : first));
  }

  private CompletionStage<Boolean> isUp(NodeId node) {
    return PeerCalls.await(raft, node, 0, PROBE).handle((position, failure) -> failure == null);
  }

  private static boolean giveUp(NodeId node, Throwable failure, boolean required) {
    String reason = Failures.root(failure).getMessage();
    if (required) {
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
