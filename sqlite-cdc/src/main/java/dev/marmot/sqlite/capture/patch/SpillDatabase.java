package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.file.db.Extensions;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/** Room on disk for what would not fit the heap. Pure functions. */
final class SpillDatabase {
  private SpillDatabase() {}

  /** SQLite deletes a database without a name when it is closed, so nothing is ever committed. */
  static Connection open(String table) throws SQLException {
    Connection connection = Extensions.connect("file:");
    try {
      for (String sql : List.of("PRAGMA cache_size=-16384", "BEGIN", "CREATE TABLE " + table)) {
        Statements.execute(connection, sql);
      }
      return connection;
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }
}
