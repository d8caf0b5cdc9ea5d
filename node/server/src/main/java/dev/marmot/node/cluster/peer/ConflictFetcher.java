package dev.marmot.node.cluster.peer;

import com.google.protobuf.MessageLite;
import dev.marmot.node.replication.Replicator;
import dev.marmot.proto.v1.ConflictHeadsReply;
import dev.marmot.proto.v1.ConflictHeadsRequest;
import dev.marmot.proto.v1.ConflictImage;
import dev.marmot.proto.v1.ConflictImagesReply;
import dev.marmot.proto.v1.ConflictImagesRequest;
import dev.marmot.proto.v1.FetchConflictsReply;
import dev.marmot.proto.v1.FetchConflictsRequest;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.ConflictHead;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Copies what this node lacks from the other nodes' conflict logs. It reads each entry once,
 * however many ask for it. Thread-safe.
 */
public final class ConflictFetcher implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final CompletableFuture<RaftNode> raft;
  private final SqliteReplicaStore store;
  private final Replicator replicator;
  private final ExecutorService threads;
  private final Map<NodeId, Cursor> cursors = new ConcurrentHashMap<>();

  /** Up to where another node's log was read. */
  private static final class Cursor {
    private final Lock lock = new ReentrantLock(true);
    private volatile ConflictId read = ConflictId.NONE;
  }

  public ConflictFetcher(
      NodeId self,
      CompletableFuture<RaftNode> raft,
      SqliteReplicaStore store,
      Replicator replicator) {
    this.raft = raft;
    this.store = store;
    this.replicator = replicator;
    this.threads = JobThread.pool(self + "-fetch");
  }

  /** What this node answers. */
  public Map<String, PeerHandler> handlers() {
    return Map.ofEntries(
        ConflictCalls.FETCH.by(request -> raft.thenApplyAsync(open -> answer(request), threads)));
  }

  private FetchConflictsReply answer(FetchConflictsRequest request) {
    NodeId node = new NodeId(request.getNode());
    ConflictId wanted = new ConflictId(request.getFile(), request.getId());
    try {
      boolean complete =
          cursor(node).read.covers(wanted)
              || nextPage(node, ConflictHeadsRequest.getDefaultInstance()).getHeadsCount() == 0;
      return FetchConflictsReply.newBuilder()
          .setReached(complete ? wanted.id() : cursor(node).read.id())
          .build();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CompletionException(e);
    } catch (ExecutionException | TimeoutException e) {
      throw new CompletionException(e);
    }
  }

  private Cursor cursor(NodeId node) {
    return cursors.computeIfAbsent(node, unknown -> new Cursor());
  }

  /**
   * Returns a node's next page once its entries are logged here; it has none at the end of the log.
   *
   * @param request what else is asked with it
   */
  ConflictHeadsReply nextPage(NodeId node, ConflictHeadsRequest request)
      throws InterruptedException, ExecutionException, TimeoutException {
    Cursor cursor = cursor(node);
    if (!cursor.lock.tryLock(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new TimeoutException("the previous page of " + node + " is still being fetched");
    }
    try {
      ConflictId read = cursor.read;
      ConflictHeadsReply reply =
          call(node, ConflictCalls.HEADS, request.toBuilder().setAfter(read.id()).build());
      if (reply.getFile() != read.file() && read.id() != 0) {
        cursor.read = ConflictId.NONE; // another file: its log is read from the beginning
        return nextPage(node, request);
      }
      List<ConflictHead> heads = ConflictCalls.heads(reply);
      if (!heads.isEmpty()) {
        List<ConflictHead> lacking = store.kept().lackingConflicts(heads);
        if (!lacking.isEmpty()) {
          store.kept().removedRows().await(reply.getPosition());
        }
        learn(node, lacking);
        cursor.read = new ConflictId(reply.getFile(), heads.get(heads.size() - 1).id());
      }
      return reply;
    } finally {
      cursor.lock.unlock();
    }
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

  private <Q extends MessageLite, R extends MessageLite> R call(
      NodeId node, PeerMethod<Q, R> method, Q request)
      throws InterruptedException, ExecutionException, TimeoutException {
    return method
        .call(raft.join().to(node), request, TIMEOUT)
        .get(2 * TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
