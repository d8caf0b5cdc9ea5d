package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The rowids of a table that has another key. Confined to the applier thread. */
final class Rowids implements AutoCloseable {
  private final int arity;
  private final CastQuery ofKey;
  private final CastQuery keyAt;
  private final CastQuery free;
  private final CastQuery change;

  Rowids(Connection connection, TableSchema table) {
    String rowid = Sql.quote(table.rowidName().orElseThrow());
    String name = "main." + Sql.quote(table.name());
    String key =
        RowReader.keyNames(table).stream().map(Sql::quote).collect(Collectors.joining(","));
    arity = RowReader.keyArity(table);
    ofKey =
        new CastQuery(
            connection,
            p ->
                "SELECT %s FROM %s WHERE %s"
                    .formatted(rowid, name, RowReader.keyCondition(table, p)));
    keyAt =
        new CastQuery(connection, p -> "SELECT %s FROM %s WHERE %s=?1".formatted(key, name, rowid));
    free =
        new CastQuery(
            connection,
            p ->
                "SELECT iif(max(%1$s)<%3$d,max(%1$s)+1,(SELECT min(%1$s)-1 FROM %2$s)) FROM %2$s"
                    .formatted(rowid, name, Long.MAX_VALUE));
    change =
        new CastQuery(
            connection, p -> "UPDATE %1$s SET %2$s=?2 WHERE %2$s=?1".formatted(name, rowid));
  }

  /** Of the row under this key, which exists. */
  long of(List<SqliteValue> key) throws SQLException {
    return ofKey.bind(key).number(0);
  }

  /** The key of the row that has this rowid. */
  Optional<List<SqliteValue>> keyAt(long rowid) throws SQLException {
    List<List<SqliteValue>> found = new ArrayList<>(1);
    keyAt.bind(List.of(new SqliteValue.Int(rowid))).forEach(row -> found.add(row.values(0, arity)));
    return found.stream().findFirst();
  }

  /** One that no row has, in a table that has rows. */
  long free() throws SQLException {
    return free.bind(List.of()).number(0);
  }

  /** Takes the old rowid and the new one. */
  CastQuery change() {
    return change;
  }

  @Override
  public void close() throws SQLException {
    for (CastQuery query : List.of(ofKey, keyAt, free, change)) {
      query.close();
    }
  }
}
