package dev.marmot.sqlite.file.search;

import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** Runs statements that may fail because of the application's schema or rows. Pure functions. */
final class Savepoint {
  private Savepoint() {}

  interface Work {
    void run() throws SQLException;
  }

  /**
   * Keeps all of the work or nothing. Errors of the disk or the file are thrown.
   *
   * @return SQLite's reason if it failed, for the caller to report
   */
  static Optional<String> attempt(Connection connection, Work work) throws SQLException {
    return run(connection, work, true);
  }

  /** The same, but nothing is kept. */
  static Optional<String> trial(Connection connection, Work work) throws SQLException {
    return run(connection, work, false);
  }

  private static Optional<String> run(Connection connection, Work work, boolean keep)
      throws SQLException {
    Optional<String> failure = Optional.empty();
    Statements.execute(connection, "SAVEPOINT __marmot_index");
    try {
      work.run();
    } catch (SQLException e) {
      if (!SqliteError.refusesRow(e) && !SqliteError.isDamagedIndex(e)) {
        throw e;
      }
      failure = Optional.of(SqliteError.reason(e));
    }
    if (!keep || failure.isPresent()) {
      Statements.execute(connection, "ROLLBACK TO __marmot_index");
    }
    Statements.execute(connection, "RELEASE __marmot_index");
    return failure;
  }
}
