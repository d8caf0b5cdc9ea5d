package dev.marmot.sqlite.file.kept;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqlConsumer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What the order log has under pending keys: an image, or a tombstone where it has no row. Confined
 * to the thread of its connection.
 */
public final class HiddenRows implements AutoCloseable {

  private final Query one;
  private final Query all;

  private final Query add;
  private final Query remove;

  private boolean any;
  private boolean moves;

  HiddenRows(Connection connection) throws SQLException {
    one = select(connection);
    all = new Query(connection, "SELECT image FROM main.__marmot_hidden ORDER BY tbl,k");

    add = new Query(connection, "INSERT OR REPLACE INTO main.__marmot_hidden VALUES(?1,?2,?3)");
    remove = new Query(connection, "DELETE FROM main.__marmot_hidden WHERE tbl=?1 AND k=?2");
  }

  public boolean any() {
    return any;
  }

  /** False if no image names a new key of its row. */
  public boolean mayHaveMoves() {
    return moves;
  }

  void begin(boolean found) {
    moves = found && (moves || !any); // nothing is known of images that were not added here
    any = found;
  }

  private void note(RowImage image) {
    any = true;
    moves |= !image.edit().newKey().isEmpty();
  }

  public Optional<RowImage> get(RowKey key) throws SQLException {
    return any ? images(Images.bind(one, key)).stream().findFirst() : Optional.empty();
  }

  /** The image, then the values on which the local row is based, if these are known. */
  public List<RowImage> withSeen(RowKey key) throws SQLException {
    return any ? withSeen(one, key) : List.of();
  }

  static List<RowImage> withSeen(Query one, RowKey key) throws SQLException {
    List<RowImage> images = new ArrayList<>(2);
    Images.bind(one, key).forEach(row -> images.addAll(ChangeSetCodec.decode(row.bytes(0))));
    return images;
  }

  /** Keeps an image with those values; both have the same columns. */
  public void addSeen(RowKey key, RowImage image, RowImage seen) throws SQLException {
    note(image);
    Images.bind(add, key).bind(3, Images.bytes(List.of(image, seen))).updateOnce();
  }

  static Query select(Connection connection) throws SQLException {
    return new Query(connection, "SELECT image FROM main.__marmot_hidden WHERE tbl=?1 AND k=?2");
  }

  public List<RowImage> all() throws SQLException {
    return any ? images(all) : List.of();
  }

  /** The same for any number. The visitor may remove its row. */
  public void forEach(SqlConsumer<RowImage> visitor) throws SQLException {
    if (any) {
      all.forEach(row -> visitor.accept(Images.of(row.bytes(0))));
    }
  }

  /** Visits the images that name a new key of their row. */
  public void forEachMove(SqlConsumer<RowImage> visitor) throws SQLException {
    if (moves) {
      forEach(
          image -> {
            if (!image.edit().newKey().isEmpty()) {
              visitor.accept(image);
            }
          });
    }
  }

  private static List<RowImage> images(Query query) throws SQLException {
    List<RowImage> images = new ArrayList<>();
    query.forEach(row -> images.add(Images.of(row.bytes(0))));
    return images;
  }

  /** Keeps what the order log put under the key; replaces what it had there. */
  public void add(RowKey key, RowImage image) throws SQLException {
    note(image);
    Images.bind(add, key).bind(3, Images.bytes(image)).updateOnce();
  }

  public void remove(RowKey key) throws SQLException {
    if (any) {
      Images.bind(remove, key).update();
    }
  }

  @Override
  public void close() throws SQLException {
    for (Query query : List.of(one, all, add, remove)) {
      query.close();
    }
  }
}
