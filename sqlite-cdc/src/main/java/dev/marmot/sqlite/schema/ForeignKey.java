package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.file.db.Query;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A declared foreign key. All names are in lower case (ASCII). Immutable. */
public record ForeignKey(
    String child, String parent, String onDelete, String onUpdate, List<Column> columns) {
  /** The columns of a virtual table cannot be read without its module. */
  private static final String QUERY =
      """
      SELECT t.name, f."table", f.on_delete, f.on_update, f.id, f."from",
        CASE WHEN f."table" COLLATE NOCASE IN (SELECT name FROM main.sqlite_schema WHERE type='table' AND rootpage>0)
          THEN (SELECT name FROM pragma_table_xinfo(f."table",'main') WHERE iif(f."to" IS NULL, pk=f.seq+1, name=f."to" COLLATE NOCASE)) END,
        c.type, c."notnull", ifnull(c.dflt_value,'NULL')
      FROM main.sqlite_schema AS t CROSS JOIN pragma_foreign_key_list(t.name,'main') AS f CROSS JOIN pragma_table_xinfo(t.name,'main') AS c
      WHERE t.type='table' AND t.rootpage>0 AND ?1 IN ('',t.name) AND c.name=f."from" COLLATE NOCASE ORDER BY t.name, f.id, f.seq
      """;

  /**
   * A column of the child.
   *
   * @param to the parent's column; empty if there is no such column or table
   * @param fallback the expression of its default
   */
  public record Column(String from, String to, String type, boolean notNull, String fallback) {}

  public ForeignKey {
    columns = List.copyOf(columns);
  }

  /** Those of all tables, whether they replicate or not. */
  public static List<ForeignKey> all(Connection connection) throws SQLException {
    return SchemaText.of(connection)
        .derived(AllForeignKeys.class, text -> AllForeignKeys.read(connection, text))
        .keys();
  }

  /** Those that one table declares; with an empty name, all. */
  public static List<ForeignKey> of(Connection connection, String child) throws SQLException {
    Map<List<String>, List<Column>> found = new LinkedHashMap<>();
    try (Query query = new Query(connection, QUERY)) {
      query
          .bind(1, child)
          .forEach(
              row ->
                  found
                      .computeIfAbsent(
                          List.of(
                              Sql.fold(row.text(0)),
                              Sql.fold(row.text(1)),
                              row.text(2),
                              row.text(3),
                              row.text(4)),
                          head -> new ArrayList<>())
                      .add(
                          new Column(
                              Sql.fold(row.text(5)),
                              row.isNull(6) ? "" : Sql.fold(row.text(6)),
                              row.text(7),
                              row.number(8) != 0,
                              row.text(9))));
    }
    List<ForeignKey> keys = new ArrayList<>();
    found.forEach(
        (head, columns) ->
            keys.add(new ForeignKey(head.get(0), head.get(1), head.get(2), head.get(3), columns)));
    return keys;
  }

  public List<String> from() {
    return columns.stream().map(Column::from).toList();
  }

  public List<String> to() {
    return columns.stream().map(Column::to).toList();
  }
}
