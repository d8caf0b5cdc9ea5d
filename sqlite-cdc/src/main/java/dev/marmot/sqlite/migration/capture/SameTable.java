package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.ddl.ColumnDeclarations;
import dev.marmot.sqlite.file.ddl.ColumnFills;
import dev.marmot.sqlite.file.ddl.ComputedDefault;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.StoredColumn;
import dev.marmot.sqlite.migration.capture.Layout.Table;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A table that was known, with the identities of the columns that it has now. One thread. */
final class SameTable {
  private final ColumnMatch match;
  private final MigratedTable known;
  private final Table is;
  private final FileSchema schema;
  private final Connection connection;

  SameTable(ColumnMatch match, FileSchema schema, Connection connection) {
    this.match = match;
    this.known = match.known();
    this.is = match.after();
    this.schema = schema;
    this.connection = connection;
  }

  /**
   * Tells renamed columns from dropped and added ones.
   *
   * @param rows as they were and as they are; without them no column counts as renamed
   */
  MigratedTable identify(Optional<TableComparison> rows) throws SQLException {
    List<MigratedColumn> gone = match.gone();
    List<MigratedColumn> added = new ArrayList<>();
    for (StoredColumn column : match.added()) {
      added.add(added(column, rows));
    }
    Map<String, MigratedColumn> same = Map.of();
    if (rows.isPresent() && !gone.isEmpty() && !added.isEmpty()) {
      RenamedColumns renamed = new RenamedColumns(gone, known.columns(), added, is.columns());
      rows.get().values(names(gone), names(added), renamed);
      same = renamed.found();
    }
    Set<Long> notNull = known.notNull();
    List<MigratedColumn> columns = new ArrayList<>();
    for (StoredColumn column : is.columns()) {
      MigratedColumn former = match.staying().getOrDefault(column.name(), same.get(column.name()));
      if (former == null) {
        columns.add(
            added.stream().filter(c -> c.name().equals(column.name())).findFirst().orElseThrow());
      } else {
        boolean required = column.notNull() && !notNull.contains(former.id());
        columns.add(required ? required(former, column, rows) : former.named(column.name()));
      }
    }
    return is.identified(known.id(), columns);
  }

  private MigratedColumn added(StoredColumn column, Optional<TableComparison> rows)
      throws SQLException {
    String name = column.name();
    MigratedColumn declared = declared(schema.newColumnId(known.id(), name), name);
    boolean unique =
        is.schema().uniqueIndexes().stream().anyMatch(index -> index.columns().contains(name));
    MigratedColumn chosen = ColumnFills.chosen(connection, is.named(), declared, unique);
    return chosen.uniform() ? chosen : uniform(chosen, List.of(), rows);
  }

  /** A column that no longer allows NULL. Rows that lack it altogether keep their former fill. */
  private MigratedColumn required(
      MigratedColumn former, StoredColumn column, Optional<TableComparison> rows)
      throws SQLException {
    MigratedColumn declared = declared(former.id(), column.name());
    return former.fill() == SqliteValue.Null.NULL
        ? uniform(declared, List.of(former.name()), rows)
        : new MigratedColumn(former.id(), column.name(), former.fill(), false, declared.seed());
  }

  private MigratedColumn declared(long id, String name) {
    String seed =
        ColumnDeclarations.of(is.named()).defaultSql(name).map(ComputedDefault::newSeed).orElse("");
    return new MigratedColumn(id, name, is.named().column(name).orElseThrow().fill(), false, seed);
  }

  /**
   * With the one value that the migration has given to all rows, if there is no constant default.
   *
   * @param former its name before; none if it is new
   */
  private MigratedColumn uniform(
      MigratedColumn column, List<String> former, Optional<TableComparison> rows)
      throws SQLException {
    if (rows.isEmpty()
        || !is.schema().columns().contains(column.name())
        || ColumnDeclarations.of(is.named()).defaultsToFill(column)) {
      return column;
    }
    return UniformValue.of(rows.get(), former, column.name())
        .map(value -> new MigratedColumn(column.id(), column.name(), value, true, column.seed()))
        .orElse(column);
  }

  private static List<String> names(List<MigratedColumn> columns) {
    return columns.stream().map(MigratedColumn::name).toList();
  }
}
