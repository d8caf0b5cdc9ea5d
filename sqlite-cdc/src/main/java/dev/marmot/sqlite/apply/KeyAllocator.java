package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * One way of steering the keys that SQLite chooses. It does nothing to a file or a table that it is
 * not responsible for. Confined to the applier thread.
 */
interface KeyAllocator {
  /** An apply transaction has begun. */
  void begin() throws SQLException;

  /**
   * The transaction applies this row.
   *
   * @param own whether it comes from this file
   */
  default void ordered(RowImage image, boolean own) {}

  /** The transaction installs a snapshot, which this connection reads. */
  default void install(Connection snapshot) throws SQLException {}

  /** Whether a transaction is needed although no row has arrived. Takes no lock. */
  default boolean isDue() throws SQLException {
    return false;
  }

  /** Whether that transaction must not wait for the application's readers. */
  default boolean isUrgent() throws SQLException {
    return false;
  }

  /** The node is about to stop. */
  default void widen() {}

  /** Sets the counters. Call before the commit, which leads from one state to the other. */
  void commit(ReplicaState before, ReplicaState after) throws SQLException;
}
