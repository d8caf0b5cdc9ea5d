package dev.marmot.sqlite.file.triggers;

import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Set;

/**
 * Proves that Marmot's triggers are still those that Marmot created. SQLite gives a new object the
 * largest rowid of {@code sqlite_schema}. One table of Marmot's is kept last there, so a trigger
 * behind it was created by another program, as in SQLite's twelve steps of a rebuild, and writes
 * may have passed unlogged. After VACUUM all triggers are behind it. Pure functions of a
 * connection.
 */
public final class TriggerMarker {
  private static final String MARKER =
      "(SELECT rowid FROM main.sqlite_schema WHERE name='" + OwnTable.HOOKS.sqlName() + "')";

  private TriggerMarker() {}

  /** Folded names of the tables with a trigger of Marmot's behind the marker. */
  public static Set<String> recreated(Connection connection) throws SQLException {
    Set<String> tables = new HashSet<>();
    try (Query query =
        new Query(
            connection,
            "SELECT tbl_name FROM main.sqlite_schema WHERE type='trigger' AND name GLOB '__marmot_[0-9]*' AND rowid>"
                + MARKER)) {
      query.forEach(row -> tables.add(Sql.fold(row.text(0))));
    }
    return tables;
  }

  /** Vouches for all triggers that exist now. In a write transaction. */
  public static void advance(Connection connection) throws SQLException {
    if (recreated(connection).isEmpty()) {
      return;
    }
    Statements.execute(connection, "PRAGMA writable_schema=ON");
    try {
      Statements.execute(
          connection,
          "UPDATE main.sqlite_schema SET rowid=(SELECT max(rowid)+1 FROM main.sqlite_schema) WHERE rowid="
              + MARKER);
    } finally {
      Statements.execute(connection, "PRAGMA writable_schema=OFF");
    }
  }
}
