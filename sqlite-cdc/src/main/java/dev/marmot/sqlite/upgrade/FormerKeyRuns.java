package dev.marmot.sqlite.upgrade;

import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Ends the key runs, in which clusters that began before format 3 kept the counters of
 * AUTOINCREMENT tables apart. The store gives all tables key blocks when it opens. Stateless.
 */
final class FormerKeyRuns {
  /** Room for the applications of nodes that are not upgraded yet, which go on in their runs. */
  private static final long SKIPPED_KEYS = 100_000;

  /** Runs ended here, so a larger counter is the application's own choice. */
  private static final long LAST_KEY = Long.MAX_VALUE / 4;

  private FormerKeyRuns() {}

  /** In a write transaction. Changes nothing in a file without runs. */
  static void end(Connection connection) throws SQLException {
    if (!exists(connection, "__marmot_sequence")
        || Statements.number(connection, "SELECT count(*) FROM main.__marmot_sequence") == 0) {
      return;
    }
    if (exists(connection, "sqlite_sequence")) {
      Statements.execute(
          connection,
          """
          UPDATE main.sqlite_sequence SET seq=seq+%d WHERE seq<%d AND name IN
          (SELECT tbl_name FROM main.sqlite_schema WHERE type='trigger' AND name GLOB '__marmot_*')"""
              .formatted(SKIPPED_KEYS, LAST_KEY));
    }
    // Not dropped: that would look like a migration which nobody has watched.
    Statements.execute(connection, "DELETE FROM main.__marmot_sequence");
  }

  private static boolean exists(Connection connection, String table) throws SQLException {
    return Statements.number(
            connection, "SELECT count(*) FROM main.sqlite_schema WHERE name='" + table + "'")
        != 0;
  }
}
