package dev.marmot.sqlite.file.kept;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqlConsumer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.LongConsumer;

/**
 * The {@linkplain dev.marmot.sqlite.apply.Deferrals deferred keys}. Each has a tombstone, and the
 * complement of a position in the column {@code origin}. Confined to the thread of its connection.
 */
public final class ParkedRows implements AutoCloseable {
  /** The oldest first. */
  static final String DEFERRED =
      "SELECT image,~origin FROM main.__marmot_parked ORDER BY origin DESC,tbl,k";

  private final Query remove;
  private final Query defer;
  private final Query isDeferred;
  private final Query deferred;
  private final Query oldest;
  private final Query count;
  private boolean any;

  ParkedRows(Connection connection) throws SQLException {

    remove = new Query(connection, "DELETE FROM main.__marmot_parked WHERE tbl=?1 AND k=?2");
    defer =
        new Query(connection, "INSERT OR IGNORE INTO main.__marmot_parked VALUES(?1,?2,~?3,?4)");
    isDeferred = new Query(connection, "SELECT 1 FROM main.__marmot_parked WHERE tbl=?1 AND k=?2");
    deferred = new Query(connection, DEFERRED);
    count = new Query(connection, "SELECT count(*) FROM main.__marmot_parked");
    oldest = new Query(connection, "SELECT ifnull(~max(origin),-1) FROM main.__marmot_parked");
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

  /** Visits the deferred keys, as tombstones. */
  public void deferred(SqlConsumer<RowImage> visitor) throws SQLException {
    if (any) {
      deferred.forEach(row -> visitor.accept(Images.of(row.bytes(0))));
    }
  }

  public void remove(RowKey key) throws SQLException {
    if (any) {
      Images.bind(remove, key).update();
    }
  }

  @Override
  public void close() throws SQLException {
    for (Query query : List.of(remove, defer, isDeferred, deferred, oldest, count)) {
      query.close();
    }
  }
}
