package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.file.ddl.SchemaObject.Kind;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/**
 * How long a conversion would keep the application from writing. Pure, but for reading rows.
 *
 * <p>The times are those of rows of 150 bytes on an ordinary disk; it is about the difference
 * between nothing, a second and a minute.
 */
public final class LockEstimate {
  private static final Duration COPIED_ROW = Duration.ofNanos(5_500);
  private static final Duration DROPPED_ROW = Duration.ofNanos(2_000);
  private static final Duration INDEXED_ROW = Duration.ofNanos(1_500);

  private static final int ROW_BYTES = 150;
  private static final int MARGIN = 8;

  /** In steps, an index costs a copy of its table: over ten times the work. */
  private static final int INDEX_MARGIN = 3;

  private LockEstimate() {}

  /**
   * Whether the application could wait longer than this. On a slow or busy machine everything takes
   * much longer than estimated, while short steps cost little where they are not needed.
   */
  static boolean mayExceed(Duration estimate, Duration most, boolean onlyIndexes) {
    return estimate.multipliedBy(onlyIndexes ? INDEX_MARGIN : MARGIN).compareTo(most) > 0;
  }

  /** Whether a table keeps its rows, so that all of its time is that of new indexes. */
  static boolean onlyIndexes(FileSchema from, FileSchema to, MigratedTable old) {
    MigratedTable table = to.tables().get(old.id());
    return table != null && TablePlan.of(from, to, table) != TablePlan.REBUILD;
  }

  /** For one table, as it is before; the connection needs no lock. */
  static Duration of(Connection connection, FileSchema from, FileSchema to, MigratedTable old)
      throws SQLException {
    MigratedTable table = to.tables().get(old.id());
    List<SchemaObject> indexes = indexes(to, old.id());
    Duration row = DROPPED_ROW;
    if (table != null && TablePlan.of(from, to, table) == TablePlan.REBUILD) {
      row = COPIED_ROW.plus(INDEXED_ROW.multipliedBy(indexes.size()));
    } else if (table != null) {
      int added = indexes.size() - kept(from, to, old.id()).size();
      row = INDEXED_ROW.multipliedBy(added);
    }
    return row.isZero() ? row : row.multipliedBy(rows(connection, old));
  }

  /**
   * The indexes of a table, as they were, that are neither dropped nor made anew by the same name.
   */
  static List<SchemaObject> kept(FileSchema from, FileSchema to, long table) {
    List<SchemaObject> after = indexes(to, table);
    return indexes(from, table).stream()
        .filter(
            index -> after.stream().anyMatch(other -> Dependants.sameIndex(from, index, to, other)))
        .toList();
  }

  static List<SchemaObject> indexes(FileSchema schema, long table) {
    return schema.objects().stream()
        .filter(object -> object.kind() == Kind.INDEX && object.table() == table)
        .toList();
  }

  /** How many rows of the usual size would be as much work. */
  private static long rows(Connection connection, MigratedTable table) throws SQLException {
    List<String> bytes =
        table.columns().stream()
            .map(column -> "ifnull(octet_length(" + Sql.quote(column.name()) + "),0)")
            .toList();
    return Statements.number(
        connection,
        "SELECT max(count(*),ifnull(sum(%s),0)/%d) FROM main.%s"
            .formatted(Sql.balanced(bytes, "+"), ROW_BYTES, Sql.quote(table.name())));
  }
}
