package dev.marmot.sqlite.kept;

import dev.marmot.sqlite.ApplyTransaction.Parked;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.db.Query;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Images that wait until a pending local row in their way is ordered. Confined to the thread of its
 * connection.
 *
 * <p>Under a {@linkplain dev.marmot.sqlite.Deferrals deferred key} the table has only a tombstone,
 * and in place of an origin the complement of a position, which is negative.
 */
public final class ParkedRows implements AutoCloseable {
  /** The oldest first. */
  static final String DEFERRED =
      "SELECT image,~origin FROM main.__marmot_parked WHERE origin<0 ORDER BY origin DESC,tbl,k";

  private final Query one;
  private final Query keys;
  private final Query add;
  private final Query remove;
  private final Query defer;
  private final Query isDeferred;
  private final Query deferred;
  private final Query oldest;
  private final Query count;
  private boolean any;

  ParkedRows(Connection connection) throws SQLException {
    one =
        new Query(
            connection,
            "SELECT k,origin,image FROM main.__marmot_parked WHERE tbl=?1 AND k=?2 AND origin>=0");
    keys =
        new Query(
            connection, "SELECT tbl,k FROM main.__marmot_parked WHERE origin>=0 ORDER BY tbl,k");
    add = new Query(connection, "INSERT OR REPLACE INTO main.__marmot_parked VALUES(?1,?2,?3,?4)");
    remove = new Query(connection, "DELETE FROM main.__marmot_parked WHERE tbl=?1 AND k=?2");
    defer =
        new Query(connection, "INSERT OR IGNORE INTO main.__marmot_parked VALUES(?1,?2,~?3,?4)");
    isDeferred =
        new Query(connection, "SELECT origin<0 FROM main.__marmot_parked WHERE tbl=?1 AND k=?2");
    deferred = new Query(connection, DEFERRED);
    count = new Query(connection, "SELECT count(*) FROM main.__marmot_parked WHERE origin<0");
    oldest =
        new Query(
            connection, "SELECT ifnull(~max(origin),-1) FROM main.__marmot_parked WHERE origin<0");
  }

  /** Reads the images of one table, one after the other, on any connection. */
  public static void forEach(Connection connection, String table, Consumer<RowImage> visitor)
      throws SQLException {
    try (Query query =
        new Query(
            connection, "SELECT image FROM main.__marmot_parked WHERE tbl=?1 AND origin>=0")) {
      query.bind(1, Sql.fold(table)).forEach(row -> visitor.accept(Images.of(row.bytes(0))));
    }
  }

  /** Visits the hashes of the deferred keys, on any connection. */
  public static void forEachDeferred(Connection connection, LongConsumer keyHashes)
      throws SQLException {
    try (Query query = new Query(connection, DEFERRED)) {
      query.forEach(row -> keyHashes.accept(Images.of(row.bytes(0)).keyHash()));
    }
  }

  void begin(boolean found) {
    any = found;
  }

  public boolean any() {
    return any;
  }

  public Optional<Parked> get(RowKey key) throws SQLException {
    List<Parked> found = new ArrayList<>(1);
    if (any) {
      Images.bind(one, key)
          .forEach(
              row -> {
                RowImage image = Images.of(row.bytes(2));
                RowKey stored = new RowKey(image.table(), row.bytes(0));
                found.add(new Parked(stored, image, (int) row.number(1)));
              });
    }
    return found.stream().findFirst();
  }

  /**
   * The keys of all images, to look at one after the other: nobody knows how large they are
   * together. Usually none.
   */
  public List<RowKey> keys() throws SQLException {
    List<RowKey> found = new ArrayList<>();
    if (any) {
      keys.forEach(row -> found.add(new RowKey(row.text(0), row.bytes(1))));
    }
    return found;
  }

  public void add(RowKey key, RowImage image, int origin) throws SQLException {
    any = true;
    Images.bind(add, key).bind(3, origin).bind(4, Images.bytes(image)).updateOnce();
  }

  /** Does nothing if the key is deferred already. */
  public void defer(RowKey key, RowImage image, long position) throws SQLException {
    any = true;
    Images.bind(defer, key).bind(3, position).bind(4, Images.bytes(image.keyOnly())).update();
  }

  public boolean isDeferred(RowKey key) throws SQLException {
    return any && Images.bind(isDeferred, key).number(0) != 0;
  }

  public long countDeferred() throws SQLException {
    return any ? count.number(0) : 0;
  }

  public OptionalLong oldestDeferred() throws SQLException {
    long position = any ? oldest.number(-1) : -1;
    return position < 0 ? OptionalLong.empty() : OptionalLong.of(position);
  }

  /** The deferred keys, as tombstones. */
  public List<RowImage> deferred() throws SQLException {
    List<RowImage> found = new ArrayList<>();
    if (any) {
      deferred.forEach(row -> found.add(Images.of(row.bytes(0))));
    }
    return found;
  }

  public void remove(RowKey key) throws SQLException {
    if (any) {
      Images.bind(remove, key).update();
    }
  }

  @Override
  public void close() throws SQLException {
    for (Query query :
        List.of(one, keys, add, remove, defer, isDeferred, deferred, oldest, count)) {
      query.close();
    }
  }
}
