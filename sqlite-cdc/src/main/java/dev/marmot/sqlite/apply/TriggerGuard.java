package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.file.db.Query;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Keeps the rows that an apply transaction writes from counting as the application's. Confined to
 * the applier thread.
 */
final class TriggerGuard {
  private final Query raise;
  private final Query emptyNotes;
  private final Query lower;
  private final Query forgetOwn;
  private boolean logged;

  TriggerGuard(Connection connection) throws SQLException {
    this.raise = new Query(connection, "INSERT INTO main.__marmot_guard VALUES(1)");
    this.emptyNotes = new Query(connection, "DELETE FROM main.__marmot_note");
    this.lower = new Query(connection, "DELETE FROM main.__marmot_guard");
    this.forgetOwn = new Query(connection, "DELETE FROM main.__marmot_change_log WHERE seq>?1");
  }

  void begin() throws SQLException {
    logged = false;
    raise.update();
    emptyNotes.update();
  }

  /** What the transaction writes stays in the change log. */
  void logWrites() throws SQLException {
    lower.update();
    logged = true;
  }

  /**
   * Call before the commit.
   *
   * @param newest row of the log when the transaction got the write lock
   */
  void end(long newest) throws SQLException {
    lower.update();
    if (!logged) {
      forgetOwn.bind(1, newest).update();
    }
  }
}
