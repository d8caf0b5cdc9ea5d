package dev.marmot.node;

import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.format.ClusterFormat;
import dev.marmot.node.format.WireFeature;
import dev.marmot.node.primary.Primaries;
import dev.marmot.node.replication.Replicator;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.store.SqliteReplicaStore;
import java.util.Map;

/**
 * Puts together the election of a primary and what runs around the application. Confined to the
 * thread that starts the node.
 */
final class Availability {
  private final NodeConfig config;
  private final Parts parts;
  private final Replicator replicator;
  private final Primaries.Early early;

  Availability(NodeConfig config, Parts parts, Replicator replicator) {
    this.config = config;
    this.parts = parts;
    this.replicator = replicator;
    this.early = new Primaries.Early(config, replicator);
  }

  /** What this node answers to other nodes. */
  Map<String, PeerHandler> handlers() {
    return early.handlers();
  }

  /** Call before the replicator starts. */
  Primaries start(SqliteReplicaStore store, RaftNode raft, ClusterFormat format) {
    Primaries primaries =
        parts.add(
            new Primaries(
                config,
                replicator,
                store,
                raft,
                early.voter(),
                () -> format.allows(WireFeature.PRIMARY)));
    early.later().complete(primaries);
    primaries.start();
    return primaries;
  }
}
