package dev.marmot.sqlite;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The columns of a row image, as its origin named them. Immutable; shared by the images of a table.
 *
 * @param rowidKey the table declares no key: the key is the rowid and {@code keyColumns} is empty
 * @param keyColumns in key order
 * @param columns stored columns outside the key, in table order; generated columns are left out
 * @param ids which table and columns these are, where their names do not tell
 */
public record TableShape(
    String table, boolean rowidKey, List<String> keyColumns, List<String> columns, Ids ids) {
  public TableShape {
    keyColumns = List.copyOf(keyColumns);
    columns = List.copyOf(columns);
  }

  /** The shape of a table that always had its name, as its columns had theirs. */
  public TableShape(String table, boolean rowidKey, List<String> keyColumns, List<String> columns) {
    this(table, rowidKey, keyColumns, columns, Ids.OF_NAMES);
  }

  /**
   * Rows mostly share one instance. Without the optimising compiler, a record's own method is slow
   * even then.
   */
  @Override
  public boolean equals(@Nullable Object other) {
    return this == other
        || (other instanceof TableShape that
            && table.equals(that.table)
            && rowidKey == that.rowidKey
            && keyColumns.equals(that.keyColumns)
            && columns.equals(that.columns)
            && Objects.equals(ids, that.ids));
  }

  @Override
  public int hashCode() {
    return table.hashCode() + columns.size();
  }

  /**
   * Identities that stay when an application renames a table or a column, or uses a name again.
   * Immutable.
   *
   * @param table 0 for the identity that the name gives
   * @param columns of the key columns, then of the others; empty for those that the names give
   */
  public record Ids(long table, List<Long> columns) {
    /** Nothing was renamed. */
    public static final Ids OF_NAMES = new Ids(0, List.of());

    public Ids {
      columns = List.copyOf(columns);
    }
  }
}
