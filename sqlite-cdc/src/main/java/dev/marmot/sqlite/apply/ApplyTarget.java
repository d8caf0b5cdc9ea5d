package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.StoredWriters;
import java.util.OptionalLong;

/**
 * A file to which the order log is applied: the application's, or a copy. Confined to the applier's
 * thread, except for {@link #state}, which is thread-safe.
 */
public interface ApplyTarget {
  /** The committed bookkeeping, as of the last commit of this process. */
  ReplicaState state();

  /** Read at a start, and for the change sets of a lagging origin, also within a transaction. */
  StoredWriters writers();

  /**
   * Begins the apply transaction: takes the write lock, raises the guard, empties the notes, reads
   * the change log's tail. Waits for the application's own write transaction as long as it takes.
   */
  ApplyTransaction begin();

  /**
   * The same for change sets of this node that change no row: the change log's tail is only read if
   * somebody asks for what is pending.
   */
  default ApplyTransaction beginEchoes() {
    return begin();
  }

  /**
   * Does the slow part of a schema change without the write lock. Waits while the application is
   * changing the schema. Changes that the file already contains do nothing.
   */
  PreparedMigration prepare(Migration migration);

  /**
   * Whether rows that are pending stand in their tables, as they do in the application's file. A
   * staged copy gets them with the change sets that bring them.
   */
  default boolean hasPendingRows() {
    return true;
  }

  /**
   * Present from {@code ReplicaStore.discardUnsent} until a snapshot at this position or later is
   * installed, also across restarts. Thread-safe.
   */
  default OptionalLong awaitedSnapshot() {
    return OptionalLong.empty();
  }

  /** A look at the file without a transaction. Do not keep it: the file can be replaced. */
  Outlook outlook();

  /**
   * Which schema the file has now, as a number that changes with it; empty when no rows are held,
   * so that nobody needs it. Belongs to the applier thread; cheap.
   */
  OptionalLong heldSchema();
}
