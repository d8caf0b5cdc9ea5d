package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.TableSchema;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One declaration of a table. The connections of a store share the object. Guarded by the lock of
 * {@link BeforeImages}.
 */
final class TrackedTable {
  private final TableSchema schema;
  private final TableShape shape;
  private final CanonicalKey keys;
  private final ColumnTies ties;
  private @Nullable MergePolicy policy;
  private @Nullable ColumnGroups groups;

  private @Nullable TableFit fit;

  /** What is equal as long as the table is not altered. */
  record Signature(TableSchema schema, String sql) {}

  TrackedTable(ColumnTies ties, String encoding) {
    this.schema = ties.table();
    this.shape = schema.shape();
    this.keys = new CanonicalKey(schema, encoding);
    this.ties = ties;
  }

  TableSchema schema() {
    return schema;
  }

  TableShape shape() {
    return shape;
  }

  /** What the file records about this declaration: the identities and fills of its columns. */
  void identify(MigratedTable table) {
    if (fit == null || !table.equals(fit.table())) {
      fit = new TableFit(shape, table);
    }
  }

  /** What every node makes of a row of any declaration; null if that is not known. */
  @Nullable RowImage fitted(@Nullable RowImage row) {
    if (fit != null) {
      return fit.apply(row);
    }
    return row != null && row.shape().equals(shape) ? row : null;
  }

  long keyHash(List<SqliteValue> key) {
    return keys.keyHash(keys.encode(key));
  }

  @SuppressWarnings("ReferenceEquality") // each change makes another object
  ColumnGroups groups(MergePolicy now, StoreOptions options) {
    if (groups == null || policy != now) {
      policy = now;
      groups = ties.groups(now, options);
    }
    return groups;
  }

  /** The names of the counters, in the order of {@link ColumnGroups#counters}. */
  List<String> counters(MergePolicy now, StoreOptions options) {
    return ties.counters(groups(now, options));
  }
}
