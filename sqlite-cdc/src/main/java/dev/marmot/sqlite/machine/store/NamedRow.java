package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.schema.Sql;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A row whose key and values are reached by their columns' names, in lower case. Immutable. */
record NamedRow(RowImage row) {
  private List<String> names() {
    TableShape shape = row.shape();
    return Stream.concat(
            shape.rowidKey() ? Stream.of("") : shape.keyColumns().stream(),
            shape.columns().stream())
        .map(Sql::fold)
        .toList();
  }

  /** The key, then the other values. */
  List<SqliteValue> all() {
    return Stream.concat(row.key().stream(), row.values().stream()).toList();
  }

  boolean has(String column) {
    return !column.isEmpty() && names().contains(column);
  }

  /** NULL for a column that it lacks. */
  List<SqliteValue> get(List<String> columns) {
    List<SqliteValue> all = all();
    return columns.stream()
        .map(names()::indexOf)
        .map(it -> it < 0 || it >= all.size() ? SqliteValue.Null.NULL : all.get(it))
        .toList();
  }

  /** The key hash stays what it is. */
  NamedRow with(List<String> columns, List<SqliteValue> values) {
    List<SqliteValue> all = new ArrayList<>(all());
    for (int i = 0; i < columns.size(); i++) {
      all.set(names().indexOf(columns.get(i)), values.get(i));
    }
    int keys = row.key().size();
    return new NamedRow(
        row.under(List.copyOf(all.subList(0, keys)), row.keyHash())
            .with(List.copyOf(all.subList(keys, all.size()))));
  }
}
