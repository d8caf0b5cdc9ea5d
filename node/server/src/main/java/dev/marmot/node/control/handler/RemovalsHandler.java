package dev.marmot.node.control.handler;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.Limits;
import dev.marmot.node.peer.RemovalCalls;
import dev.marmot.node.replication.Removals;
import dev.marmot.proto.v1.AcceptRemovalsRequest;
import dev.marmot.proto.v1.ConflictEntry;
import dev.marmot.proto.v1.NodeRemovals;
import dev.marmot.proto.v1.RemovalsOutcome;
import dev.marmot.proto.v1.RemovalsReply;
import dev.marmot.proto.v1.RemovalsRequest;
import dev.marmot.proto.v1.RetryRemovalsRequest;
import dev.marmot.raft.Failures;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.sqlite.LoggedConflict;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Shows why the circuit breaker has tripped, and takes the operator's choice. Immutable. */
record RemovalsHandler(NodeParts node) {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  RemovalsReply page(RemovalsRequest request) {
    int limit = Limits.page(request.getAfter(), request.getLimit());
    Optional<Removals> waiting = node.replicator().breaker().waiting();
    if (waiting.isEmpty()) {
      return RemovalsReply.getDefaultInstance();
    }
    Removals removals = waiting.get();
    RemovalsReply.Builder reply =
        RemovalsReply.newBuilder()
            .setTotal(removals.rows().size())
            .setPosition(removals.position())
            .setReason(removals.advice());
    Charset charset = node.store().charset();
    int bytes = 0;
    for (long i = request.getAfter();
        i < reply.getTotal() && reply.getRowsCount() < limit && bytes < ConflictsHandler.PAGE_BYTES;
        i++) {
      LoggedConflict row = new LoggedConflict(i + 1, 0, removals.rows().get((int) i));
      ConflictEntry entry = ConflictsHandler.entry(row, new ColumnText(charset));
      reply.addRows(entry);
      bytes += entry.getSerializedSize();
    }
    return reply.build();
  }

  CompletionStage<RemovalsOutcome> accept(AcceptRemovalsRequest request) {
    Optional<Removals> waiting = node.replicator().breaker().waiting();
    Removals shown =
        waiting
            .filter(found -> found.position() == request.getPosition())
            .orElseThrow(() -> notStoppedAt(request.getPosition(), waiting));
    return all(
        node.raft().servers().stream()
            .map(Member::id)
            .map(id -> of(id, RemovalCalls.accept(node.raft(), id, shown, TIMEOUT)))
            .toList());
  }

  private static ControlException notStoppedAt(long position, Optional<Removals> waiting) {
    return new ControlException(
        Kind.INVALID,
        "cannot accept the removals at position %d: %s"
            .formatted(
                position,
                waiting
                    .map(
                        found ->
                            "this node has stopped before position %d; see `marmot removals`"
                                .formatted(found.position()))
                    .orElse(
                        "this node has not stopped; run the command on a node that has, see `marmot status`")));
  }

  CompletionStage<RemovalsOutcome> retry(RetryRemovalsRequest request) {
    CompletableFuture<NodeRemovals> outcome =
        node.replicator()
            .breaker()
            .retry()
            .thenApply(RemovalCalls::outcome)
            .toCompletableFuture()
            .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    return all(List.of(of(node.config().self(), outcome)));
  }

  /** A node that does not answer is named, and does not fail the call. */
  private static CompletableFuture<NodeRemovals> of(
      NodeId id, CompletableFuture<NodeRemovals> call) {
    return call.exceptionally(failure -> NodeRemovals.newBuilder().setError(why(failure)).build())
        .thenApply(outcome -> outcome.toBuilder().setNode(id.value()).build());
  }

  private static String why(Throwable failure) {
    Throwable cause = Failures.root(failure);
    return cause instanceof TimeoutException
        ? "no result within %d s".formatted(TIMEOUT.toSeconds())
        : String.valueOf(cause.getMessage());
  }

  private static CompletionStage<RemovalsOutcome> all(List<CompletableFuture<NodeRemovals>> calls) {
    return CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new))
        .thenApply(
            done ->
                RemovalsOutcome.newBuilder()
                    .addAllNodes(calls.stream().map(CompletableFuture::join).toList())
                    .build());
  }
}
