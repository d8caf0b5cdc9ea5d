package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.NameIds;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Writes the rows that the mirror has replaced, and keeps them until the application's file has
 * durably passed their positions. They are committed with the mirror's own rows. Most are never
 * read, so they are stored in batches, which only a {@link FormerRowReader} indexes. Confined to
 * the thread of its connection.
 *
 * <p>Invariant: from the floor on, the ordered row at a position is the first one stored here after
 * that position, or else the mirror's. A row with an empty image is not known. Batch ids are never
 * reused, and positions do not fall with them.
 */
public final class FormerRows {
  /** A reader loads a whole batch for one row. */
  static final int BATCH_BYTES = 16 << 10;

  private static final byte[] UNKNOWN = {};

  private final Connection connection;
  private final Query add;
  private final Query addMissing;
  private final Query found;
  private final Query raiseFloor;

  /** By identity, since comparing shapes costs as much as storing a row. */
  private final IdentityHashMap<TableShape, Long> shapeIds = new IdentityHashMap<>();

  // The batch that is not written yet. Its hashes become a JSON array.
  private final StringBuilder hashes = new StringBuilder();
  private final List<byte[]> images = new ArrayList<>();
  private long batchPosition;
  private long batchShape;
  private int batchBytes;

  /** Of no use after a transaction in which it has written is rolled back. */
  public FormerRows(Connection connection) throws SQLException {
    this.connection = connection;
    add = new Query(connection, "INSERT INTO __marmot__former VALUES(NULL,?1,?2,?3,?4,?5)");
    addMissing = new Query(connection, "INSERT OR IGNORE INTO __marmot__missing VALUES(?1)");
    found = new Query(connection, "DELETE FROM __marmot__missing WHERE k=?1");
    raiseFloor =
        new Query(connection, "UPDATE __marmot__former_floor SET position=?1 WHERE position<?1");
  }

  /** Gives a mirror its tables, unless it has them. */
  public static void create(Connection connection) throws SQLException {
    for (String table :
        List.of(
            "__marmot__former(id INTEGER PRIMARY KEY, position, shape, incomplete, hashes, images)",
            "__marmot__former_shape(id INTEGER PRIMARY KEY, example)",
            "__marmot__former_floor AS SELECT position FROM __marmot_state",
            "__marmot__missing(k INTEGER PRIMARY KEY)")) {
      Statements.execute(connection, "CREATE TABLE IF NOT EXISTS " + table);
    }
  }

  /** The entry at this position replaces the row or tombstone. Its first call for a key counts. */
  public void add(RowImage row, long position) throws SQLException {
    append(row.keyHash(), position, shapeId(row), PackedRows.pack(row.content()));
  }

  private void append(long keyHash, long position, long shape, byte[] image) throws SQLException {
    if (position != batchPosition
        || shape != batchShape
        || batchBytes + image.length > BATCH_BYTES) {
      flush();
    }
    batchPosition = position;
    batchShape = shape;
    batchBytes += Integer.BYTES + image.length;
    hashes.append(images.isEmpty() ? '[' : ',').append(keyHash);
    images.add(image);
  }

  /** Call before each commit. */
  public void flush() throws SQLException {
    if (images.isEmpty()) {
      return;
    }
    ByteBuffer packed = ByteBuffer.allocate(batchBytes);
    images.forEach(image -> packed.putInt(image.length).put(image));
    add.bind(1, batchPosition)
        .bind(2, batchShape)
        .bind(3, images.contains(UNKNOWN) ? 1 : 0)
        .bind(4, hashes.append(']').toString())
        .bind(5, packed.array())
        .updateOnce();
    hashes.setLength(0);
    images.clear();
    batchBytes = 0;
  }

  /** The images in a stored batch, in the order of its hashes. */
  static List<byte[]> split(byte[] batch) {
    List<byte[]> found = new ArrayList<>();
    for (ByteBuffer in = ByteBuffer.wrap(batch); in.hasRemaining(); ) {
      byte[] image = new byte[in.getInt()];
      in.get(image);
      found.add(image);
    }
    return found;
  }

  /** A new mirror lacks the ordered row of this key. */
  public void addUnknown(long keyHash) throws SQLException {
    addMissing.bind(1, keyHash).update();
  }

  /** The entry at this position has supplied that row. */
  public void knownFrom(long keyHash, long position) throws SQLException {
    found.bind(1, keyHash).update();
    append(keyHash, position, batchShape, UNKNOWN);
  }

  /** Visits the keys whose rows the mirror still lacks. */
  public void forEachUnknown(LongConsumer keyHashes) throws SQLException {
    try (Query all = new Query(connection, "SELECT k FROM __marmot__missing")) {
      all.forEach(row -> keyHashes.accept(row.number(0)));
    }
  }

  /** Rows cannot be read at earlier positions any more. */
  public void raiseFloor(long position) throws SQLException {
    raiseFloor.bind(1, position).update();
  }

  /**
   * The same, and frees their space. The newest batch is only emptied, so that its id stays taken.
   */
  public void trim(long position) throws SQLException {
    shapeIds.clear();
    raiseFloor(position);
    Statements.execute(
        connection,
        "DELETE FROM __marmot__former WHERE id<(SELECT max(id) FROM __marmot__former) AND position<="
            + position);
    Statements.execute(
        connection,
        "UPDATE __marmot__former SET hashes='[]',images=x'' WHERE position<=" + position);
  }

  private long shapeId(RowImage row) throws SQLException {
    Long id = shapeIds.get(row.shape());
    if (id == null) {
      id = NameIds.of(row.shape().toString());
      try (Query insert =
          new Query(connection, "INSERT OR IGNORE INTO __marmot__former_shape VALUES(?1,?2)")) {
        insert.bind(1, id).bind(2, ChangeSetCodec.encode(List.of(row.keyOnly()))).update();
      }
      shapeIds.put(row.shape(), id);
    }
    return id;
  }
}
