package dev.marmot.sqlite.snapshot;

import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.patch.LogView;
import dev.marmot.sqlite.patch.LoggedWrites;
import dev.marmot.sqlite.patch.MergePolicy;
import dev.marmot.sqlite.patch.MirrorLink;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.table.RowReader;
import dev.marmot.sqlite.table.RowReader.StoredRow;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a file without a mirror knows or estimates of the ordered rows under the pending keys of its
 * copy. Confined to one thread.
 */
final class OwnRows implements AutoCloseable {
  private final CopyKind kind;
  private final MirrorLink link;
  private final StoreOptions options;
  private final LoggedWrites writes;
  private final Map<Long, RowReader> firstRows = new HashMap<>();

  /** Call in the copy's transaction, before any row is removed. */
  OwnRows(CopyKind kind, WriteSide copy, ReplicaState state, StoreOptions options, MirrorLink link)
      throws SQLException {
    this.link = link;
    this.kind = kind;
    this.options = options;
    Connection connection = copy.connection();
    this.writes =
        new LoggedWrites(
            LogView.of(null, connection, copy.changeLog(), copy.tables().schema()),
            state,
            MergePolicy.load(connection).orElse(MergePolicy.OVERWRITE),
            options);
  }

  /** The row or a tombstone; null if it is not known. Call while the copy has the local row. */
  @Nullable RowImage find(TableWriter table, RowImage key) throws SQLException {
    if (writes.isCreated(key)) {
      return key;
    }
    if (kind.first().isPresent()) {
      StoredRow row = firstRows(table.schema()).find(key.key());
      return row == null ? key : row.whole() ? row.image(key.shape(), key.keyHash()) : null;
    }
    if (kind.use() != CopyKind.Use.SEED) {
      return null;
    }
    RowImage logged = link.withoutMirror(key);
    if (logged != null && logged.shape().equals(key.shape())) {
      return logged;
    }
    StoredRow local = table.find(key.key());
    return local == null || !local.whole()
        ? key
        : writes.estimate(local.image(key.shape(), key.keyHash()));
  }

  private RowReader firstRows(TableSchema table) {
    return firstRows.computeIfAbsent(
        table.id(), id -> new RowReader(kind.first().orElseThrow(), table, options.maxRowBytes()));
  }

  @Override
  public void close() throws SQLException {
    try (writes) {
      for (RowReader reader : firstRows.values()) {
        reader.close();
      }
    }
  }
}
