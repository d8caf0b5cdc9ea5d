package dev.marmot.sqlite.file.kept;

import dev.marmot.proto.v1.DeferredKeys;
import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.file.db.Query;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Tells the capture from which keys a foreign image was kept away, whatever the reason: the local
 * write has not seen it. Confined to the thread of its connection.
 */
public final class KeptAway implements AutoCloseable {
  private final Query deferred;
  private final Query since;
  private final Query any;
  private final Query one;
  private final Query hidden;
  private final Query keptOut;

  public KeptAway(Connection connection) throws SQLException {
    hidden = HiddenRows.select(connection);
    deferred = new Query(connection, ParkedRows.DEFERRED);
    since = new Query(connection, "SELECT ~origin FROM main.__marmot_parked WHERE tbl=?1 AND k=?2");
    keptOut =
        new Query(
            connection, "SELECT image FROM main.__marmot_held WHERE tbl=?1 AND k=?2 AND reason=?3");
    any =
        new Query(
            connection,
            "SELECT EXISTS(SELECT 1 FROM main.__marmot_skipped)"
                + " OR EXISTS(SELECT 1 FROM main.__marmot_parked)"
                + " OR EXISTS(SELECT 1 FROM main.__marmot_held)");
    one =
        new Query(
            connection,
            "SELECT EXISTS(SELECT 1 FROM main.__marmot_skipped WHERE tbl=?1 AND k=?2)"
                + " OR EXISTS(SELECT 1 FROM main.__marmot_parked WHERE tbl=?1 AND k=?2)"
                + " OR EXISTS(SELECT 1 FROM main.__marmot_held WHERE tbl=?1 AND k=?3)");
  }

  /** Whether there is any such key; asked inside a transaction. */
  public boolean any() throws SQLException {
    return any.number(0) != 0;
  }

  /**
   * Whether one was kept away from this key.
   *
   * @param keyHash {@link dev.marmot.sqlite.RowImage#keyHash} of the row
   */
  public boolean from(RowKey key, long keyHash) throws SQLException {
    return Images.bind(one, key).bind(3, HeldRows.key(keyHash)).number(0) != 0;
  }

  /**
   * See {@link HiddenRows#withSeen}. Under the key of a contested row, the file had no row if the
   * local writes begin with an insert.
   */
  public List<RowImage> shadowed(RowKey key, long keyHash, boolean inserted) throws SQLException {
    List<RowImage> rows = new ArrayList<>(HiddenRows.withSeen(hidden, key));
    if (rows.isEmpty() && inserted) {
      Images.bind(keptOut, key)
          .bind(2, HeldRows.key(keyHash))
          .bind(3, Held.CONTESTED)
          .forEach(
              row -> {
                RowImage image = Images.of(row.bytes(0));
                rows.addAll(List.of(image, image.keyOnly()));
              });
    }
    return rows;
  }

  /** The position from which on a key is deferred; that one if it is not. */
  public long deferredSince(RowKey key, long otherwise) throws SQLException {
    return Images.bind(since, key).number(otherwise);
  }

  /** What a change set says of the deferred keys, if it names at most so many. */
  public DeferredKeys deferred(int most) throws SQLException {
    DeferredKeys.Builder keys = DeferredKeys.newBuilder();
    deferred.whileTrue(
        row -> {
          if (keys.getSinceCount() < most) {
            keys.putSince(Images.of(row.bytes(0)).keyHash(), row.number(1));
          } else {
            keys.setOthersSince(row.number(1));
          }
          return !keys.hasOthersSince();
        });
    return keys.build();
  }

  @Override
  public void close() throws SQLException {
    hidden.close();
    deferred.close();
    since.close();
    keptOut.close();
    any.close();
    one.close();
  }
}
