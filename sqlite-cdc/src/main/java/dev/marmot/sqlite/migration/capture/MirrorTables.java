package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.capture.patch.MirrorLink;
import dev.marmot.sqlite.capture.patch.MirrorRows;
import dev.marmot.sqlite.capture.patch.TableFit;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.kept.KeptAway;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.CanonicalKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.sqlite.SQLiteErrorCode;

/**
 * The tables of a changed file as the mirror has them at the file's position. That is how they were
 * before the change, apart from pending keys. Confined to one read transaction of the file.
 */
final class MirrorTables implements AutoCloseable {
  private final @Nullable MirrorLink link;
  private final Connection file;
  private final KnownFile known;
  private @Nullable MirrorRows rows;

  /**
   * @param link null if the mirror must not be used
   */
  MirrorTables(@Nullable MirrorLink link, Connection file, KnownFile known) {
    this.link = link;
    this.file = file;
    this.known = known;
  }

  /** Empty if the mirror lacks rows of the table, or has their values in other types. */
  Optional<EarlierTable> open(MigratedTable table) throws SQLException {
    if (link == null || known.pendingConversions().containsKey(table.id())) {
      return Optional.empty();
    }
    long position = Bookkeeping.load(file).position();
    rows = rows == null ? link.reader(position) : rows;
    if (rows == null) {
      return Optional.empty();
    }
    Optional<CanonicalKey> keys = rows.keysIfComplete(table.id(), position);
    return keys.isEmpty()
        ? Optional.empty()
        : Optional.of(new InMirror(rows, position, table, keys.get(), new KeptAway(file)));
  }

  /** A comparison has failed. If the mirror may be the cause, the next one goes without it. */
  void failed(SQLException e) {
    if (link != null
        && rows != null
        && (e.getErrorCode() & 0xff) == SQLiteErrorCode.SQLITE_CORRUPT.code) {
      link.damaged(e);
    }
  }

  @Override
  public void close() throws SQLException {
    if (rows != null) {
      rows.close();
    }
  }

  private static final class InMirror implements EarlierTable {
    private final MirrorRows rows;
    private final long position;
    private final CanonicalKey keys;
    private final KeptAway kept;
    private final TableShape shape;
    private final TableFit fit;

    InMirror(
        MirrorRows rows, long position, MigratedTable table, CanonicalKey keys, KeptAway kept) {
      this.rows = rows;
      this.position = position;
      this.keys = keys;
      this.kept = kept;
      List<Long> ids =
          Stream.concat(table.key().stream(), table.columns().stream().map(MigratedColumn::id))
              .distinct()
              .toList();
      List<String> names = ids.stream().map(id -> table.column(id).orElseThrow().name()).toList();
      int arity = table.key().size();
      shape =
          new TableShape(
              table.name(),
              table.rowidKey(),
              names.subList(0, arity),
              names.subList(arity, names.size()),
              new TableShape.Ids(table.id(), ids));
      fit = new TableFit(shape, table);
    }

    @Override
    public TableShape shape() {
      return shape;
    }

    @Override
    public @Nullable StoredRow find(List<SqliteValue> key) throws SQLException {
      if (key.contains(SqliteValue.Null.NULL)) {
        return null;
      }
      RowImage row =
          rows.find(
              shape.ids().table(),
              new RowImage(shape, key, List.of(), true, false, keys.keyHash(keys.encode(key))),
              position);
      if (row == null) {
        throw new SQLException("the mirror no longer has position " + position);
      }
      return row.tombstone() ? null : stored(row);
    }

    @Override
    public void forEach(StoredRowVisitor visitor) throws SQLException {
      rows.forEach(shape.ids().table(), position, row -> visitor.visit(stored(row)));
    }

    private StoredRow stored(RowImage row) {
      RowImage fitted = Objects.requireNonNull(fit.apply(row), "a table keeps its key");
      return new StoredRow(fitted.key(), fitted.values(), 0);
    }

    /** A deferred or rejected row was missing from the file, although no application deleted it. */
    @Override
    public boolean isUnreliable(List<SqliteValue> key) throws SQLException {
      if (key.contains(SqliteValue.Null.NULL)) {
        return true;
      }
      byte[] canonical = keys.encode(key);
      return kept.from(new RowKey(shape.table(), canonical), keys.keyHash(canonical));
    }

    @Override
    public void close() throws SQLException {
      kept.close();
    }
  }
}
