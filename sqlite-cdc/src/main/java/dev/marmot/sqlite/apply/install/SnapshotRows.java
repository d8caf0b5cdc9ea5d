package dev.marmot.sqlite.apply.install;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import java.sql.SQLException;
import java.util.List;

/** What an install asks of single rows. Pure functions. */
final class SnapshotRows {
  private SnapshotRows() {}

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
