package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the tables that have rows whose key is NULL or too large. Such rows do not replicate. A
 * table without any is searched again only after capture has met one. Confined to its caller's
 * lock.
 */
final class KeylessRows {
  /** By the number of a table that had none, what capture had met by then. */
  private final Map<Long, Long> clean = new HashMap<>();

  /**
   * @param met by table, a number that grows whenever capture meets such a key
   */
  List<String> find(Connection connection, DatabaseSchema schema, Map<String, Long> met)
      throws SQLException {
    List<String> found = new ArrayList<>();
    for (TableSchema table : schema.tables().values()) {
      Long seen = met.getOrDefault(table.name(), 0L);
      if (table.id() == 0 || seen.equals(clean.get(table.id()))) {
        continue;
      }
      if (hasAny(connection, table)) {
        found.add(table.name());
      } else {
        clean.put(table.id(), seen);
      }
    }
    return found.stream().sorted().toList();
  }

  private static boolean hasAny(Connection connection, TableSchema table) throws SQLException {
    TableSchema.KeyKind kind = table.keyKind();
    return (kind == TableSchema.KeyKind.DECLARED || kind == TableSchema.KeyKind.WITHOUT_ROWID)
        && Statements.number(
                connection,
                "SELECT EXISTS(SELECT 1 FROM main.%s AS t WHERE (%s) IS NOT TRUE)"
                    .formatted(Sql.quote(table.name()), RowReader.hasKey(table, "t")))
            == 1;
  }
}
