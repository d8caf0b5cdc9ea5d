package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.UniqueColumns;
import dev.marmot.sqlite.apply.merge.DeclaredReference;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Rows of the conflict log: what is in their place now, and how they get it back. Stateless. */
final class LosingRows {

  /** An entry of these reasons names columns only if its row has stayed. */
  private static final Set<Conflict.Reason> ROW_STAYS =
      Set.of(Conflict.Reason.OVERWRITTEN, Conflict.Reason.ORPHANED, Conflict.Reason.UNDONE);

  private LosingRows() {}

  static Optional<TableSchema> table(DatabaseSchema schema, RowImage image) {
    return schema.all().stream()
        .filter(table -> Sql.fold(table.name()).equals(Sql.fold(image.table())))
        .filter(table -> RowReader.keyArity(table) == image.key().size())
        .findFirst();
  }

  /** The row under the same key; empty when there is none, or no such table. */
  static Optional<RowImage> present(
      Connection connection, DatabaseSchema schema, RowImage losing, LargeValues large)
      throws SQLException {
    Optional<TableSchema> table = table(schema, losing);
    if (table.isEmpty()) {
      return Optional.empty();
    }
    try (RowReader reader = new RowReader(connection, table.get(), large)) {
      StoredRow row = reader.find(losing.key());
      return Optional.ofNullable(row).map(found -> found.image(table.get().shape(), 0));
    }
  }

  /** Whether the row's table is there, and has no row under its key. */
  static boolean isMissing(Connection connection, DatabaseSchema schema, RowImage losing)
      throws SQLException {
    return table(schema, losing).isPresent()
        && present(connection, schema, losing, LargeValues.COMPARED).isEmpty();
  }

  /** Whether a row under another key has one of its UNIQUE values. */
  static boolean collides(Connection connection, DatabaseSchema schema, RowImage row)
      throws SQLException {
    return UniqueColumns.collidersIn(connection, unchangedTable(schema, row), row).stream()
        .anyMatch(it -> !it.key().equals(row.key()));
  }

  /** The tables with rows that reference the row under the same key. */
  static List<String> referencing(Connection connection, DatabaseSchema schema, RowImage row)
      throws SQLException {
    Optional<TableSchema> table = table(schema, row);
    Set<String> children = new TreeSet<>();
    for (DeclaredReference reference : DeclaredReference.read(connection)) {
      if (table.isPresent()
          && reference.parent().equals(Sql.fold(row.table()))
          && reference.isUsed(connection, table.get(), row.key())) {
        children.add(reference.child());
      }
    }
    return List.copyOf(children);
  }

  /** Writes the row, or deletes it when that is what lost; the application's triggers fire. */
  static void putBack(Connection connection, DatabaseSchema schema, Conflict conflict)
      throws SQLException {
    if (conflict.reason() == Conflict.Reason.SCHEMA) {
      throw new SqliteReplicationException(
          "cannot restore the entry: it holds a schema change; make that change again with SQL",
          null);
    }
    List<String> lost = lostColumns(conflict);
    RowImage losing = conflict.losing();
    Optional<TableSchema> table = table(schema, losing);
    if (table.isPresent() && isPartial(table.get(), conflict)) {
      update(connection, table.get(), losing, lost.isEmpty() ? losing.shape().columns() : lost);
    } else {
      write(connection, schema, losing, lost);
    }
    if (!losing.tombstone() && isMissing(connection, schema, losing)) {
      throw new SqliteReplicationException(
          "cannot restore the row: a trigger or ON CONFLICT IGNORE of table %s discards it; insert it with SQL"
              .formatted(losing.table()),
          null);
    }
  }

  /** None if the whole row lost. The other columns of a merged row may have newer values. */
  static List<String> lostColumns(Conflict conflict) {
    return ROW_STAYS.contains(conflict.reason()) ? conflict.lostColumns() : List.of();
  }

  /** Whether its row has stayed, and the entry lacks large values or columns that were added. */
  static boolean isPartial(TableSchema table, Conflict conflict) {
    List<String> columns = conflict.losing().shape().columns();
    return (!lostColumns(conflict).isEmpty() || conflict.reason() == Conflict.Reason.EQUAL)
        && table.columns().size() > columns.size()
        && table.columns().containsAll(columns);
  }

  private static void update(
      Connection connection, TableSchema table, RowImage losing, List<String> columns)
      throws SQLException {
    List<SqliteValue> values = new ArrayList<>(losing.key());
    columns.forEach(it -> values.add(losing.values().get(losing.shape().columns().indexOf(it))));
    int first = losing.key().size() + 1;
    if (columns.isEmpty()) {
      return;
    }
    try (CastQuery update =
        new CastQuery(
            connection,
            parameters ->
                "UPDATE main.%s SET %s WHERE %s"
                    .formatted(
                        Sql.quote(table.name()),
                        IntStream.range(0, columns.size())
                            .mapToObj(
                                i -> Sql.quote(columns.get(i)) + "=" + parameters.at(first + i))
                            .collect(Collectors.joining(",")),
                        RowReader.keyCondition(table, parameters)))) {
      if (update.bind(values).update() == 0) {
        throw new SqliteReplicationException(
            "cannot write the row again: it is gone from %s, and the entry has only some of its columns; insert it with SQL"
                .formatted(table.name()),
            null);
      }
    }
  }

  static TableSchema unchangedTable(DatabaseSchema schema, RowImage losing) {
    return table(schema, losing)
        .filter(found -> losing.tombstone() || found.columns().equals(losing.shape().columns()))
        .orElseThrow(
            () ->
                new SqliteReplicationException(
                    "cannot write the row again: table %s is gone, or has other columns now; give the values of new columns with --set COLUMN=VALUE, or write the row with SQL"
                        .formatted(losing.table()),
                    null));
  }

  /**
   * @param lost the columns to change if a row is there; none for all
   */
  static void write(
      Connection connection, DatabaseSchema schema, RowImage losing, List<String> lost)
      throws SQLException {
    TableSchema table = unchangedTable(schema, losing);
    try (CastQuery write =
        new CastQuery(
            connection,
            parameters ->
                losing.tombstone()
                    ? "DELETE FROM main.%s WHERE %s"
                        .formatted(
                            Sql.quote(table.name()), RowReader.keyCondition(table, parameters))
                    : upsert(table, lost, parameters))) {
      var unused = write.bind(new NamedRow(losing).all()).update();
    }
  }

  private static String upsert(
      TableSchema table, List<String> lost, CastQuery.Parameters parameters) {
    List<String> names = new ArrayList<>(RowReader.keyNames(table));
    String key = quoted(names);
    names.addAll(table.columns());
    String sql =
        table.shadow().isPresent()
            ? "REPLACE INTO main.%s(%s) VALUES(%s)"
            : "INSERT INTO main.%s AS __marmot_row(%s) VALUES(%s) ON CONFLICT(%s) DO UPDATE SET %s";
    return sql.formatted(
        Sql.quote(table.name()),
        quoted(names),
        IntStream.rangeClosed(1, names.size())
            .mapToObj(parameters::at)
            .collect(Collectors.joining(",")),
        key,
        names.stream()
            .skip(table.columns().isEmpty() ? 0 : RowReader.keyArity(table))
            .filter(name -> lost.isEmpty() || lost.contains(name))
            .map(name -> Sql.quote(name) + "=excluded." + Sql.quote(name))
            .collect(Collectors.joining(",")));
  }

  private static String quoted(List<String> names) {
    return names.stream().map(Sql::quote).collect(Collectors.joining(","));
  }
}
