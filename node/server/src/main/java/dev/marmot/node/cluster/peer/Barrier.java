package dev.marmot.node.cluster.peer;

import dev.marmot.node.common.replica.Replica;
import dev.marmot.raft.Failures;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Everything that was committed anywhere before the call is visible here, and this node's own
 * commits are on the others. Immutable.
 *
 * <p>Every node has its committed changes ordered and says where that ended; this node waits for
 * the furthest of those positions, and the others for this node's own.
 */
public final class Barrier {
  private final RaftNode raft;
  private final NodeId self;
  private final Replica replica;

  /**
   * The result of a barrier.
   *
   * @param position covers everything
   * @param behind the rows and tables that stay on a node all the same, in words
   */
  public record Passed(long position, List<String> behind) {}

  public Barrier(RaftNode raft, NodeId self, Replica replica) {
    this.raft = raft;
    this.self = self;
    this.replica = replica;
  }

  /**
   * Completes when everything is there; exceptionally with a message that names the node that did
   * not answer. Until it completes nothing is known; calling again is safe.
   */
  public CompletionStage<Passed> pass(Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    List<Member> servers = raft.servers();
    int own = servers.stream().map(Member::id).toList().indexOf(self);
    if (own < 0) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("this node is not a member of the cluster now"));
    }
    List<CompletableFuture<Long>> flushed = new ArrayList<>();
    for (Member member : servers) {
      flushed.add(
          named(member, PeerCalls.flush(raft, member.id(), receivers(member.id()), timeout, true)));
    }
    CompletableFuture<Long> mine = flushed.get(own);
    return all(flushed)
        .thenApply(Collections::max)
        .thenCompose(
            everything ->
                replica
                    .reached(everything)
                    .orTimeout(Math.max(1, deadline - System.nanoTime()), TimeUnit.NANOSECONDS)
                    .thenCompose(_ -> behindAt(mine.join(), deadline))
                    .thenApply(behind -> new Passed(everything, behind)));
  }

  /** Who must have a node's conflict log. Only the links of this node are needed for that. */
  private List<NodeId> receivers(NodeId node) {
    return node.equals(self)
        ? raft.servers().stream().map(Member::id).filter(id -> !id.equals(self)).toList()
        : List.of(self);
  }

  /** Completes when all nodes have reached a position. */
  private CompletableFuture<List<String>> behindAt(long position, long deadline) {
    Duration left = Duration.ofNanos(Math.max(1, deadline - System.nanoTime()));
    List<CompletableFuture<Stream<String>>> reached = new ArrayList<>();
    for (Member member : raft.servers()) {
      String node = "node %d: ".formatted(member.id().value());
      reached.add(
          named(member, PeerCalls.awaitWhole(raft, member.id(), position, left))
              .thenApply(behind -> behind.stream().map(node::concat)));
    }
    return all(reached).thenApply(answers -> answers.stream().flatMap(it -> it).sorted().toList());
  }

  private static <T> CompletableFuture<T> named(Member member, CompletableFuture<T> call) {
    return call.exceptionally(
        failure -> {
          Throwable cause = Failures.root(failure);
          throw new CompletionException(
              new IllegalStateException(
                  "node %d at %s did not confirm: %s"
                      .formatted(member.id().value(), member.address(), cause.getMessage()),
                  cause));
        });
  }

  private static <T> CompletableFuture<List<T>> all(List<CompletableFuture<T>> calls) {
    return CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new))
        .thenApply(_ -> calls.stream().map(CompletableFuture::join).toList());
  }
}
