package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.SqliteValue;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Finds the one value that a migration has given to all rows that lacked one. Rows that the
 * application has inserted since do not count. Confined to one thread.
 */
final class UniformValue implements TableComparison.Visitor {
  private SqliteValue value = SqliteValue.Null.NULL;
  private long rows;
  private boolean differs;

  private UniformValue() {}

  /**
   * Empty unless two rows have it, since the value of a single row may be that row's own.
   *
   * @param former the column's name before; none if it is new
   */
  static Optional<SqliteValue> of(TableComparison table, List<String> former, String column)
      throws SQLException {
    UniformValue found = new UniformValue();
    table.values(former, List.of(column), found);
    return Optional.of(found.value)
        .filter(it -> !found.differs && found.rows > 1 && it != SqliteValue.Null.NULL);
  }

  @Override
  public boolean visit(List<SqliteValue> was, List<SqliteValue> is) {
    if (was.isEmpty() || was.getFirst() == SqliteValue.Null.NULL) {
      differs = rows++ > 0 && !value.equals(is.getFirst());
      value = is.getFirst();
    }
    return !differs;
  }
}
