package dev.marmot.sqlite.file.db;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** Texts under a key of {@link OwnTable#META}. Pure functions of a connection. */
public final class MetaText {
  private MetaText() {}

  /** The file need not have Marmot's tables. */
  public static Optional<String> load(Connection connection, String key) throws SQLException {
    return OwnTable.META.exists(connection)
        ? Statements.text(
            connection, "SELECT value FROM main.__marmot_meta WHERE key='" + key + "'")
        : Optional.empty();
  }

  /** In a transaction. */
  public static void save(Connection connection, String key, String text) throws SQLException {
    try (Query query = new Query(connection, "REPLACE INTO main.__marmot_meta VALUES(?1,?2)")) {
      query.bind(1, key).bind(2, text).update();
    }
  }

  /** In a transaction of its own, which also creates the table. */
  public static void commit(Connection connection, String purpose, String key, String text)
      throws SQLException {
    var unused =
        Waiting.immediately(
            connection,
            purpose,
            () -> {
              OwnTable.META.create(connection);
              save(connection, key, text);
              return true;
            });
  }
}
