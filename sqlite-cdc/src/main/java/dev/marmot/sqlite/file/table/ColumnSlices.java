package dev.marmot.sqlite.file.table;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.Slices;
import dev.marmot.sqlite.file.db.SqlConsumer;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads single values of one table in slices. Confined to the thread of its connection. */
public final class ColumnSlices implements AutoCloseable {
  /** SQLite copies the whole value for each slice, so there are few. */
  private static final int SLICE_BYTES = 16 << 20;

  private static final String SIZE =
      "SELECT typeof(%1$s)='text',octet_length(%1$s) FROM %2$s WHERE typeof(%1$s) IN ('text','blob') AND %3$s";
  private static final String SLICES =
      """
      WITH RECURSIVE __marmot_s(__marmot_i) AS (SELECT 1 UNION ALL SELECT __marmot_i+%4$d FROM __marmot_s WHERE __marmot_i+%4$d<=?%5$d)
      SELECT substr((SELECT CAST(%1$s AS BLOB) FROM %2$s WHERE %3$s),__marmot_i,%4$d) FROM __marmot_s""";

  private final Connection connection;
  private final TableSchema table;
  private final Map<List<String>, CastQuery> queries = new HashMap<>();

  public ColumnSlices(Connection connection, TableSchema table) {
    this.connection = connection;
    this.table = table;
  }

  /** Empty unless the row has a TEXT or BLOB in that column. */
  public Optional<Slices> of(RowReader.StoredRow row, String column) throws SQLException {
    List<SqliteValue> identity = identity(row);
    List<Slices> found = new ArrayList<>(1);
    query(SIZE, column, identity.size())
        .bind(identity)
        .forEach(
            size -> {
              long length = size.number(1);
              found.add(
                  new Slices(
                      size.number(0) != 0,
                      length,
                      slices -> read(identity, column, length, slices)));
            });
    return found.stream().findFirst();
  }

  private void read(
      List<SqliteValue> identity, String column, long length, SqlConsumer<byte[]> slices)
      throws SQLException {
    query(SLICES, column, identity.size())
        .bind(identity)
        .bind(identity.size() + 1, length)
        .forEach(slice -> slices.accept(slice.bytes(0)));
  }

  /** Any value of the row. */
  public SqliteValue value(RowReader.StoredRow row, String column) throws SQLException {
    List<SqliteValue> identity = identity(row);
    SqliteValue[] found = {SqliteValue.Null.NULL};
    query("SELECT %1$s FROM %2$s WHERE %3$s", column, identity.size())
        .bind(identity)
        .forEach(it -> found[0] = it.values(0, 1).getFirst());
    return found[0];
  }

  private List<SqliteValue> identity(RowReader.StoredRow row) {
    return table.keyKind() == TableSchema.KeyKind.DECLARED
        ? List.of(new SqliteValue.Int(row.rowid()))
        : row.key();
  }

  private CastQuery query(String format, String column, int parameters) {
    return queries.computeIfAbsent(
        List.of(format, column),
        _ ->
            new CastQuery(
                connection,
                p ->
                    format.formatted(
                        "t." + Sql.quote(column),
                        "main." + Sql.quote(table.name()) + " AS t",
                        table.keyKind() == TableSchema.KeyKind.DECLARED
                            ? "t." + Sql.quote(table.rowidName().orElseThrow()) + "=?1"
                            : RowReader.keyCondition(table, p),
                        SLICE_BYTES,
                        parameters + 1)));
  }

  @Override
  public void close() throws SQLException {
    for (CastQuery query : queries.values()) {
      query.close();
    }
    queries.clear();
  }
}
