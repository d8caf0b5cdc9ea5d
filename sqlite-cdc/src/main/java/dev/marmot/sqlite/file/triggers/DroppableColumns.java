package dev.marmot.sqlite.file.triggers;

import dev.marmot.sqlite.schema.TableSchema.UniqueIndex;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Lets a trigger name a column without keeping the application from dropping it. SQLite refuses
 * {@code DROP COLUMN} if a trigger would no longer compile. It looks for a name in the enclosing
 * queries last, so a row of NULLs there takes the dropped column's place. Pure.
 */
final class DroppableColumns {

  private DroppableColumns() {}

  /**
   * Encloses scalar queries.
   *
   * @param columns quoted; the queries may name them unqualified and with {@code NEW}
   * @param table quoted; the condition of a partial index may qualify columns with it
   */
  static List<String> around(
      List<String> queries, List<String> columns, String table, UniqueIndex index) {
    return queries.stream()
        .map(query -> index.where().isEmpty() ? query : enclose(query, columns, table))
        .map(query -> enclose(query, columns, "new"))
        .toList();
  }

  /** Encloses a scalar query that names the columns with {@code NEW} and {@code OLD}. */
  static String aroundBothRows(String query, List<String> columns) {
    return enclose(enclose(query, columns, "new"), columns, "old");
  }

  private static String enclose(String query, List<String> columns, String alias) {
    String nulls =
        columns.stream().map(column -> "NULL AS " + column).collect(Collectors.joining(","));
    return "(SELECT %s FROM (SELECT %s) AS %s)".formatted(query, nulls, alias);
  }
}
