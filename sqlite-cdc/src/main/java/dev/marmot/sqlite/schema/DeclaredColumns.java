package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.file.db.Query;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;

/** The declared types of a table's columns, generated ones included. Immutable. */
public record DeclaredColumns(Map<String, String> types) {
  public static DeclaredColumns read(Connection connection, String table) throws SQLException {
    Map<String, String> types = new HashMap<>();
    try (Query query =
        new Query(connection, "SELECT name,type FROM pragma_table_xinfo(?1,'main')")) {
      query.bind(1, table).forEach(row -> types.put(Sql.fold(row.text(0)), Sql.fold(row.text(1))));
    }
    return new DeclaredColumns(Map.copyOf(types));
  }

  public boolean has(String column) {
    return types.containsKey(Sql.fold(column));
  }

  /** Whether the column has INTEGER affinity. */
  public boolean isInteger(String column) {
    return type(column).contains("int");
  }

  /** Whether the type is NUMERIC without a scale, which stores whole numbers as integers. */
  public boolean isNumeric(String column) {
    return type(column).matches("numeric\\s*(\\(\\s*\\d+\\s*(,\\s*0\\s*)?\\))?");
  }

  String affinity(String column) {
    return Sql.affinityOf(type(column));
  }

  /** Whether the type is meant for numbers with a fraction. */
  public boolean isFractional(String column) {
    return affinity(column).equals("REAL") || type(column).matches("(decimal|numeric).*");
  }

  private String type(String column) {
    return types.getOrDefault(Sql.fold(column), "");
  }
}
