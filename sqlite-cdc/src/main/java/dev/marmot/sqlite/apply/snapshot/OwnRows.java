package dev.marmot.sqlite.apply.snapshot;

import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.capture.patch.LogView;
import dev.marmot.sqlite.capture.patch.LoggedWrites;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a file without a mirror knows or estimates of the ordered rows under the pending keys of its
 * copy. Confined to one thread.
 */
final class OwnRows implements AutoCloseable {
  private static final int PAGE_KEYS = 1_000;

  private final CopyKind kind;
  private final WriteSide copy;
  private final StoreOptions options;
  private final LoggedWrites writes;
  private final Map<Long, RowReader> firstRows = new HashMap<>();

  /** Call in the copy's transaction, before any row is removed. */
  OwnRows(CopyKind kind, WriteSide copy, ReplicaState state, StoreOptions options)
      throws SQLException {
    this.kind = kind;
    this.copy = copy;
    this.options = options;
    Connection connection = copy.connection();
    this.writes =
        new LoggedWrites(
            LogView.of(null, connection, copy.changeLog(), copy.tables().schema()),
            state,
            MergePolicy.load(connection).orElse(MergePolicy.MERGE),
            options);
  }

  /** Stores in a seed, as shadowed rows, what {@link CopyKind#known} has under its pending keys. */
  void learn(OrderedRows ordered) throws SQLException {
    if (kind.use() != CopyKind.Use.SEED) {
      return;
    }
    Map<Long, RowImage> page = new HashMap<>();
    copy.pending()
        .forEach(
            (id, canonical, seq) -> {
              TableWriter table = copy.tables().withId(id);
              if (table == null
                  || copy.kept()
                      .hidden()
                      .get(new RowKey(table.schema().name(), canonical))
                      .isPresent()) {
                return;
              }
              List<SqliteValue> values =
                  copy.changeLog().keyAt(seq, RowReader.keyArity(table.schema()));
              RowImage key =
                  new RowImage(
                      table.schema().shape(),
                      values,
                      List.of(),
                      true,
                      false,
                      table.keys().keyHash(canonical));
              if (!values.contains(SqliteValue.Null.NULL)
                  && !writes.isCreated(key)
                  && copy.kept().held().get(key.table(), key.keyHash()).isEmpty()) {
                page.put(key.keyHash(), key);
              }
              if (page.size() == PAGE_KEYS) {
                learn(page, ordered);
              }
            });
    learn(page, ordered);
  }

  private void learn(Map<Long, RowImage> page, OrderedRows ordered) throws SQLException {
    if (page.isEmpty()) {
      return;
    }
    for (RowImage known : kind.known().find(List.copyOf(page.values()))) {
      RowImage key = page.remove(known.keyHash());
      RowImage row = key == null ? null : ordered.fitted(key, known.content());
      TableWriter table = row == null ? null : copy.tables().named(row.table());
      if (row != null && table != null) {
        copy.kept().hidden().add(table.rowKey(row.key()), row);
      }
    }
    page.clear();
  }

  /** The row or a tombstone; null if it is not known. Call while the copy has the local row. */
  @Nullable RowImage find(TableWriter table, RowImage key) throws SQLException {
    if (writes.isCreated(key)) {
      return key;
    }
    if (kind.first().isPresent()) {
      StoredRow row = firstRows(table.schema()).find(key.key());
      return row == null ? key : row.image(key.shape(), key.keyHash());
    }
    if (kind.use() != CopyKind.Use.SEED) {
      return null;
    }
    kind.estimated().accept(key.keyHash());
    StoredRow local = table.find(key.key());
    return local == null ? key : writes.estimate(local.image(key.shape(), key.keyHash()));
  }

  private RowReader firstRows(TableSchema table) {
    return firstRows.computeIfAbsent(
        table.id(), id -> new RowReader(kind.first().orElseThrow(), table, options.largeValues()));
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
