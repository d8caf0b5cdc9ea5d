package dev.marmot.sqlite.file.ddl.state;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * A table that was rebuilt while nothing held its former rows: only other nodes know which ones the
 * rebuild has left out. It is noted in the file until they were asked. Immutable.
 *
 * @param name as it is now, in lower case
 * @param note drawn for that rebuild, so that an answer about an earlier one does not end it
 */
public record UncertainTable(long id, String name, long note) {
  private static final String KEY = "uncertain ";

  /** In the transaction that adopts the rebuild. */
  public static void note(Connection connection, long id, long note) throws SQLException {
    try (Query query =
        new Query(connection, "INSERT OR REPLACE INTO main.__marmot_meta VALUES(?1,?2)")) {
      query.bind(1, KEY + id).bind(2, Long.toString(note)).update();
    }
  }

  /** A query that tells whether any table is noted. */
  public static Query any(Connection connection) throws SQLException {
    return new Query(
        connection,
        "SELECT EXISTS(SELECT 1 FROM main.__marmot_meta WHERE key GLOB '" + KEY + "*')");
  }

  /** Removes the notes of tables that no longer exist. In a transaction. */
  public static void forgetDropped(Connection connection, FileSchema before, FileSchema after)
      throws SQLException {
    try (Query forget = new Query(connection, "DELETE FROM main.__marmot_meta WHERE key=?1")) {
      for (long id : before.tables().keySet()) {
        if (!after.tables().containsKey(id)) {
          forget.bind(1, KEY + id).update();
        }
      }
    }
  }

  /** Those that a schema still has. */
  public static List<UncertainTable> list(Connection connection, FileSchema schema)
      throws SQLException {
    List<UncertainTable> found = new ArrayList<>();
    try (Query query =
        new Query(
            connection, "SELECT key,value FROM main.__marmot_meta WHERE key GLOB '" + KEY + "*'")) {
      query.forEach(
          row -> {
            MigratedTable table =
                schema.tables().get(Long.valueOf(row.text(0).substring(KEY.length())));
            if (table != null) {
              found.add(
                  new UncertainTable(
                      table.id(), Sql.fold(table.name()), Long.parseLong(row.text(1))));
            }
          });
    }
    return found;
  }

  /** No other node has a row that this one lacks. */
  public void forget(Connection connection) throws SQLException {
    try (Query query =
        new Query(connection, "DELETE FROM main.__marmot_meta WHERE key=?1 AND value=?2")) {
      var unused =
          Waiting.immediately(
              connection,
              "note a comparison",
              () -> query.bind(1, KEY + id).bind(2, Long.toString(note)).update());
    }
  }
}
