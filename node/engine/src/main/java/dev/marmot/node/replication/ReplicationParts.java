package dev.marmot.node.replication;

import dev.marmot.node.replication.apply.ApplierOptions;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.EpochCounter;
import dev.marmot.node.replication.origin.OriginOptions;
import dev.marmot.node.replication.retention.Skips;
import dev.marmot.sqlite.machine.ReplicaStore;

/**
 * What is there before the logs are. Immutable.
 *
 * @param self this node's id
 */
record ReplicationParts(
    int self,
    ReplicaStore store,
    EpochCounter counter,
    OriginOptions sending,
    ApplierOptions applying,
    ChunkIndex chunks,
    Skips skips,
    RowsInDoubt doubt,
    StateWaiters waiters) {}
