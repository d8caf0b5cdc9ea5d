package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.schema.SchemaText;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A stored column of an ordinary table, as SQLite describes it. Immutable.
 *
 * @param affinity what SQLite makes of values that are stored here
 * @param notNull NULL is refused
 */
public record StoredColumn(
    String name, String type, String affinity, boolean notNull, String defaultSql) {
  private record All(Map<String, List<StoredColumn>> byTable) {}

  /** By the folded names of the tables, without generated columns. */
  public static Map<String, List<StoredColumn>> read(Connection connection) throws SQLException {
    return SchemaText.of(connection).derived(All.class, _ -> query(connection)).byTable();
  }

  private static All query(Connection connection) throws SQLException {
    Map<String, List<StoredColumn>> columns = new HashMap<>();
    try (Query query =
        new Query(
            connection,
            "SELECT t.name, c.name, c.type, t.strict AND upper(c.type)='ANY', c.\"notnull\", ifnull(c.dflt_value,'NULL')"
                + " FROM pragma_table_list AS t, pragma_table_xinfo(t.name,'main') AS c"
                + " WHERE t.schema='main' AND t.type='table' AND c.hidden=0 ORDER BY c.cid")) {
      query.forEach(
          row -> {
            String type = row.text(2);
            String affinity = Sql.affinityOf(row.number(3) != 0 ? "" : type);
            columns
                .computeIfAbsent(Sql.fold(row.text(0)), _ -> new ArrayList<>())
                .add(
                    new StoredColumn(row.text(1), type, affinity, row.number(4) != 0, row.text(5)));
          });
    }
    return new All(Collections.unmodifiableMap(columns));
  }
}
