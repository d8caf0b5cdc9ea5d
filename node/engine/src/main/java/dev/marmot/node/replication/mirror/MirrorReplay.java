package dev.marmot.node.replication.mirror;

import dev.marmot.node.replication.apply.MirrorApplier;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;

/**
 * Brings a mirror to the position of the application's file at a start, from the node's stored
 * logs. Once Raft runs, a leader that has compacted those entries makes the node drop them.
 *
 * <p>The file has applied its last entry, so that one is committed. If the stored entry there has
 * the same term, all entries before it are the committed ones too (Raft's log matching property).
 */
record MirrorReplay(OrderedLogs stored, ChunkIndex live, ProtocolRules rules) {

  /** Stops early if the logs lack an entry. */
  void run(OpenMirror mirror, ReplicaState file, OpenMirror.Step step) {
    if (!(stored.read(LogId.ORDER, file.position()) instanceof OrderedLogs.Entry last)
        || last.term() != file.term()) {
      return;
    }
    ChunkIndex chunks = live.another(() -> mirror.standing().state());
    mirror.using(
        it -> new MirrorApplier(stored, chunks, it, rules),
        () -> {
          // Small change sets are in the order log itself, so the shards are seldom read.
          if (!mirror.reach(file.position(), step)) {
            index(chunks);
            var unused = mirror.reach(file.position(), step);
          }
        });
  }

  private void index(ChunkIndex chunks) {
    for (int shard = 1; shard <= stored.allShards(); shard++) {
      LogId log = LogId.shard(shard);
      for (long index = stored.floor(log).index(); index <= stored.committed(log); index++) {
        if (stored.read(log, index) instanceof OrderedLogs.Entry entry) {
          chunks.committed(log, new LogPosition(entry.term(), index), entry.bytes());
        }
      }
    }
  }
}
