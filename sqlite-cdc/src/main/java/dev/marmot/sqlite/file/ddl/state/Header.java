package dev.marmot.sqlite.file.ddl.state;

import dev.marmot.sqlite.file.db.Query;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * The numbers in a file's header that tell of a schema change. Immutable.
 *
 * @param cookie SQLite counts here each statement that changes the schema, VACUUM, and the first
 *     ANALYZE; it does not count the other two numbers
 * @param userVersion {@code PRAGMA user_version}
 * @param applicationId {@code PRAGMA application_id}
 */
public record Header(long cookie, int userVersion, int applicationId) {
  /** The numbers as the connection's transaction sees them; begins its reading if none did. */
  public static Header read(Connection connection) throws SQLException {
    return new Header(
        number(connection, "schema_version"),
        (int) number(connection, "user_version"),
        (int) number(connection, "application_id"));
  }

  private static long number(Connection connection, String name) throws SQLException {
    try (Query query = new Query(connection, "PRAGMA main." + name)) {
      return query.number(0);
    }
  }
}
