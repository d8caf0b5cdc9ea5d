package dev.marmot.sqlite.file.kept;

import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.HeldRow;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.codec.Slicer;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.schema.Sql;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;

/**
 * Images that this node cannot store, each with the reason. Confined to the thread of its
 * connection.
 *
 * <p>They go by the hash of their key, which is the same whatever this file's schema makes of the
 * key: the table may be missing when a row comes and be there when the next one does.
 */
public final class HeldRows implements AutoCloseable {
  private static final long MOST_BYTES = 4 << 20;
  private static final String COLUMNS = "SELECT rowid,image,origin,reason";

  private final InstantSource clock;
  private final Query one;
  private final Query before;
  private final Query waiting;
  private final Query refused;
  private final Query add;
  private final Query remove;
  private final Query explain;
  private final Query exists;
  private boolean any;

  public HeldRows(Connection connection, InstantSource clock) throws SQLException {
    this.clock = clock;
    one = new Query(connection, COLUMNS + " FROM main.__marmot_held WHERE tbl=?1 AND k=?2");
    before =
        new Query(
            connection,
            COLUMNS + " FROM main.__marmot_held WHERE rowid<?1 ORDER BY rowid DESC LIMIT ?2");
    refused =
        new Query(
            connection, "SELECT 1 FROM main.__marmot_held WHERE unlikely(tbl=?1) AND reason<>?2");
    waiting =
        new Query(
            connection,
            COLUMNS
                + " FROM main.__marmot_held WHERE rowid<?1 AND (origin=?2 AND reason=?3 OR reason=?4) ORDER BY rowid DESC LIMIT 1");
    add =
        new Query(
            connection, "INSERT OR REPLACE INTO main.__marmot_held VALUES(?1,?2,?3,?4,?5,?6)");
    remove = new Query(connection, "DELETE FROM main.__marmot_held WHERE tbl=?1 AND k=?2");
    explain =
        new Query(
            connection,
            "UPDATE main.__marmot_held SET reason=?3 WHERE tbl=?1 AND k=?2 AND reason NOT IN (?3,?4)");
    exists = new Query(connection, "SELECT EXISTS(SELECT 1 FROM main.__marmot_held)");
  }

  /** What stands for the key of a held row in its table. */
  static byte[] key(long keyHash) {
    return ByteBuffer.allocate(Long.BYTES).putLong(keyHash).array();
  }

  /** Rows with a larger id, oldest first, until the caller has enough; on any connection. */
  public static void forEach(Connection connection, long after, Predicate<HeldRow> goOn)
      throws SQLException {
    try (Query query =
        new Query(
            connection, COLUMNS + ",time FROM main.__marmot_held WHERE rowid>?1 ORDER BY rowid")) {
      query.bind(1, after).whileTrue(row -> goOn.test(new HeldRow(row.number(4), held(row))));
    }
  }

  /** Visits the {@linkplain Held#waiting waiting} rows of a table; on any connection. */
  public static void forEachWaiting(Connection connection, String table, Consumer<RowImage> visitor)
      throws SQLException {
    try (Query query =
        new Query(
            connection,
            "SELECT image FROM main.__marmot_held WHERE unlikely(tbl=?1) AND reason=?2")) {
      query
          .bind(1, Sql.fold(table))
          .bind(2, Held.WAITING)
          .forEach(row -> visitor.accept(Images.of(row.bytes(0))));
    }
  }

  /** Tells the {@link RowImage#keyHash} of every other held row; on any connection. */
  public static void forEachKeyHash(Connection connection, LongConsumer visitor)
      throws SQLException {
    try (Query query = new Query(connection, "SELECT k FROM main.__marmot_held WHERE reason<>?1")) {
      query
          .bind(1, Held.WAITING)
          .forEach(row -> visitor.accept(ByteBuffer.wrap(row.bytes(0)).getLong()));
    }
  }

  private static Held held(Query.Row row) throws SQLException {
    return new Held(row.number(0), Images.of(row.bytes(1)), (int) row.number(2), row.text(3));
  }

  void begin(boolean found) {
    any = found;
  }

  /** Looks whether there are any: they were changed by other means. */
  public void look() throws SQLException {
    any = exists.number(0) != 0;
  }

  /** Whether there may be any. */
  public boolean any() {
    return any;
  }

  public Optional<Held> get(String table, long keyHash) throws SQLException {
    List<Held> found = new ArrayList<>(1);
    if (any) {
      one.bind(1, Sql.fold(table)).bind(2, key(keyHash)).forEach(row -> found.add(held(row)));
    }
    return found.stream().findFirst();
  }

  /** The newest before this one; fewer than the limit when they are large. */
  public List<Held> before(long id, int limit) throws SQLException {
    List<Held> found = new ArrayList<>();
    long[] bytes = {0};
    if (any) {
      before
          .bind(1, id)
          .bind(2, limit)
          .whileTrue(
              row -> {
                Held held = held(row);
                found.add(held);
                bytes[0] += Slicer.rawBytes(held.image());
                return bytes[0] < MOST_BYTES;
              });
    }
    return found;
  }

  /** The newest row before this id that waits for the origin, or is contested. */
  public Optional<Held> waitingBefore(long id, int origin) throws SQLException {
    List<Held> found = new ArrayList<>(1);
    if (any) {
      waiting
          .bind(1, id)
          .bind(2, origin)
          .bind(3, Held.WAITING)
          .bind(4, Held.CONTESTED)
          .forEach(row -> found.add(held(row)));
    }
    return found.stream().findFirst();
  }

  /** Whether rows of a table are held for another reason than that they wait. */
  public boolean anyRefused(String table) throws SQLException {
    return any && refused.bind(1, Sql.fold(table)).bind(2, Held.WAITING).number(0) != 0;
  }

  public void add(RowImage image, int origin, String reason) throws SQLException {
    any = true;
    bind(add, image)
        .bind(3, origin)
        .bind(4, reason)
        .bind(5, clock.millis())
        .bind(6, Images.withValues(List.of(image)))
        .updateOnce();
  }

  public void remove(RowImage image) throws SQLException {
    if (any) {
      bind(remove, image).update();
    }
  }

  /** Replaces the reason, unless the row is {@linkplain Held#waiting waiting}. */
  public void explain(RowImage image, String reason) throws SQLException {
    bind(explain, image).bind(3, reason).bind(4, Held.WAITING).update();
  }

  private static Query bind(Query query, RowImage image) {
    return query.bind(1, Sql.fold(image.table())).bind(2, key(image.keyHash()));
  }

  @Override
  public void close() throws SQLException {
    for (Query query : List.of(one, before, waiting, refused, add, remove, explain, exists)) {
      query.close();
    }
  }
}
