package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.ddl.ColumnDeclarations;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.StoredColumn;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.migration.capture.Layout.Table;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What every node makes of a row when the schema of its table changes: columns that stay keep their
 * values, new ones have their fill, and so has what was NULL where that is refused now. Confined to
 * one thread.
 */
final class RowMapping {
  private final List<Cell> cells = new ArrayList<>();
  private final StoredValues stored;

  /**
   * Prepares.
   *
   * @param known the table as it was, with the identities of its columns
   * @param target as it is
   */
  RowMapping(
      TableShape before,
      MigratedTable known,
      Table after,
      MigratedTable target,
      StoredValues stored) {
    this.stored = stored;
    ColumnDeclarations declared = ColumnDeclarations.of(known);
    List<String> names = new ArrayList<>(before.keyColumns());
    names.addAll(before.columns());
    int first = before.rowidKey() ? 1 : 0;
    for (String name : after.schema().columns()) {
      MigratedColumn column = target.column(name).orElseThrow();
      Optional<MigratedColumn> was = known.column(column.id());
      if (was.isEmpty()) {
        cells.add(new Cell(-1, column.fill(), null, false));
        continue;
      }
      String from = was.get().name();
      StoredColumn is = after.column(name).orElseThrow();
      String affinity = is.affinity();
      cells.add(
          new Cell(
              first + names.indexOf(from),
              column.fill(),
              affinity.equals(declared.affinity(from)) ? null : affinity,
              is.notNull()));
    }
  }

  /**
   * Where a value comes from.
   *
   * @param source place among the former row's key values and other values, or -1
   * @param affinity that of the column, where it had another one
   * @param notNull NULL becomes the fill
   */
  private record Cell(int source, SqliteValue fill, @Nullable String affinity, boolean notNull) {}

  /** The values beside the key, as they should be now. */
  List<SqliteValue> values(StoredRow before) throws SQLException {
    SqliteValue[] values = new SqliteValue[cells.size()];
    int keys = before.key().size();
    for (int i = 0; i < values.length; i++) {
      Cell cell = cells.get(i);
      int source = cell.source();
      SqliteValue value =
          source < 0
              ? cell.fill()
              : source < keys ? before.key().get(source) : before.values().get(source - keys);
      if (value == SqliteValue.Null.NULL && cell.notNull()) {
        value = cell.fill();
      }
      values[i] = cell.affinity() == null ? value : stored.in(cell.affinity(), value);
    }
    return List.of(values);
  }
}
