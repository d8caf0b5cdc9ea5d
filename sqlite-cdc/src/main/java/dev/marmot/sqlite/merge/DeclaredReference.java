package dev.marmot.sqlite.merge;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.db.CastQuery;
import dev.marmot.sqlite.db.Query;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.table.RowReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A foreign key between two tables. Immutable.
 *
 * @param from columns of the child
 * @param to columns of the parent, in the same order
 */
public record DeclaredReference(String child, List<String> from, String parent, List<String> to) {
  public DeclaredReference {
    from = List.copyOf(from);
    to = List.copyOf(to);
  }

  /** All that are complete, with names in lower case (ASCII). */
  public static List<DeclaredReference> read(Connection connection) throws SQLException {
    Map<List<String>, List<List<String>>> columns = new LinkedHashMap<>();
    try (Query query =
        new Query(
            connection,
            """
            SELECT t.name, f."table", f.id, f."from", ifnull((SELECT name
              FROM pragma_table_xinfo(f."table",'main')
              WHERE iif(f."to" IS NULL, pk=f.seq+1, name=f."to" COLLATE NOCASE)),'')
            FROM main.sqlite_schema AS t, pragma_foreign_key_list(t.name,'main') AS f
            WHERE t.type='table' AND t.rootpage>0 ORDER BY t.name, f.id, f.seq
            """)) {
      query.forEach(
          row ->
              columns
                  .computeIfAbsent(
                      List.of(Sql.fold(row.text(0)), Sql.fold(row.text(1)), row.text(2)),
                      unused -> new ArrayList<>())
                  .add(List.of(Sql.fold(row.text(3)), Sql.fold(row.text(4)))));
    }
    return columns.entrySet().stream()
        .map(
            key ->
                new DeclaredReference(
                    key.getKey().get(0),
                    key.getValue().stream().map(pair -> pair.get(0)).toList(),
                    key.getKey().get(1),
                    key.getValue().stream().map(pair -> pair.get(1)).toList()))
        .filter(reference -> !reference.to().contains(""))
        .toList();
  }

  /**
   * The condition that row {@code c} references row {@code p}. As in SQLite's own check, the
   * parent's column gives affinity and collation.
   */
  String condition() {
    return IntStream.range(0, from.size())
        .mapToObj(i -> "p." + Sql.quote(to.get(i)) + "=+c." + Sql.quote(from.get(i)))
        .collect(Collectors.joining(" AND "));
  }

  /** Whether a row references the parent's row under this key. */
  public boolean isUsed(Connection connection, TableSchema table, List<SqliteValue> key)
      throws SQLException {
    // Without the sign, SQLite can use an index on the child's columns.
    try (CastQuery query =
        new CastQuery(
            connection,
            parameters ->
                "SELECT 1 FROM (SELECT %s FROM main.%s WHERE %s) AS p, main.%s AS c WHERE %s LIMIT 1"
                    .formatted(
                        to.stream().map(Sql::quote).collect(Collectors.joining(",")),
                        Sql.quote(parent),
                        RowReader.keyCondition(table, parameters),
                        Sql.quote(child),
                        condition().replace("=+c.", "=c.")))) {
      return query.bind(key).number(0) == 1;
    }
  }
}
