package dev.marmot.sqlite.kept;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.codec.ChangeSetCodec;
import dev.marmot.sqlite.db.Query;
import dev.marmot.sqlite.db.SqlConsumer;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What the order log has under pending keys: an image, or a tombstone where it has no row. Confined
 * to the thread of its connection.
 */
public final class HiddenRows implements AutoCloseable {
  /** Of the stored images that {@link #of} reads, since a backlog can shadow any number. */
  private static final long MAX_READ_BYTES = 8 << 20;

  private final Query one;
  private final Query all;
  private final Query ofTable;
  private final Query add;
  private final Query remove;
  private final Map<String, Map<RowKey, RowImage>> read = new HashMap<>();
  private boolean any;

  HiddenRows(Connection connection) throws SQLException {
    one = select(connection);
    all = new Query(connection, "SELECT image FROM main.__marmot_hidden ORDER BY tbl,k");
    ofTable = new Query(connection, "SELECT k,image FROM main.__marmot_hidden WHERE tbl=?1");
    add = new Query(connection, "INSERT OR REPLACE INTO main.__marmot_hidden VALUES(?1,?2,?3)");
    remove = new Query(connection, "DELETE FROM main.__marmot_hidden WHERE tbl=?1 AND k=?2");
  }

  public boolean any() {
    return any;
  }

  void begin(boolean found) {
    any = found;
    read.clear();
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

  /** Adds those values to the image that is kept under a key; both have the same columns. */
  public void addSeen(RowKey key, RowImage image, RowImage seen) throws SQLException {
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

  /** Those of one table, up to a limit; read once in a transaction. */
  public Map<RowKey, RowImage> of(String table) throws SQLException {
    if (!any) {
      return Map.of();
    }
    String name = Sql.fold(table);
    Map<RowKey, RowImage> known = read.get(name);
    if (known == null) {
      Map<RowKey, RowImage> found = new LinkedHashMap<>();
      long[] bytes = {0};
      ofTable
          .bind(1, name)
          .whileTrue(
              row -> {
                byte[] image = row.bytes(1);
                found.put(new RowKey(name, row.bytes(0)), Images.of(image));
                bytes[0] += image.length;
                return bytes[0] < MAX_READ_BYTES;
              });
      read.put(name, found);
      known = found;
    }
    return known;
  }

  private static List<RowImage> images(Query query) throws SQLException {
    List<RowImage> images = new ArrayList<>();
    query.forEach(row -> images.add(Images.of(row.bytes(0))));
    return images;
  }

  /** Keeps what the order log put under the key; replaces what it had there. */
  public void add(RowKey key, RowImage image) throws SQLException {
    any = true;
    Images.bind(add, key).bind(3, Images.bytes(image)).updateOnce();
    Map<RowKey, RowImage> known = read.get(Sql.fold(key.table()));
    if (known != null) {
      known.put(folded(key), image);
    }
  }

  public void remove(RowKey key) throws SQLException {
    if (any) {
      Images.bind(remove, key).update();
      Map<RowKey, RowImage> known = read.get(Sql.fold(key.table()));
      if (known != null) {
        known.remove(folded(key));
      }
    }
  }

  private static RowKey folded(RowKey key) {
    return new RowKey(Sql.fold(key.table()), key.canonical());
  }

  @Override
  public void close() throws SQLException {
    for (Query query : List.of(one, all, ofTable, add, remove)) {
      query.close();
    }
  }
}
