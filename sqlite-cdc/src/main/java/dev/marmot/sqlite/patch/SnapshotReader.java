package dev.marmot.sqlite.patch;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.bookkeeping.ChangeLog;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.db.CastQuery;
import dev.marmot.sqlite.ddl.model.IdentifiedTables;
import dev.marmot.sqlite.ddl.state.KnownFile;
import dev.marmot.sqlite.ddl.state.SchemaMemory;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import dev.marmot.sqlite.table.RowReader;
import dev.marmot.sqlite.table.RowReader.StoredRow;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads before-images on a connection that holds one read snapshot after the other. Guarded by the
 * lock of {@link BeforeImages}.
 */
public final class SnapshotReader {
  private final Connection connection;
  private final CastQuery newestSeq;
  private final IdentityHashMap<TrackedTable, RowReader> readers = new IdentityHashMap<>();
  private @Nullable LogView view;
  private @Nullable ReadAhead ahead;
  private boolean outdated;

  /** The statements are closed with the connection. */
  public SnapshotReader(Connection connection) {
    this.connection = connection;
    this.newestSeq =
        new CastQuery(connection, unused -> "SELECT max(seq) FROM main.__marmot_change_log");
  }

  long newestSeq() throws SQLException {
    return newestSeq.bind(List.of()).number(0);
  }

  /**
   * @param cookie of the schema in the present snapshot
   * @param known any connection's reading of a schema, which saves reading it again
   */
  LogView view(long cookie, @Nullable DatabaseSchema known, StoreOptions options)
      throws SQLException {
    LogView last = view;
    if (last != null && last.schema().version() == cookie && !outdated) {
      return last;
    }
    view = null;
    outdated = false;
    if (last != null) {
      last.log().close();
    }
    for (RowReader reader : readers.values()) {
      reader.close();
    }
    readers.clear();
    DatabaseSchema schema = known != null && known.version() == cookie ? known : read(options);
    view = LogView.of(null, connection, ChangeLog.open(connection, schema), schema);
    return view;
  }

  private DatabaseSchema read(StoreOptions options) throws SQLException {
    DatabaseSchema schema = options.schemaReader().read(connection);
    Optional<KnownFile> file =
        options.schema().isPresent() ? SchemaMemory.load(connection) : Optional.empty();
    return file.map(it -> IdentifiedTables.of(schema, it.schema())).orElse(schema);
  }

  /** The row or a tombstone; null if the row is too large to be read. */
  @Nullable RowImage find(TrackedTable table, RowImage key, long mostBytes) throws SQLException {
    RowReader reader = readers.get(table);
    if (reader == null) {
      reader = new RowReader(connection, table.schema(), mostBytes);
      readers.put(table, reader);
    }
    KeyKind kind = table.schema().keyKind();
    StoredRow row =
        (kind == KeyKind.ROWID || kind == KeyKind.ROWID_ALIAS)
                && key.key().get(0) instanceof SqliteValue.Int rowid
            ? ahead(reader).find(rowid.value())
            : reader.find(key.key());
    return row == null ? key : row.whole() ? row.image(table.shape(), key.keyHash()) : null;
  }

  private ReadAhead ahead(RowReader reader) {
    if (ahead == null || !ahead.isOf(reader)) {
      ahead = new ReadAhead(reader);
    }
    return ahead;
  }

  /** The connection has begun another snapshot. */
  void moved() {
    ahead = null;
  }

  /** Tables and columns may get other identities, although the schema keeps its cookie. */
  void forgetSchema() {
    outdated = true;
  }
}
