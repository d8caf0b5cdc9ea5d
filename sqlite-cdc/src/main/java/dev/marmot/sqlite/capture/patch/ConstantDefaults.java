package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The declared defaults that give every row the same value. Pure functions of a connection. */
final class ConstantDefaults {
  private ConstantDefaults() {}

  /**
   * By their place among the values of an image, as SQLite stores them.
   *
   * @param scratch an empty database with the file's encoding
   */
  static Map<Integer, SqliteValue> read(Connection file, TableSchema table, Connection scratch)
      throws SQLException {
    List<Integer> places = new ArrayList<>();
    List<String> columns = new ArrayList<>();
    try (Query query =
        new Query(
            file,
            "SELECT name,type,dflt_value FROM pragma_table_info(?1,'main') WHERE dflt_value NOT NULL")) {
      query
          .bind(1, table.name())
          .forEach(
              row -> {
                int place = table.columns().indexOf(row.text(0));
                List<SqlTokens.Token> tokens = SqlTokens.of(row.text(2));
                if (place >= 0 && tokens.stream().noneMatch(ConstantDefaults::mayVary)) {
                  // A name stands for a text only outside brackets.
                  String value = tokens.size() == 1 ? row.text(2) : "(" + row.text(2) + "\n)";
                  places.add(place);
                  String type = row.text(1).isEmpty() ? "" : Sql.quote(row.text(1));
                  columns.add("c" + place + " " + type + " DEFAULT " + value + "\n");
                }
              });
    }
    Map<Integer, SqliteValue> defaults = new HashMap<>();
    if (!places.isEmpty()) {
      Statements.execute(scratch, "CREATE TABLE t(" + String.join(",", columns) + ")");
      Statements.execute(scratch, "INSERT INTO t DEFAULT VALUES");
      try (Query query = new Query(scratch, "SELECT * FROM t")) {
        query.forEach(
            row -> {
              List<SqliteValue> values = row.values(0, places.size());
              for (int i = 0; i < places.size(); i++) {
                defaults.put(places.get(i), values.get(i));
              }
            });
      }
    }
    return defaults;
  }

  private static boolean mayVary(SqlTokens.Token token) {
    return token.symbol('(')
        || token.is("CURRENT_TIME")
        || token.is("CURRENT_DATE")
        || token.is("CURRENT_TIMESTAMP");
  }
}
