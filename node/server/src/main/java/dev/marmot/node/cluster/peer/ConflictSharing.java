package dev.marmot.node.cluster.peer;

import dev.marmot.node.cluster.peer.ConflictWaiters.Receivers;
import dev.marmot.proto.v1.FetchConflictsReply;
import dev.marmot.proto.v1.FetchConflictsRequest;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has other nodes fetch this node's conflict log, which holds the only copy of a write that lost
 * before it was sent (docs/internals/merging.md#the-conflict-log). Thread-safe.
 */
public final class ConflictSharing implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ConflictSharing.class);
  private static final Duration CALL = Duration.ofSeconds(5);
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private final NodeId self;
  private final SqliteReplicaStore store;
  private final CompletableFuture<RaftNode> raft;
  private final CompletableFuture<PeerWatch> peers;
  private final ConflictWaiters waiters;
  private volatile ConflictId shared = ConflictId.NONE;
  private final AtomicBoolean warned = new AtomicBoolean();

  /** Raft and the peers are there by the time that the node replicates. */
  public ConflictSharing(
      NodeId self,
      SqliteReplicaStore store,
      CompletableFuture<RaftNode> raft,
      CompletableFuture<PeerWatch> peers) {
    this.self = self;
    this.store = store;
    this.raft = raft;
    this.peers = peers;
    this.waiters = new ConflictWaiters(self, this::logEnd, this::ask);
  }

  /** Completes when all these nodes have the entries so far. */
  public CompletableFuture<Void> with(List<NodeId> nodes, Duration timeout) {
    return share(new Receivers(nodes, nodes.size(), node -> false), timeout);
  }

  /**
   * Completes when as many servers have them as make a quorum, or all that are up: a quorum may
   * include a witness, which has no conflict log.
   */
  public CompletableFuture<Void> withMajority() {
    return raft.thenCompose(
        cluster -> withServers((cluster.members().size() - cluster.nonVoters().size()) / 2));
  }

  /** Whether all servers that are up have an entry; if not, they are asked. Never waits. */
  boolean isShared(long id) {
    ConflictId end = logEnd();
    if (shared.covers(new ConflictId(end.file(), id))) {
      return true;
    }
    var unused =
        withServers(Integer.MAX_VALUE)
            .whenComplete(
                (done, failure) -> {
                  if (failure == null) {
                    shared = end;
                    warned.set(false);
                  } else if (!warned.getAndSet(true)) {
                    log.atWarn()
                        .addKeyValue("reason", failure)
                        .log(
                            "conflicts are not archived until all running servers have fetched them; see `marmot status`");
                  }
                });
    return false;
  }

  private ConflictId logEnd() {
    return new ConflictId(store.state().file(), store.kept().newestConflict());
  }

  private CompletableFuture<Void> withServers(int enough) {
    return raft.thenCombine(peers, (cluster, watch) -> servers(cluster, watch, enough))
        .thenCompose(servers -> share(servers, PATIENCE));
  }

  private Receivers servers(RaftNode cluster, PeerWatch watch, int enough) {
    return new Receivers(
        cluster.servers().stream().map(Member::id).filter(id -> !id.equals(self)).toList(),
        enough,
        node -> watch.peer(node).filter(PeerWatch.Peer::isReplicating).isEmpty());
  }

  private CompletableFuture<Void> share(Receivers receivers, Duration timeout) {
    return receivers.nodes().isEmpty()
        ? CompletableFuture.allOf()
        : waiters.share(receivers, timeout);
  }

  private CompletableFuture<Long> ask(NodeId node, ConflictId wanted) {
    FetchConflictsRequest request =
        FetchConflictsRequest.newBuilder()
            .setNode(self.value())
            .setFile(wanted.file())
            .setId(wanted.id())
            .build();
    return raft.thenCompose(cluster -> ConflictCalls.FETCH.call(cluster.to(node), request, CALL))
        .thenApply(FetchConflictsReply::getReached);
  }

  @Override
  public void close() {
    waiters.close();
  }
}
