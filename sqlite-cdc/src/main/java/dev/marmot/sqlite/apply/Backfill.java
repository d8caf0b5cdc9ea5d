package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.schema.NameIds;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What a migration writes into its new columns also reaches rows that are pending here: whoever
 * wrote those did not know the columns, and would empty them again on all nodes
 * (docs/internals/schema.md#concurrent-writes). Immutable.
 *
 * @param before the file's schema before the migration
 */
record Backfill(FileSchema before, FileSchema after) {
  /** Whether the table has gained a column. */
  boolean widens(long table) {
    MigratedTable was = before.tables().get(table);
    MigratedTable is = after.tables().get(table);
    return was != null
        && is != null
        && is.columns().stream().anyMatch(column -> was.column(column.id()).isEmpty());
  }

  /**
   * The local row with the values that the migration gave it.
   *
   * @return empty when there are none that it lacks
   */
  Optional<RowImage> into(RowImage local, RowImage migrated) {
    long id = NameIds.table(local.shape());
    MigratedTable was = before.tables().get(id);
    MigratedTable is = after.tables().get(id);
    if (was == null
        || is == null
        || migrated.tombstone()
        || migrated.inserted()
        || !local.shape().equals(migrated.shape())) {
      return Optional.empty();
    }
    List<SqliteValue> values = new ArrayList<>(local.values());
    for (int i = 0; i < values.size(); i++) {
      if (is.column(local.shape().columns().get(i))
          .filter(column -> was.column(column.id()).isEmpty())
          .isPresent()) {
        values.set(i, migrated.values().get(i));
      }
    }
    return values.equals(local.values()) ? Optional.empty() : Optional.of(local.with(values));
  }
}
