package dev.marmot.node.control.handler;

import dev.marmot.node.cluster.peer.PeerWatch;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.database.DatabaseReplica;
import dev.marmot.node.failover.primary.Primaries;
import dev.marmot.node.replication.Replicator;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.raft.LogStatus;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;

/** What of a node is asked for the answers to its operators. Immutable. */
public record NodeParts(
    NodeConfig config,
    NodeIdentity identity,
    SqliteReplicaStore store,
    Replicator replicator,
    DatabaseReplica replica,
    RaftNode raft,
    PeerWatch peers,
    Primaries primaries,
    Served served) {
  /**
   * Up to where a log is applied. The shards' logs are staging: what of them is applied shows in
   * the order log.
   */
  long applied(LogStatus log) {
    return log.log().isOrderLog() && !replicator.appliedAll()
        ? replicator.state().position()
        : log.committed();
  }
}
