package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** Sees what apply transactions do to the tables, inside the transaction and on its thread. */
@FunctionalInterface
public interface RowWatcher {
  /**
   * A row was written or deleted.
   *
   * @param image what came for it
   * @param before null when there was no row under its key
   * @param after null when there is none now
   * @param vacated whether the row had made room, so that another one may have had its values since
   */
  void changed(
      TableSchema table,
      RowImage image,
      @Nullable StoredRow before,
      @Nullable StoredRow after,
      boolean vacated)
      throws SQLException;
}
