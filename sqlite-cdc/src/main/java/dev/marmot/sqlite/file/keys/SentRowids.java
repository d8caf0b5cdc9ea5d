package dev.marmot.sqlite.file.keys;

import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * A file's note that all its rows have the primary's rowids, also in tables with another key. Pure
 * functions of a connection.
 */
public final class SentRowids {
  /** Its key in {@code __marmot_meta}. */
  public static final String KEY = "rowids";

  private SentRowids() {}

  public static boolean areAll(Connection connection) throws SQLException {
    return Statements.number(
            connection, "SELECT count(*) FROM main.__marmot_meta WHERE key='" + KEY + "'")
        > 0;
  }

  /** Call in a transaction. */
  public static void set(Connection connection, boolean all) throws SQLException {
    Statements.execute(
        connection,
        all
            ? "INSERT OR IGNORE INTO main.__marmot_meta VALUES('" + KEY + "','1')"
            : "DELETE FROM main.__marmot_meta WHERE key='" + KEY + "'");
  }
}
