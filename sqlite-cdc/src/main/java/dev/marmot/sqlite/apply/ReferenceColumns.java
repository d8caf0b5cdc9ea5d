package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.KeyReference;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.CastQuery.Parameters;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.Reference;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The columns of a table that hold keys of other rows, without the rest of the row, which may be
 * large. Confined to the applier thread.
 */
final class ReferenceColumns implements AutoCloseable {
  private final TableSchema schema;
  private final PerShape<List<KeyReference>> places = new PerShape<>(this::find);
  private final List<String> names;
  private final CastQuery read;
  private final CastQuery write;

  ReferenceColumns(Connection connection, TableSchema schema) {
    this.schema = schema;
    this.names =
        schema.references().stream()
            .map(Reference::column)
            .filter(schema.columns()::contains)
            .distinct()
            .toList();
    this.read = new CastQuery(connection, this::readSql);
    this.write = new CastQuery(connection, this::writeSql);
  }

  private String readSql(Parameters parameters) {
    return "SELECT "
        + names.stream().map(Sql::quote).collect(Collectors.joining(","))
        + " FROM main."
        + Sql.quote(schema.name())
        + " WHERE "
        + RowReader.keyCondition(schema, parameters);
  }

  /** The parameters are the key, then what the columns shall hold. */
  private String writeSql(Parameters parameters) {
    int first = RowReader.keyArity(schema) + 1;
    return "UPDATE main."
        + Sql.quote(schema.name())
        + " SET "
        + IntStream.range(0, names.size())
            .mapToObj(i -> Sql.quote(names.get(i)) + "=" + parameters.at(first + i))
            .collect(Collectors.joining(","))
        + " WHERE "
        + RowReader.keyCondition(schema, parameters);
  }

  List<String> names() {
    return names;
  }

  /** Where images of a shape hold such keys. */
  List<KeyReference> in(TableShape shape) {
    return schema.references().isEmpty() ? List.of() : places.of(shape);
  }

  private List<KeyReference> find(TableShape shape) {
    List<String> columns = shape.columns().stream().map(Sql::fold).toList();
    List<String> key = shape.keyColumns().stream().map(Sql::fold).toList();
    List<KeyReference> found = new ArrayList<>();
    for (Reference one : schema.references()) {
      String name = Sql.fold(one.column());
      int at = Math.max(columns.indexOf(name), key.indexOf(name));
      if (at >= 0) {
        found.add(new KeyReference(at, one.table(), key.contains(name)));
      }
    }
    return List.copyOf(found);
  }

  /** Whether the table's key holds keys of other rows. */
  boolean anyInKey() {
    return schema.references().stream().anyMatch(one -> !names.contains(one.column()));
  }

  /** Their values in one row; none when there is no such row. */
  List<SqliteValue> read(List<SqliteValue> key) throws SQLException {
    List<SqliteValue> values = new ArrayList<>();
    read.bind(key).forEach(row -> values.addAll(row.values(0, names.size())));
    return values;
  }

  /** The statement that changes them in one row. */
  Query write(List<SqliteValue> key, List<SqliteValue> values) throws SQLException {
    List<SqliteValue> all = new ArrayList<>(key);
    all.addAll(values);
    return write.bind(all);
  }

  @Override
  public void close() throws SQLException {
    read.close();
    write.close();
  }
}
