package dev.marmot.node.simulation.schema;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.Statements;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** An application's connection to one file. Confined to the test's thread. */
final class SqlFile implements AutoCloseable {
  /**
   * Pseudo statements, for steps whose SQL depends on the file. A table's name follows the first.
   */
  static final String SAVE_TRIGGERS = "SAVE TRIGGERS ";

  static final String RESTORE_TRIGGERS = "RESTORE TRIGGERS";
  static final String NEXT_SCHEMA_VERSION = "NEXT SCHEMA VERSION";

  /** The text of an object without what key blocks add. */
  static final String DECLARED = "replace(sql,' AuToInCrEmEnT','')";

  private static final String APPLICATIONS =
      " FROM sqlite_schema WHERE name NOT GLOB '__marmot_*' AND name NOT GLOB 'sqlite_*'";

  final Connection connection;
  private List<String> triggers = List.of();

  SqlFile(Path file) throws SQLException {
    connection = DriverManager.getConnection("jdbc:sqlite:" + file);
    Statements.execute(connection, "PRAGMA synchronous=OFF");
  }

  /** What the application sees of a statement: the rows that it changed, or its error. */
  String outcome(String sql) {
    try {
      run(sql);
      return sql.matches("(?s)(INSERT|REPLACE|UPDATE|DELETE).*")
          ? query("SELECT changes()").get(0)
          : "ok";
    } catch (SQLException e) {
      // Which of several violations SQLite meets first depends on its query plan.
      return "error: " + (SqliteError.breaksConstraint(e) ? "constraint" : SqliteError.reason(e));
    }
  }

  void run(String sql) throws SQLException {
    if (sql.startsWith(SAVE_TRIGGERS)) {
      triggers =
          query(
              "SELECT sql FROM sqlite_schema WHERE type='trigger' AND tbl_name='"
                  + sql.substring(SAVE_TRIGGERS.length())
                  + "'");
    } else if (sql.equals(RESTORE_TRIGGERS)) {
      for (String trigger : triggers) {
        run(trigger);
      }
    } else if (sql.equals(NEXT_SCHEMA_VERSION)) {
      run("PRAGMA schema_version=" + (Statements.number(connection, "PRAGMA schema_version") + 1));
    } else {
      Statements.execute(connection, sql);
    }
  }

  List<String> query(String sql) throws SQLException {
    List<String> rows = new ArrayList<>();
    try (Query query = new Query(connection, sql)) {
      query.forEach(row -> rows.add(row.text(0)));
    }
    return rows;
  }

  List<String> tables() throws SQLException {
    return query("SELECT name" + APPLICATIONS + " AND type='table' ORDER BY name");
  }

  /** The schema to the letter, then all rows. */
  List<String> content() throws SQLException {
    List<String> content = query("SELECT " + DECLARED + APPLICATIONS + " ORDER BY type,name");
    content.addAll(query("PRAGMA user_version"));
    content.addAll(rows());
    return content;
  }

  List<String> rows() throws SQLException {
    List<String> rows = new ArrayList<>();
    for (String table : tables()) {
      String values =
          String.join(
              "||','||",
              query(
                  "SELECT 'typeof(' || name || ')||hex(' || name || ')' FROM pragma_table_xinfo('"
                      + table
                      + "')"));
      rows.addAll(
          query("SELECT '%1$s '||id||': '||%2$s FROM %1$s ORDER BY 1".formatted(table, values)));
    }
    return rows;
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
