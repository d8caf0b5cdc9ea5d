package dev.marmot.sqlite.patch;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.codec.ChangeSetCodec;
import dev.marmot.sqlite.db.Query;
import dev.marmot.sqlite.db.Statements;
import dev.marmot.sqlite.schema.NameIds;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The rows that the mirror has replaced, until the application's file has durably passed their
 * positions. They are committed with the mirror's own rows. Confined to the thread of its
 * connection.
 *
 * <p>Invariant: from the floor on, the ordered row at a position is the first one stored here after
 * that position, or else the mirror's. A row without an image is not known.
 */
public final class FormerRows {
  /** The position of a key whose row the mirror has lacked since it was made. */
  private static final long STILL_UNKNOWN = Long.MAX_VALUE;

  private final Connection connection;
  private final Query add;
  private final Query addUnknown;
  private final Query found;
  private final Query first;
  private final Query floor;
  private final Query raiseFloor;

  private final Map<Long, TableShape> shapes = new HashMap<>();

  /** By identity, since comparing shapes costs as much as storing a row. */
  private final IdentityHashMap<TableShape, Long> shapeIds = new IdentityHashMap<>();

  /** Of no use after a transaction in which it has written is rolled back. */
  public FormerRows(Connection connection) throws SQLException {
    this.connection = connection;
    add = new Query(connection, "INSERT OR IGNORE INTO __marmot__former VALUES(?1,?2,?3,?4)");
    addUnknown =
        new Query(connection, "INSERT OR IGNORE INTO __marmot__former(k,position) VALUES(?1,?2)");
    found =
        new Query(
            connection,
            "UPDATE OR REPLACE __marmot__former SET position=?2 WHERE k=?1 AND position="
                + STILL_UNKNOWN);
    first =
        new Query(
            connection,
            "SELECT k,shape,image FROM __marmot__former WHERE k=?1 AND position>?2 ORDER BY position LIMIT 1");
    floor = new Query(connection, "SELECT position FROM __marmot__former_floor");
    raiseFloor =
        new Query(connection, "UPDATE __marmot__former_floor SET position=?1 WHERE position<?1");
  }

  /** Gives a mirror its tables, unless it has them. */
  public static void create(Connection connection) throws SQLException {
    for (String sql :
        List.of(
            "TABLE IF NOT EXISTS __marmot__former(k, position, shape, image)",
            "UNIQUE INDEX IF NOT EXISTS __marmot__former_key ON __marmot__former(k, position)",
            "TABLE IF NOT EXISTS __marmot__former_shape(id INTEGER PRIMARY KEY, example)",
            "TABLE IF NOT EXISTS __marmot__former_floor AS SELECT position FROM __marmot_state")) {
      Statements.execute(connection, "CREATE " + sql);
    }
  }

  /** The entry at this position replaces the row or tombstone. Its first call for a key counts. */
  public void add(RowImage row, long position) throws SQLException {
    add.bind(1, row.keyHash())
        .bind(2, position)
        .bind(3, shapeId(row))
        .bind(4, PackedRows.pack(row.content()))
        .update();
  }

  /** The same for a row that is too large to be read. */
  public void addUnreadable(long keyHash, long position) throws SQLException {
    addUnknown.bind(1, keyHash).bind(2, position).update();
  }

  /** A new mirror lacks the ordered row of this key. */
  public void addUnknown(long keyHash) throws SQLException {
    addUnreadable(keyHash, STILL_UNKNOWN);
  }

  /** The entry at this position has supplied that row. */
  public void knownFrom(long keyHash, long position) throws SQLException {
    found.bind(1, keyHash).bind(2, position).update();
  }

  /** Visits the keys whose rows the mirror still lacks. */
  public void forEachUnknown(LongConsumer keyHashes) throws SQLException {
    try (Query all =
        new Query(connection, "SELECT k FROM __marmot__former WHERE position=" + STILL_UNKNOWN)) {
      all.forEach(row -> keyHashes.accept(row.number(0)));
    }
  }

  /** The oldest position at which rows can be read. */
  long floor() throws SQLException {
    return floor.number(Long.MAX_VALUE);
  }

  /** Rows cannot be read at earlier positions any more. */
  public void raiseFloor(long position) throws SQLException {
    raiseFloor.bind(1, position).update();
  }

  /** The same, and frees their space. */
  public void trim(long position) throws SQLException {
    shapeIds.clear();
    raiseFloor(position);
    Statements.execute(connection, "DELETE FROM __marmot__former WHERE position<=" + position);
  }

  /**
   * @param image null if it is not known
   */
  record Replaced(@Nullable RowImage image) {}

  /** Null if the key was not written after the position. */
  @Nullable Replaced at(long keyHash, long position) throws SQLException {
    Replaced[] replaced = new Replaced[1];
    first
        .bind(1, keyHash)
        .bind(2, position)
        .forEach(row -> replaced[0] = new Replaced(row.isNull(2) ? null : image(row)));
    return replaced[0];
  }

  boolean anyUnknownAt(long position) throws SQLException {
    return Statements.number(
            connection,
            "SELECT 1 FROM __marmot__former WHERE image IS NULL AND position>" + position)
        != 0;
  }

  /** Visits what {@link #at} knows for all keys, until the visitor has enough. */
  void forEachAt(long position, MirrorRows.RowVisitor visitor) throws SQLException {
    // With min(), SQLite takes the other columns from the row that has the minimum.
    try (Query all =
        new Query(
            connection,
            "SELECT k,shape,image,min(position) FROM __marmot__former WHERE position>?1 GROUP BY k")) {
      all.bind(1, position).whileTrue(row -> row.isNull(2) || visitor.visit(image(row)));
    }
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

  private RowImage image(Query.Row row) throws SQLException {
    long id = row.number(1);
    if (!shapes.containsKey(id)) {
      try (Query select =
          new Query(connection, "SELECT example FROM __marmot__former_shape WHERE id=?1")) {
        select
            .bind(1, id)
            .forEach(it -> shapes.put(id, ChangeSetCodec.decode(it.bytes(0)).get(0).shape()));
      }
    }
    return PackedRows.unpack(row.bytes(2), Objects.requireNonNull(shapes.get(id)), row.number(0));
  }
}
