package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Holds the write lock while the read snapshot is released for a checkpoint, so that no migration
 * falls into the gap. Confined to the pin's lock.
 */
final class LogRestart implements AutoCloseable {
  /** An applier that has the write lock may be waiting for the caller, so this is short. */
  private static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(30);

  private static final long POLL_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

  private final DatabaseFile file;
  private @Nullable Connection connection;

  LogRestart(DatabaseFile file) {
    this.file = file;
  }

  /**
   * Runs the action with the write lock, and commits nothing; empty if the lock was not free in
   * time.
   */
  <T> Optional<T> locked(Waiting.Action<T> action) throws SQLException {
    if (connection == null) {
      connection = file.connect();
      Statements.execute(connection, "PRAGMA busy_timeout=0");
    }
    long begin = System.nanoTime();
    while (!tryLock(connection)) {
      if (System.nanoTime() - begin > PATIENCE_NANOS) {
        return Optional.empty();
      }
      LockSupport.parkNanos(POLL_NANOS); // SQLite's own busy handler would miss short pauses
    }
    try {
      return Optional.of(action.run());
    } finally {
      Waiting.undo(connection);
    }
  }

  private static boolean tryLock(Connection on) throws SQLException {
    try {
      Statements.execute(on, "BEGIN IMMEDIATE");
      return true;
    } catch (SQLException e) {
      if (!SqliteError.isBusy(e)) {
        throw e;
      }
      return false;
    }
  }

  @Override
  public void close() throws SQLException {
    if (connection != null) {
      connection.close();
    }
  }
}
