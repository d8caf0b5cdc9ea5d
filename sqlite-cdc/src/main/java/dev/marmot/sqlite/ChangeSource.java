package dev.marmot.sqlite;

import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * What an application commits to its file, for whoever sends it. Belongs to the origin's thread.
 */
public interface ChangeSource {
  /** The committed bookkeeping, as of the last commit of this process. Thread-safe. */
  ReplicaState state();

  /**
   * Newest committed change log row; 0 when there never was one. Notices tables that have appeared
   * since, and logs their rows.
   */
  long newestSeq();

  /**
   * The writes that are committed after this call have seen all ordered rows up to this position.
   */
  default long watermark() {
    return state().position();
  }

  /**
   * If the application has changed the schema, waits until it is done and logs the change with the
   * rows that it affected. Nothing is captured until then. Cheap when there is no change.
   */
  default void captureSchemaChange() {}

  /**
   * The origin has started. From now on before-images are remembered, and rows of full-text and
   * R-Tree tables are captured.
   */
  default void beginSending() {}

  /** Rowids and sequences are captured only while this node is the single writer. */
  default void sendKeyStateIf(BooleanSupplier alone) {}

  /**
   * Reads what changed after {@code afterSeq} in one read transaction. Empty when nothing did. Rows
   * with NULL in their key cannot travel, and are reported by {@code ReplicaStore.warnings}.
   */
  Optional<CapturedChanges> capture(long afterSeq, CaptureLimits limits);

  /** Whether an update of a table can bring back a row that other nodes no longer have. */
  default boolean revives(String table) {
    return false;
  }

  /** Makes everything that is committed in the file survive a power loss (fsync of the WAL). */
  void sync();
}
