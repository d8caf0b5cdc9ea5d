package dev.marmot.sqlite;

import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import java.util.List;

/** A file that takes snapshots (docs/internals/protocol.md#install). */
public interface SnapshotTarget {
  /**
   * The writer window of a snapshot, as {@link ApplyTarget#writers}. Belongs to the applier thread.
   */
  List<WriterEntry> writers(Snapshot snapshot);

  /**
   * Begins to install a snapshot: finds out which rows differ, then takes the write lock and raises
   * the guard. Like {@link ApplyTarget#begin}, it belongs to the applier thread and waits for the
   * application.
   */
  InstallTransaction install(Snapshot snapshot);

  /**
   * Copies the unsent commits that a snapshot lacks to the conflict log, and makes them pending no
   * more, so that installing the snapshot removes them. Belongs to the applier thread.
   */
  default RolledBack discardUnsent(Snapshot snapshot, int self) {
    throw new UnsupportedOperationException("cannot roll back: this store keeps no terms");
  }

  /** Runs a rollback while the application's writes fail. Belongs to the applier thread. */
  default void withoutWrites(Runnable rollback) {
    rollback.run();
  }

  /**
   * Makes the unsent rows lose against every write that they have not seen. On the applier thread.
   */
  default void weakenUnsent() {
    throw new UnsupportedOperationException("cannot keep unsent rows: this store keeps no terms");
  }
}
