package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.schema.NameIds;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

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

  /** By their indexes in a shape from after the migration. */
  List<Integer> addedColumns(TableShape shape) {
    MigratedTable was = before.tables().get(NameIds.table(shape));
    MigratedTable is = after.tables().get(NameIds.table(shape));
    if (was == null || is == null) {
      return List.of();
    }
    return IntStream.range(0, shape.columns().size())
        .filter(
            i ->
                is.column(shape.columns().get(i))
                    .filter(it -> was.column(it.id()).isEmpty())
                    .isPresent())
        .boxed()
        .toList();
  }

  /**
   * The local row with the values that the migration gave it.
   *
   * @return empty when there are none that it lacks
   */
  Optional<RowImage> into(RowImage local, RowImage migrated) {
    if (local.values().isEmpty()
        || migrated.tombstone()
        || migrated.inserted()
        || !local.shape().equals(migrated.shape())) {
      return Optional.empty();
    }

    List<SqliteValue> values = new ArrayList<>(local.values());
    addedColumns(local.shape()).forEach(it -> values.set(it, migrated.values().get(it)));
    return values.equals(local.values()) ? Optional.empty() : Optional.of(local.with(values));
  }
}
