package dev.marmot.node.replication.mirror;

import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.sqlite.file.db.ValueFiles;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.util.Set;

/**
 * Deletes the files of the large values that nothing names any more
 * (docs/internals/sqlite.md#large-values). Confined to one thread.
 */
public final class ValueSweep {
  private final SqliteReplicaStore store;
  private final ValueFiles files;
  private final ChunkIndex chunks;
  private final Runnable awaitWork;
  private Set<String> idle = Set.of();

  /** The change sets up to this change log row may name those, and be only in memory. */
  private long captured;

  /**
   * @param awaitWork returns once the applier and the mirror have ended what they are doing
   */
  public ValueSweep(SqliteReplicaStore store, ChunkIndex chunks, Runnable awaitWork) {
    this.store = store;
    this.files = store.options().valueFiles().orElseThrow();
    this.chunks = chunks;
    this.awaitWork = awaitWork;
  }

  /**
   * A file goes once it has not been needed for a whole round, and all work from before has ended.
   */
  public void round() {
    if (idle.isEmpty()) {
      idle = files.nextRound();
      captured = store.capturedSeq();
    }
    if (idle.isEmpty() || chunks.held() || store.state().newestOwnSeq() < captured) {
      return;
    }
    awaitWork.run();
    store.forEachLargeValue(idle::remove);
    files.delete(idle);
    idle = Set.of();
  }
}
