package dev.marmot.sqlite.file.db;

import java.sql.Connection;
import java.sql.SQLException;

/** Waits for the application's locks, as long as it takes. Pure functions. */
public final class Waiting {
  private Waiting() {}

  /** Does something in a write transaction of its own; undoes it when it fails. */
  public static <T> T immediately(Connection connection, String what, Action<T> action)
      throws SQLException {
    lock(connection, what);
    boolean done = false;
    try {
      T result = action.run();
      Statements.execute(connection, "COMMIT");
      done = true;
      return result;
    } finally {
      if (!done) {
        undo(connection);
      }
    }
  }

  /** Begins a write transaction. */
  public static void lock(Connection connection, String what) throws SQLException {
    untilUnlocked(
        () -> {
          Statements.execute(connection, "BEGIN IMMEDIATE");
          return true;
        },
        what);
  }

  /** Runs a statement that needs the write lock, again and again while the application has it. */
  public static void untilUnlocked(Action<?> statement, String what) throws SQLException {
    while (true) {
      try {
        var unused = statement.run();
        return;
      } catch (SQLException e) {
        orThrow(e, what);
      }
    }
  }

  /**
   * Rolls back the transaction, if there is one: some errors do that by themselves
   * (sqlite.org/lang_transaction.html, section 3.2).
   */
  public static void undo(Connection connection) throws SQLException {
    try {
      Statements.execute(connection, "ROLLBACK");
    } catch (SQLException e) {
      if (!String.valueOf(e.getMessage()).contains("no transaction is active")) {
        throw e;
      }
    }
  }

  /** What happens in the transaction. */
  public interface Action<T> {
    T run() throws SQLException;
  }

  /**
   * Returns when the failure was only a lock that SQLite's busy timeout did not outwait and the
   * thread may go on waiting; throws otherwise.
   */
  public static void orThrow(SQLException e, String what) throws SQLException {
    if (!SqliteError.isBusy(e)) {
      throw e;
    }
    if (Thread.currentThread().isInterrupted()) {
      throw new SqliteReplicationException(
          "cannot " + what + ": interrupted while waiting for the application's lock; start again",
          e);
    }
  }
}
