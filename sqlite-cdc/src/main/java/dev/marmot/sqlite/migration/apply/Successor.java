package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.TableShape.Ids;
import dev.marmot.sqlite.file.ddl.ColumnDeclarations;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.schema.Sql;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The table that took the name of a dropped one, and whose key still identifies the old rows: it
 * has all the old key columns in their types, and a default in the others. No new column needs
 * another value than its constant default. Immutable.
 */
record Successor(MigratedTable table) {
  static Optional<Successor> of(MigratedTable dropped, FileSchema next) {
    if (next.tables().containsKey(dropped.id()) || dropped.rowidKey()) {
      return Optional.empty();
    }
    return next.table(dropped.name())
        .map(Successor::new)
        .filter(found -> found.identifies(dropped));
  }

  private boolean identifies(MigratedTable dropped) {
    List<String> key = key(table).stream().map(column -> Sql.fold(column.name())).toList();
    ColumnDeclarations before = ColumnDeclarations.of(dropped);
    ColumnDeclarations after = ColumnDeclarations.of(table);
    return key(dropped).stream().allMatch(column -> key.contains(Sql.fold(column.name())))
        && key(table).stream()
            .map(MigratedColumn::name)
            .filter(name -> dropped.column(name).isPresent())
            .allMatch(name -> before.affinity(name).equals(after.affinity(name)))
        && key(table).stream()
            .allMatch(
                column ->
                    dropped.column(column.name()).isPresent()
                        || column.fill() != SqliteValue.Null.NULL)
        && table.columns().stream()
            .filter(column -> dropped.column(column.name()).isEmpty())
            .allMatch(after::defaultsToFill);
  }

  private static List<MigratedColumn> key(MigratedTable table) {
    return table.key().stream().map(id -> table.column(id).orElseThrow()).toList();
  }

  /** The columns of the dropped table that this one does not have. */
  List<MigratedColumn> lacking(MigratedTable dropped) {
    return dropped.columns().stream()
        .filter(column -> table.column(column.name()).isEmpty())
        .toList();
  }

  /**
   * A row of the dropped table in this one's columns, by their names. The key hash is the old one.
   */
  RowImage fit(RowImage row) {
    List<MigratedColumn> key = key(table);
    List<MigratedColumn> others =
        table.columns().stream().filter(column -> !key.contains(column)).toList();
    TableShape shape =
        new TableShape(
            table.name(),
            false,
            key.stream().map(MigratedColumn::name).toList(),
            others.stream().map(MigratedColumn::name).toList(),
            new Ids(
                table.id(),
                Stream.concat(key.stream(), others.stream()).map(MigratedColumn::id).toList()));
    return new RowImage(
        shape,
        values(row, key),
        row.tombstone() ? List.of() : values(row, others),
        row.tombstone(),
        false,
        row.keyHash());
  }

  private static List<SqliteValue> values(RowImage row, List<MigratedColumn> columns) {
    Map<String, SqliteValue> byName = new HashMap<>();
    for (int i = 0; i < row.key().size(); i++) {
      byName.put(Sql.fold(row.shape().keyColumns().get(i)), row.key().get(i));
    }
    for (int i = 0; i < row.values().size(); i++) {
      byName.put(Sql.fold(row.shape().columns().get(i)), row.values().get(i));
    }
    return columns.stream()
        .map(column -> byName.getOrDefault(Sql.fold(column.name()), column.fill()))
        .toList();
  }
}
