package dev.marmot.sqlite.apply.install;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.SQLException;
import java.util.List;

/** What an install asks of single rows. Pure functions. */
final class SnapshotRows {
  private SnapshotRows() {}

  /** Part of a row must never be held or parked as if it were the row. */
  static void requireWhole(StoredRow row, TableSchema table, long mostBytes, String reason) {
    if (!row.whole()) {
      throw new SqliteReplicationException(
          ("cannot install the snapshot: table %s here does not take a row of %d bytes (%s), and a"
                  + " rejected row above --max-row-bytes=%d cannot be kept; make the table as on the"
                  + " other nodes, or raise the limit")
              .formatted(table.name(), row.tooLarge(), reason, mostBytes),
          null);
    }
  }

  /** What an index cannot be computed for stands in no row's way there. */
  static List<StoredRow> colliders(TableWriter table, RowImage image) throws SQLException {
    try {
      return table.unique().colliders(image);
    } catch (SQLException e) {
      if (!SqliteError.refusesRow(e)) {
        throw e;
      }
      return List.of();
    }
  }
}
