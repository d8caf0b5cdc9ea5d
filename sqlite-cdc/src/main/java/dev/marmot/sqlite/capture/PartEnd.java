package dev.marmot.sqlite.capture;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.file.kept.KeptAway;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Completes a change set that a limit has cut with rows that were changed both before and behind
 * the cut. Confined to one capture.
 *
 * @param changed the keys of the log's tail
 * @param maxSeq the change set covers the log up to this row
 * @param kept whether this file lacks rows of other nodes that its position includes
 */
record PartEnd(
    SchemaTracker<CaptureTable> tracker,
    KeptAway keptAway,
    Map<RowKey, CaptureTable.Changed> changed,
    long maxSeq,
    boolean kept) {
  /** Not the former key of a row, which belongs with the new key just before it. */
  static boolean mayPrecede(RowImage next, CaptureTable.Changed change, List<RowImage> rows) {
    return !next.tombstone() || !change.begun().isUpdate() || rows.get(rows.size() - 1).tombstone();
  }

  /**
   * @param newest row of the log's tail
   */
  void addTo(List<RowImage> rows, long newest) throws SQLException {
    Map<RowKey, CaptureTable.Changed> old = new HashMap<>();
    for (Map.Entry<RowKey, CaptureTable.Changed> entry : changed.entrySet()) {
      CaptureTable.Changed one = entry.getValue();
      if (one.first() <= maxSeq && one.seq() > maxSeq) {
        if (!one.inserted()) {
          old.put(entry.getKey(), one);
        } else if (one.table().goesFirst(one)) {
          addParent(rows, entry.getKey(), one);
        }
      }
    }
    addGone(rows, old, newest);
  }

  /**
   * A new row that was changed again stands behind the rows that hold its key. They can only follow
   * it if it comes with them.
   */
  private void addParent(List<RowImage> rows, RowKey key, CaptureTable.Changed one)
      throws SQLException {
    rows.add(image(key, one, one.table().reader().find(one.key())));
  }

  /**
   * Where an old row was gone by the cut, and a new one has its key since, the part says so: the
   * next one begins with the new row, as if there had never been another.
   */
  private void addGone(List<RowImage> rows, Map<RowKey, CaptureTable.Changed> old, long newest)
      throws SQLException {
    ChangeLog log = tracker.changeLog();
    log.tail(
        maxSeq,
        (seq, id, row) -> {
          CaptureTable table = tracker.tables().withId(id);
          if (table != null && !log.largeKey(row)) {
            RowKey key = table.rowKey(log.key(row, table.keyArity()));
            CaptureTable.Changed one = old.remove(key);
            if (one != null && ChangeLog.cause(row).inserted()) {
              rows.add(image(key, one, null));
            }
          }
          return !old.isEmpty() && seq < newest;
        });
  }

  private RowImage image(RowKey key, CaptureTable.Changed one, @Nullable StoredRow row)
      throws SQLException {
    long hash = one.table().keyHash(key);
    return one.table().image(one, row, hash, kept && keptAway.from(key, hash), false);
  }
}
