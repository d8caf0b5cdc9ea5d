package dev.marmot.sqlite.apply.merge;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.schema.ForeignKey;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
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
    return ForeignKey.all(connection).stream()
        .map(key -> new DeclaredReference(key.child(), key.from(), key.parent(), key.to()))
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

  /** Whether a row is stored that these values of the child's columns reference. */
  public boolean hasParent(Connection connection, List<SqliteValue> values) throws SQLException {
    try (CastQuery query =
        new CastQuery(
            connection,
            parameters ->
                IntStream.range(0, to.size())
                    .mapToObj(i -> Sql.quote(to.get(i)) + "=+" + parameters.at(i + 1))
                    .collect(
                        Collectors.joining(
                            " AND ", "SELECT 1 FROM main." + Sql.quote(parent) + " WHERE ", "")))) {
      return query.bind(values).number(0) == 1;
    }
  }
}
