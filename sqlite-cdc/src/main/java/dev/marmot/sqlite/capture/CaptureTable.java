package dev.marmot.sqlite.capture;

import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.document.DocumentHashes;
import dev.marmot.sqlite.file.scratch.Scratch;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What the capture does with one table. Confined to the origin thread. */
final class CaptureTable implements AutoCloseable, Scratch.Shared {
  private final TableSchema schema;
  private final TableShape shape;
  private final CanonicalKey keys;
  private final RowReader reader;
  private final int cost;
  private final KeyOwnerships ownerships;
  private final Optional<DocumentHashes> documents;

  CaptureTable(
      Connection connection,
      TableSchema schema,
      String encoding,
      LargeValues large,
      KeyOwnerships ownerships)
      throws SQLException {
    this.schema = schema;
    this.shape = schema.shape();
    this.keys = new CanonicalKey(schema, encoding);
    this.reader = new RowReader(connection, schema, large);
    this.ownerships = ownerships;
    this.cost = 1 + indexes(connection, schema.name());
    this.documents = DocumentHashes.of(connection, schema);
  }

  /** Secondary indexes, those that are UNIQUE excepted. */
  private static int indexes(Connection connection, String table) throws SQLException {
    try (Query count =
        new Query(
            connection, "SELECT count(*) FROM pragma_index_list(?,'main') WHERE NOT \"unique\"")) {
      return (int) count.bind(1, table).number(0);
    }
  }

  /** What a write of one row costs, in places of the file: each index has its own. */
  int cost() {
    return cost;
  }

  long id() {
    return schema.id();
  }

  String name() {
    return schema.name();
  }

  int keyArity() {
    return RowReader.keyArity(schema);
  }

  RowKey rowKey(List<SqliteValue> key) {
    return new RowKey(schema.name(), keys.encode(key));
  }

  long keyHash(RowKey key) {
    return keys.keyHash(key.canonical());
  }

  Optional<DocumentHashes> documents() {
    return documents;
  }

  RowReader reader() {
    return reader;
  }

  /** Whether SQLite chose the key of the row that a row of the log is about. */
  private boolean choseKey(ChangeLog.Cause cause) {
    return shape.rowidKey() ? cause.inserted() : cause.numbered();
  }

  /**
   * The row as it stands, or a tombstone. Where SQLite chose the key, also a row that was new and
   * is gone says nothing of another node's.
   *
   * @param withRowid whether other nodes store it under the same rowid, if that is not its key
   */
  RowImage image(
      Changed changed, @Nullable StoredRow row, long hash, boolean over, boolean withRowid)
      throws SQLException {
    boolean movable = choseKey(changed.begun);
    RowImage.KeyOwnership ownership = ownership(changed);
    return row == null
        ? new RowImage(
            shape, changed.key, List.of(), true, over, hash, false, false, movable, ownership)
        : new RowImage(
            shape,
            row.key(),
            row.values(),
            false,
            over,
            hash,
            changed.inserted,
            changed.resent,
            movable,
            ownership,
            Edit.NONE,
            withRowid && schema.keyKind() == TableSchema.KeyKind.DECLARED
                ? row.rowid()
                : RowImage.ANY_ROWID,
            0);
  }

  private RowImage.KeyOwnership ownership(Changed changed) throws SQLException {
    return goesFirst(changed) && changed.key.get(0) instanceof SqliteValue.Int key
        ? ownerships.of(schema, key.value(), changed.begun)
        : RowImage.KeyOwnership.NONE;
  }

  /** Whether rows must not leave the node before a row of this table whose key they may hold. */
  boolean goesFirst(Changed changed) {
    return changed.begun.created() && schema.numbering() == TableSchema.Numbering.BLOCKS;
  }

  @Override
  public void close() throws SQLException {
    reader.close();
    if (documents.isPresent()) {
      documents.get().close();
    }
  }

  /**
   * What the log says of one key.
   *
   * @param first oldest row of the log about it
   * @param seq newest one
   * @param begun how the oldest one came about
   */
  record Changed(
      CaptureTable table,
      List<SqliteValue> key,
      RowKey rowKey,
      long first,
      long seq,
      boolean inserted,
      boolean resent,
      ChangeLog.Cause begun) {}
}
