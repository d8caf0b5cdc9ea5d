package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.ddl.ColumnFills;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.migration.capture.Layout.Column;
import dev.marmot.sqlite.migration.capture.Layout.Table;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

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
    for (Column column : match.added()) {
      long id = schema.newColumnId(known.id(), column.name());
      added.add(new MigratedColumn(id, column.name(), fill(column)));
    }
    Map<String, MigratedColumn> same = Map.of();
    if (rows.isPresent() && !gone.isEmpty() && !added.isEmpty()) {
      RenamedColumns renamed = new RenamedColumns(gone, known.columns(), added, is.columns());
      rows.get().values(names(gone), names(added), renamed);
      same = renamed.found();
    }
    List<MigratedColumn> columns = new ArrayList<>();
    for (Column column : is.columns()) {
      MigratedColumn former = match.staying().getOrDefault(column.name(), same.get(column.name()));
      if (former == null) {
        columns.add(
            added.stream().filter(c -> c.name().equals(column.name())).findFirst().orElseThrow());
      } else {
        // Where NULL is no longer allowed, it becomes the fill.
        boolean refused = former.fill() == SqliteValue.Null.NULL && column.notNull();
        SqliteValue fill = refused ? fill(column) : former.fill();
        columns.add(new MigratedColumn(former.id(), column.name(), fill));
      }
    }
    return is.identified(known.id(), columns);
  }

  private SqliteValue fill(Column column) throws SQLException {
    MigratedColumn named = is.named().column(column.name()).orElseThrow();
    try (ColumnFills fills = new ColumnFills()) {
      boolean unique =
          is.schema().uniqueIndexes().stream()
              .anyMatch(index -> index.columns().contains(column.name()));
      return fills.chosen(connection, is.named(), named, unique).fill();
    }
  }

  private static List<String> names(List<MigratedColumn> columns) {
    return columns.stream().map(MigratedColumn::name).toList();
  }
}
