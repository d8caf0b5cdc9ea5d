package dev.marmot.sqlite.apply.install;

import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriteResult;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.SQLException;
import java.util.List;

/**
 * Rows of the snapshot that this node cannot store are held; those that its donor could not store
 * are tried here. Confined to the applier thread.
 */
final class RefusedRows {
  private static final int HELD_AT_ONCE = 100;

  private final WriteSide side;
  private final ApplyTransaction transaction;
  private final Differences differences;
  private final PendingRows pending;

  RefusedRows(
      WriteSide side, ApplyTransaction transaction, Differences differences, PendingRows pending) {
    this.side = side;
    this.transaction = transaction;
    this.differences = differences;
    this.pending = pending;
  }

  /** Holds the row of the snapshot that stands under a key of the live table. */
  void hold(TableDifference difference, TableWriter table, List<SqliteValue> key, String reason)
      throws SQLException {
    TableSchema schema = difference.snapshot();
    try (RowReader reader = new RowReader(differences.reading(), schema, side.largeValues())) {
      StoredRow row = reader.find(key);
      if (row != null) {
        long hash = table.keys().keyHash(table.keys().encode(row.key()));

        hold(row.image(schema.shape(), hash), reason);
      }
    }
  }

  /** The snapshot's held image of a row is newer than the row itself. */
  private void hold(RowImage image, String reason) throws SQLException {
    if (side.kept().held().get(image.table(), image.keyHash()).isEmpty()) {
      side.kept().held().add(image, 0, reason);
    }
  }

  /** Holds all rows of a table of the snapshot for which this file has no place. */
  void holdAll(TableSchema schema) throws SQLException {
    CanonicalKey keys = new CanonicalKey(schema, differences.encoding());
    TableWriter table = side.tables().named(schema.name());
    String reason =
        table == null
            ? "there is no such table here, or it does not replicate"
            : "the table has other columns or another primary key than the snapshot's";
    try (RowReader reader = new RowReader(differences.reading(), schema, side.largeValues());
        Query all = new Query(differences.reading(), reader.selectAll())) {
      all.forEach(
          row -> {
            StoredRow stored = reader.read(row);
            long hash = keys.keyHash(keys.encode(stored.key()));
            boolean keyless = stored.key().contains(SqliteValue.Null.NULL);
            RowImage image = stored.image(schema.shape(), hash);
            if (!keyless && (table == null || !pending.contain(transaction.key(image)))) {

              hold(image, reason);
            }
          });
    }
  }

  /**
   * The donor could not store them; this node may.
   *
   * @param newest id of the newest of them
   */
  void retry(long newest) throws SQLException {
    long before = newest + 1;
    List<Held> page = side.kept().held().before(before, HELD_AT_ONCE);
    while (!page.isEmpty()) {
      for (Held held : page) {
        retry(held.image());
        before = held.id();
      }
      page = side.kept().held().before(before, HELD_AT_ONCE);
    }
  }

  private void retry(RowImage image) throws SQLException {
    TableWriter table = side.tables().named(image.table());
    if (table == null) {
      return;
    }
    if (pending.contain(transaction.key(image))) {
      side.kept().held().remove(image);
    } else if (SnapshotRows.colliders(table, image).stream()
        .allMatch(row -> table.rowKey(row.key()).equals(transaction.key(image)))) {
      side.triggers().suspend(table.schema());
      if (table.write(image, null) instanceof WriteResult.Stored) {
        side.kept().held().remove(image);
      }
    }
  }
}
