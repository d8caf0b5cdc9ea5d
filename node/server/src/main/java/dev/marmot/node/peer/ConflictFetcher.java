package dev.marmot.node.peer;

import com.google.protobuf.MessageLite;
import dev.marmot.node.replication.Replicator;
import dev.marmot.proto.v1.ConflictHeadsReply;
import dev.marmot.proto.v1.ConflictHeadsRequest;
import dev.marmot.proto.v1.ConflictImage;
import dev.marmot.proto.v1.ConflictImagesReply;
import dev.marmot.proto.v1.ConflictImagesRequest;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.ConflictHead;
import dev.marmot.sqlite.store.SqliteReplicaStore;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Copies the entries of another node's conflict log that this one lacks. Thread-safe. */
record ConflictFetcher(RaftNode raft, SqliteReplicaStore store, Replicator replicator) {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** Fetches one page after an id of that node; returns the id of its last entry, if any. */
  OptionalLong page(NodeId node, long after)
      throws InterruptedException, ExecutionException, TimeoutException {
    ConflictHeadsRequest request = ConflictHeadsRequest.newBuilder().setAfter(after).build();
    return page(node, call(node, ConflictCalls.HEADS, request));
  }

  /** The same for the entries that a reply names. */
  OptionalLong page(NodeId node, ConflictHeadsReply reply)
      throws InterruptedException, ExecutionException, TimeoutException {
    List<ConflictHead> heads = ConflictCalls.heads(reply);
    if (heads.isEmpty()) {
      return OptionalLong.empty();
    }
    List<ConflictHead> lacking = store.kept().lackingConflicts(heads);
    if (!lacking.isEmpty()) {
      store.kept().removedRows().await(reply.getOldestBase().getPosition());
    }
    learn(node, lacking);
    return OptionalLong.of(heads.get(heads.size() - 1).id());
  }

  private void learn(NodeId node, List<ConflictHead> lacking)
      throws InterruptedException, ExecutionException, TimeoutException {
    List<Long> ids = lacking.stream().map(ConflictHead::id).toList();
    while (!ids.isEmpty()) {
      ConflictImagesReply reply =
          call(
              node,
              ConflictCalls.IMAGES,
              ConflictImagesRequest.newBuilder().addAllIds(ids).build());
      if (reply.getConflictsCount() == 0) {
        return; // they are gone there, too
      }
      List<Conflict> conflicts =
          store
              .kept()
              .unknownConflicts(
                  reply.getConflictsList().stream().map(ConflictCalls::conflict).toList());
      if (!conflicts.isEmpty()) {
        var unused =
            replicator
                .learn(conflicts)
                .toCompletableFuture()
                .get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
      }
      long last = reply.getConflictsList().stream().mapToLong(ConflictImage::getId).max().orElse(0);
      ids = ids.stream().filter(id -> id > last).toList();
    }
  }

  <Q extends MessageLite, R extends MessageLite> R call(
      NodeId node, PeerMethod<Q, R> method, Q request)
      throws InterruptedException, ExecutionException, TimeoutException {
    return method
        .call(raft.to(node), request, TIMEOUT)
        .get(2 * TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }
}
