package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.IdentifiedTables;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.kept.HeldRows;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.NameIds;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads the ordered rows of recent positions from the mirror, while another thread writes it. Rows
 * come in the columns in which the mirror has or had them. Not thread-safe.
 */
public final class MirrorRows implements AutoCloseable {
  private final Connection connection;
  private final StoreOptions options;
  private final Query begin;
  private final Query end;
  private final Query schemaVersion;
  private final Query newestPosition;
  private final FormerRowReader former;
  private final HeldRows rejected;
  private final EstimatedKeys estimated;

  private final Map<Long, MirrorTable> tables = new HashMap<>();
  private FileSchema schema = FileSchema.EMPTY;
  private long cookie = -1;
  private @Nullable Decisions decisions;

  // Of the open read transaction.
  private boolean reading;
  private long oldest;
  private long newest;
  private @Nullable ReadAhead ahead;

  private record MirrorTable(
      TableSchema schema, TableShape shape, CanonicalKey keys, RowReader reader) {}

  /** Looks at a row; says whether it wants more. */
  public interface RowVisitor {
    boolean visit(RowImage row) throws SQLException;
  }

  private MirrorRows(Connection connection, StoreOptions options) throws SQLException {
    this.connection = connection;
    this.options = options;
    begin = new Query(connection, "BEGIN");
    end = new Query(connection, "COMMIT"); // keeps the index of the former rows
    schemaVersion = new Query(connection, "PRAGMA main.schema_version");
    newestPosition = new Query(connection, "SELECT position FROM __marmot_state");
    former = new FormerRowReader(connection);
    estimated = new EstimatedKeys(connection);
    rejected = new HeldRows(connection, options.clock());
  }

  public static MirrorRows open(Path mirror, StoreOptions options) throws SQLException {
    Connection connection = new DatabaseFile(mirror, Duration.ofSeconds(5)).connect();
    try {
      return new MirrorRows(connection, options);
    } catch (SQLException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  /** Whether a position can be read. Begins a read transaction, unless the open one has it. */
  public boolean covers(long position) throws SQLException {
    if (position > newest) {
      release();
    }
    if (!reading) {
      begin.update();
      reading = true;
      oldest = former.begin();
      newest = newestPosition.number(-1);
      rejected.look();
      if (schemaVersion.number(0) != cookie) {
        readSchema();
      }
    }
    return oldest <= position && position <= newest;
  }

  Decisions decisions() throws SQLException {
    decisions = decisions == null ? new Decisions(connection) : decisions;
    return decisions;
  }

  /** As of the mirror's own position. Call after {@link #covers}. */
  public MergePhase phase() throws SQLException {
    return StoredPhase.load(connection);
  }

  /** Gives a copy the history up to its position. Call after {@link #covers}. */
  public void copyHistory(Connection copy, long position) throws SQLException {
    RowEvents.copy(connection, copy, position);
  }

  /** Whether it declares its tables so. Call after {@link #covers}. */
  public boolean hasSchema(FileSchema other) {
    return schema.tables().equals(other.tables());
  }

  /** As {@link #find}, but null for an {@linkplain EstimatedKeys estimate}. */
  public @Nullable RowImage beforeImage(long id, RowImage key, long position) throws SQLException {
    return covers(position) && !estimated.contains(key.keyHash()) ? find(id, key, position) : null;
  }

  /** Ends the read transaction. */
  void release() throws SQLException {
    if (reading) {
      reading = false;
      ahead = null;
      end.update();
    }
  }

  private void readSchema() throws SQLException {
    for (MirrorTable table : tables.values()) {
      table.reader().close();
    }
    tables.clear();
    schema = SchemaMemory.ofSnapshot(connection).schema();
    DatabaseSchema declared = IdentifiedTables.of(options.schemaReader().read(connection), schema);
    for (TableSchema table : declared.tables().values()) {
      tables.put(
          table.identity(),
          new MirrorTable(
              table,
              table.shape(),
              new CanonicalKey(table, declared.encoding()),
              new RowReader(connection, table, options.largeValues())));
    }
    cookie = declared.version();
  }

  /**
   * The ordered row or tombstone; null if it is not known.
   *
   * @param id of the table
   * @param key a tombstone
   */
  public @Nullable RowImage find(long id, RowImage key, long position) throws SQLException {
    if (!covers(position)) {
      return null;
    }
    FormerRowReader.Replaced replaced = former.at(key.keyHash(), position);
    if (replaced != null) {
      return replaced.image();
    }
    MirrorTable table = tables.get(id);
    if (table == null) {
      return schema.usedIds().contains(id) ? null : key; // dropped, or not created yet
    }
    Optional<Held> held = rejected.get(table.schema().name(), key.keyHash());
    if (held.isPresent()) {
      return held.get().image().content();
    }
    StoredRow row = stored(table, key.key());
    return row == null ? key : row.image(table.shape(), key.keyHash());
  }

  private @Nullable StoredRow stored(MirrorTable table, List<SqliteValue> key) throws SQLException {
    KeyKind kind = table.schema().keyKind();
    if ((kind == KeyKind.ROWID || kind == KeyKind.ROWID_ALIAS)
        && key.get(0) instanceof SqliteValue.Int rowid) {
      if (ahead == null || !ahead.isOf(table.reader())) {
        ahead = new ReadAhead(table.reader());
      }
      return ahead.find(rowid.value());
    }
    return table.reader().find(key);
  }

  /** How a table's keys are hashed; empty unless all its rows at the position are known. */
  public Optional<CanonicalKey> keysIfComplete(long id, long position) throws SQLException {
    return covers(position) && !former.anyUnknownAt(position)
        ? Optional.ofNullable(tables.get(id)).map(MirrorTable::keys)
        : Optional.empty();
  }

  /**
   * Visits the rows that {@link #find} gives for a table, in no order, but no rejected ones. Their
   * large values can only be compared.
   */
  public void forEach(long id, long position, RowVisitor visitor) throws SQLException {
    MirrorTable table = covers(position) ? tables.get(id) : null;
    if (table == null) {
      return;
    }
    boolean[] more = {true};
    try (RowReader reader = new RowReader(connection, table.schema(), LargeValues.COMPARED);
        Query all = new Query(connection, reader.selectAll())) {
      all.whileTrue(
          row -> {
            StoredRow stored = reader.read(row);
            if (!stored.key().contains(SqliteValue.Null.NULL)) {
              long hash = table.keys().keyHash(table.keys().encode(stored.key()));
              more[0] =
                  former.at(hash, position) != null
                      || rejected.get(table.schema().name(), hash).isPresent()
                      || visitor.visit(stored.image(table.shape(), hash));
            }
            return more[0];
          });
    }
    if (more[0]) {
      former.forEachAt(
          position,
          row -> row.tombstone() || NameIds.table(row.shape()) != id || visitor.visit(row));
    }
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
