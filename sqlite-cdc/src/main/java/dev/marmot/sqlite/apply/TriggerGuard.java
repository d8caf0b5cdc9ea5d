package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.triggers.StandbyTrigger;
import dev.marmot.sqlite.schema.DatabaseSchema;
import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the rows that an apply transaction writes from counting as the application's. Confined to
 * the applier thread.
 */
final class TriggerGuard {
  private final Query raise;
  private final Query emptyNotes;
  private final Query lower;
  private final Query forgetOwn;
  private final Connection connection;
  private @Nullable DatabaseSchema checked;
  private boolean refusesWrites;
  private boolean logged;

  TriggerGuard(Connection connection) throws SQLException {
    this.connection = connection;
    this.raise = new Query(connection, "INSERT INTO main.__marmot_guard VALUES(1)");
    // Without a condition, SQLite would write the page of an empty table.
    this.emptyNotes = new Query(connection, "DELETE FROM main.__marmot_note WHERE 1");
    this.lower = new Query(connection, "DELETE FROM main.__marmot_guard");
    this.forgetOwn = new Query(connection, "DELETE FROM main.__marmot_change_log WHERE seq>?1");
  }

  /** Only the triggers that refuse writes need the guard, which costs a page in each commit. */
  @SuppressWarnings("ReferenceEquality")
  void begin(DatabaseSchema schema) throws SQLException {
    logged = false;
    if (schema != checked) {
      refusesWrites = StandbyTrigger.message(connection).isPresent();
      checked = schema;
    }
    if (refusesWrites) {
      raise.update();
    }
  }

  private void lower() throws SQLException {
    if (refusesWrites) {
      lower.update();
    }
  }

  /** What the transaction writes stays in the change log. */
  void logWrites() throws SQLException {
    lower();
    logged = true;
  }

  /**
   * Call before the commit.
   *
   * @param newest row of the log when the transaction got the write lock
   */
  void end(long newest) throws SQLException {
    lower();
    emptyNotes.update();
    if (!logged) {
      forgetOwn.bind(1, newest).update();
    }
  }
}
