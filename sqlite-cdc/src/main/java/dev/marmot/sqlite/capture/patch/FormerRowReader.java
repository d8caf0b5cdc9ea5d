package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds {@link FormerRows} by key, through an index in a TEMP table. It extends that index only
 * when a row is wanted at a position that the mirror has passed. Not thread-safe, and of no use
 * after a failure or a rollback.
 */
final class FormerRowReader {
  private final Connection connection;
  private final Query bounds;
  private final Query extend;
  private final Query first;
  private final Query missing;
  private final Query batch;
  private final Map<Long, TableShape> shapes = new HashMap<>();

  // Of the open read transaction.
  private long floor;
  private long oldestBatch;
  private long newestBatch;
  private long newestPosition;
  private boolean anyMissing;

  /** A batch above the floor never changes, and the applier asks for its rows one by one. */
  private @Nullable Loaded loaded;

  // The ids of the indexed batches. Trimmed ones do no harm, since no read begins below the floor.
  private long indexedFrom;
  private long indexedUpTo;

  private record Loaded(long id, long shape, List<byte[]> images) {}

  /**
   * @param image null if it is not known
   */
  record Replaced(@Nullable RowImage image) {}

  FormerRowReader(Connection connection) throws SQLException {
    this.connection = connection;
    Statements.execute(connection, "PRAGMA temp.journal_mode=OFF");
    Statements.execute(
        connection,
        "CREATE TEMP TABLE __marmot_former_key(k, position, batch, slot, PRIMARY KEY(k, position)) WITHOUT ROWID");
    bounds =
        new Query(
            connection,
            """
            SELECT position, (SELECT min(id) FROM __marmot__former), (SELECT max(id) FROM __marmot__former),
              ifnull((SELECT position FROM __marmot__former ORDER BY id DESC LIMIT 1), -1),
              EXISTS(SELECT 1 FROM __marmot__missing)
            FROM __marmot__former_floor
            """);
    extend =
        new Query(
            connection,
            """
            INSERT OR IGNORE INTO __marmot_former_key
            SELECT h.value, f.position, f.id, h.key FROM __marmot__former f, json_each(f.hashes) h
            WHERE f.id>?1 ORDER BY 1, 3, 4
            """);
    first =
        new Query(
            connection,
            "SELECT k,batch,slot FROM __marmot_former_key WHERE k=?1 AND position>?2 ORDER BY position LIMIT 1");
    missing = new Query(connection, "SELECT 1 FROM __marmot__missing WHERE k=?1");
    batch = new Query(connection, "SELECT shape,images FROM __marmot__former WHERE id=?1");
  }

  /** Call first in each read transaction. Returns the oldest position at which rows can be read. */
  long begin() throws SQLException {
    floor = Long.MAX_VALUE;
    bounds.forEach(
        row -> {
          floor = row.number(0);
          oldestBatch = row.number(1);
          newestBatch = row.number(2);
          newestPosition = row.number(3);
          anyMissing = row.number(4) != 0;
        });
    return floor;
  }

  private void updateIndex() throws SQLException {
    if (indexedUpTo == newestBatch) {
      return;
    }
    if (oldestBatch - indexedFrom > indexedUpTo - oldestBatch) { // most of it is trimmed
      Statements.execute(connection, "DELETE FROM __marmot_former_key");
      indexedFrom = oldestBatch;
      indexedUpTo = 0;
    }
    extend.bind(1, indexedUpTo).update();
    indexedUpTo = newestBatch;
  }

  /** Null if the mirror's own row is the one at this position. */
  @Nullable Replaced at(long keyHash, long position) throws SQLException {
    if (anyMissing && missing.bind(1, keyHash).number(0) != 0) {
      return new Replaced(null);
    }
    if (position >= newestPosition) {
      return null;
    }
    updateIndex();
    Replaced[] replaced = new Replaced[1];
    first.bind(1, keyHash).bind(2, position).forEach(row -> replaced[0] = new Replaced(image(row)));
    return replaced[0];
  }

  boolean anyUnknownAt(long position) throws SQLException {
    return anyMissing
        || Statements.number(
                connection,
                "SELECT 1 FROM __marmot__former WHERE incomplete AND position>" + position)
            != 0;
  }

  /** Visits what {@link #at} knows for all keys, until the visitor has enough. */
  void forEachAt(long position, MirrorRows.RowVisitor visitor) throws SQLException {
    updateIndex();
    // With min(), SQLite takes the other columns from the row that has the minimum.
    try (Query all =
        new Query(
            connection,
            "SELECT k,batch,slot,min(position) FROM __marmot_former_key WHERE position>?1 GROUP BY k ORDER BY batch")) {
      all.bind(1, position)
          .whileTrue(
              row -> {
                RowImage image = image(row);
                return image == null || visitor.visit(image);
              });
    }
  }

  private @Nullable RowImage image(Query.Row key) throws SQLException {
    long id = key.number(1);
    if (loaded == null || loaded.id() != id) {
      loaded = null;
      batch
          .bind(1, id)
          .forEach(row -> loaded = new Loaded(id, row.number(0), FormerRows.split(row.bytes(1))));
    }
    byte[] image = Objects.requireNonNull(loaded).images().get((int) key.number(2));
    long shape = loaded.shape();
    if (image.length > FormerRows.BATCH_BYTES) {
      loaded = null; // too large to keep
    }
    return image.length == 0 ? null : PackedRows.unpack(image, shape(shape), key.number(0));
  }

  private TableShape shape(long id) throws SQLException {
    if (!shapes.containsKey(id)) {
      try (Query select =
          new Query(connection, "SELECT example FROM __marmot__former_shape WHERE id=?1")) {
        select
            .bind(1, id)
            .forEach(it -> shapes.put(id, ChangeSetCodec.decode(it.bytes(0)).get(0).shape()));
      }
    }
    return Objects.requireNonNull(shapes.get(id));
  }
}
