package dev.marmot.sqlite.snapshot;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.ddl.model.FileSchema;
import dev.marmot.sqlite.ddl.model.MigratedTable;
import dev.marmot.sqlite.ddl.state.KnownFile;
import dev.marmot.sqlite.ddl.state.SchemaMemory;
import dev.marmot.sqlite.patch.BeforeImages;
import dev.marmot.sqlite.patch.MirrorLink;
import dev.marmot.sqlite.patch.MirrorRows;
import dev.marmot.sqlite.patch.TableFit;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What the mirror has under the pending keys of a copy. Confined to one thread. */
final class OrderedRows implements AutoCloseable {
  private final MirrorLink mirror;
  private final long position;
  private final FileSchema schema;
  private final @Nullable MirrorRows rows;
  private final Map<Long, TableFit> fits = new HashMap<>();

  /** Call under the lock of the before-images, in the read transaction that is copied. */
  OrderedRows(BeforeImages images, Connection source) throws SQLException {
    mirror = images.mirror();
    position = Bookkeeping.load(source).position();
    schema = SchemaMemory.load(source).map(KnownFile::schema).orElse(FileSchema.EMPTY);
    rows = images.isActive() ? mirror.reader(position) : null;
  }

  /** The row or a tombstone; null if it is not known. */
  @Nullable RowImage find(TableSchema table, List<SqliteValue> key, long keyHash) {
    MigratedTable declared = schema.tables().get(table.identity());
    if (rows == null || declared == null) {
      return null;
    }
    TableShape shape = table.shape();
    return fits.computeIfAbsent(declared.id(), id -> new TableFit(shape, declared))
        .apply(
            mirror.find(
                rows,
                declared.id(),
                new RowImage(shape, key, List.of(), true, false, keyHash),
                position));
  }

  @Override
  public void close() throws SQLException {
    if (rows != null) {
      rows.close();
    }
  }
}
