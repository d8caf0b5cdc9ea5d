package dev.marmot.node.replication.mirror;

import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.time.Instant;

/** What a node's mirror works with. Thread-safe. */
record MirrorParts(
    SqliteReplicaStore store,
    OrderedLogs logs,
    ChunkIndex chunks,
    MirrorFiles files,
    MirrorUses uses,
    ProtocolRules rules,
    MirrorView view) {

  /** Whether the file can apply no rows without a mirror. */
  boolean isNeeded() {
    return store.policy().needsMirror();
  }

  /** See {@link dev.marmot.sqlite.MergePhase#awaitsSeed}. */
  boolean awaitsSeed() {
    return store.policy().phase().awaitsSeed();
  }

  long filePosition() {
    return store.state().position();
  }

  Instant now() {
    return store.options().steadyClock().instant();
  }
}
