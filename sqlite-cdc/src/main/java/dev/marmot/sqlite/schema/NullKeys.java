package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Rows with NULL in their primary key. They keep a table from getting hooks, but a table that has
 * hooks goes on replicating its other rows. Stateless.
 */
public final class NullKeys {
  private static final String ALLOWED = "null_keys ";

  private NullKeys() {}

  /**
   * Lets the tables of a scratch copy get hooks in spite of such rows.
   *
   * @param except folded names
   */
  public static void allow(Path copy, Set<String> except) {
    DatabaseFile file = new DatabaseFile(copy, Duration.ZERO);
    try (Connection connection = file.connect()) {
      List<String> tables = new ArrayList<>();
      try (Query names =
          new Query(connection, "SELECT name FROM main.sqlite_schema WHERE type='table'")) {
        names.forEach(row -> tables.add(Sql.fold(row.text(0))));
      }
      tables.removeAll(except);
      Statements.execute(connection, "BEGIN");
      OwnTable.META.create(connection);
      try (Query allow = new Query(connection, "REPLACE INTO main.__marmot_meta VALUES(?1,1)")) {
        for (String table : tables) {
          allow.bind(1, ALLOWED + table).update();
        }
      }
      Statements.execute(connection, "COMMIT");
    } catch (SQLException e) {
      throw file.explained("write", e);
    }
  }

  /**
   * Lets tables that have replicated so far get their hooks back in spite of such rows. Call it in
   * a transaction.
   *
   * @param tables folded names
   */
  public static <T> T allowing(Connection connection, Set<String> tables, Waiting.Action<T> hooking)
      throws SQLException {
    if (tables.isEmpty() || !OwnTable.META.exists(connection)) {
      return hooking.run();
    }
    try (Query allow =
            new Query(connection, "INSERT OR IGNORE INTO main.__marmot_meta VALUES(?1,0)");
        Query end =
            new Query(connection, "DELETE FROM main.__marmot_meta WHERE key GLOB ?1 AND value=0")) {
      for (String table : tables) {
        allow.bind(1, ALLOWED + table).update();
      }
      T hooked = hooking.run();
      end.bind(1, ALLOWED + "*").update();
      return hooked;
    }
  }

  static boolean areAllowed(Connection connection, String table) throws SQLException {
    if (!OwnTable.META.exists(connection)) {
      return false;
    }
    try (Query allowed = new Query(connection, "SELECT 1 FROM main.__marmot_meta WHERE key=?1")) {
      return allowed.bind(1, ALLOWED + Sql.fold(table)).number(0) == 1;
    }
  }

  /** The condition for the other rows. */
  public static String absent(TableSchema table) {
    return table.keyKind() != TableSchema.KeyKind.DECLARED
        ? "1"
        : table.key().stream()
            // The + keeps SQLite from scanning an index in place of the table.
            .map(column -> "+" + Sql.quote(column.name()) + " IS NOT NULL")
            .collect(Collectors.joining(" AND ", "(", ")"));
  }
}
