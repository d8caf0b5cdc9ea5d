package dev.marmot.node;

import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.cluster.start.Startup.Prepared;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfig.SchemaMode;
import dev.marmot.node.replication.Replicator;
import dev.marmot.node.replication.SchemaHold;
import dev.marmot.node.replication.apply.ApplierOptions;
import dev.marmot.node.replication.origin.OriginOptions;
import dev.marmot.node.upgrade.StoredEntries;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.RaftOptions;
import dev.marmot.sqlite.ReplicaState;
import java.util.Map;
import java.util.function.Predicate;

/** What the options of a node mean for its replication and its raft logs. Immutable. */
record ProtocolSettings(NodeConfig config, Prepared prepared) {
  Replicator replicator() {
    Replicator replicator =
        new Replicator(
            config.self().value(),
            prepared.store(),
            prepared.epochs(),
            OriginOptions.DEFAULT.with(
                config.replication().inlineLimit(),
                config.replication().maxChangeSetRows(),
                config.replication().whole()),
            ApplierOptions.DEFAULT
                .withMaxHold(config.replication().maxApply())
                .withPatience(config.replication().applyWait()));
    if (config.replication().schema() == SchemaMode.HOLD) {
      replicator.hold(SchemaHold.of(prepared.store().schema()));
    }
    replicator.chunks().convertWith(StoredEntries::convert);
    replicator.appliedAtStart(prepared.applied());
    if (prepared.rowsInDoubt()) {
      replicator.doubtRows();
    }
    return replicator;
  }

  RaftOptions raft(NodeDirectory directory, Map<String, PeerHandler> handlers) {
    Predicate<NodeId> removed =
        node -> prepared.store().state().minEpochOf(node.value()) == ReplicaState.REMOVED;
    return new RaftOptions(
        prepared.identity().getCluster(),
        config.self(),
        prepared.members(),
        config.raft().bind().host(),
        config.raft().bind().port(),
        directory.raftLogs(),
        prepared.identity().getShards(),
        handlers,
        config.retained()::logs,
        prepared.joining(),
        config.security().trust().except(removed),
        prepared.identity().getFromFormatOne());
  }
}
