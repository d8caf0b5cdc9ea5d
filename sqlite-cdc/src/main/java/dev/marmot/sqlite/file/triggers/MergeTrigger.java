package dev.marmot.sqlite.file.triggers;

import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Makes the application's writes fail while another node merges a copy of the file. Pure functions
 * of a connection.
 */
public final class MergeTrigger {
  private static final String NAME = "__marmot_merge";

  private MergeTrigger() {}

  public static boolean exists(Connection connection) throws SQLException {
    return Statements.number(
            connection, "SELECT count(*) FROM main.sqlite_schema WHERE name='" + NAME + "'")
        > 0;
  }

  /** Creates or drops the trigger. In a transaction. */
  public static void set(Connection connection, boolean refuse) throws SQLException {
    Statements.execute(connection, "DROP TRIGGER IF EXISTS main." + NAME);
    if (refuse) {
      Statements.execute(
          connection,
          StandbyTrigger.text(
              NAME,
              "Marmot is merging this database with those of the other nodes; write again when `marmot status` reports ready"));
    }
  }
}
