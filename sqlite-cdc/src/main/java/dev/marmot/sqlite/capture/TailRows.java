package dev.marmot.sqlite.capture;

import com.google.common.collect.Iterators;
import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.capture.CaptureTable.Changed;
import dev.marmot.sqlite.file.codec.Slicer;
import dev.marmot.sqlite.file.kept.KeptAway;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows under the keys of a {@link LogTail}, one change set at a time. Confined to the
 * read transaction of one capture.
 */
final class TailRows {
  /** The keys of a large transaction are on disk, so they are read a page at a time. */
  private static final int PAGE_KEYS = 1_000;

  private final LogTail tail;
  private final Iterator<List<Changed>> pages;
  private final @Nullable KeptAway keptAway;
  private final boolean withRowids;

  private List<Changed> keys = List.of();
  private ChangedRows stored = new ChangedRows(keys);
  private int next;

  /**
   * The rows of one change set.
   *
   * @param maxSeq newest change log row that they cover
   * @param cut whether the tail has further keys
   */
  record Part(List<RowImage> rows, long maxSeq, boolean cut) {}

  /**
   * @param keptAway null if the file has taken all rows up to its position
   */
  TailRows(LogTail tail, @Nullable KeptAway keptAway, boolean withRowids) {
    this.tail = tail;
    this.pages =
        Iterators.partition(
            tail.changed().values().iterator(), Math.clamp(tail.changed().size(), 1, PAGE_KEYS));
    this.keptAway = keptAway;
    this.withRowids = withRowids;
  }

  Part next(CaptureLimits limits) throws SQLException {
    List<RowImage> rows = new ArrayList<>(Math.min(tail.changed().size(), limits.rows()));

    int most = tail.fits() ? limits.rows() : limits.part();
    long bytes = 0;
    long maxSeq = 0;
    long cost = 0;

    for (; hasKey(); next++) {
      Changed changed = keys.get(next);
      RowKey key = changed.rowKey();
      StoredRow row = stored.at(next);
      long hash = changed.table().keyHash(key);
      boolean over = keptAway != null && keptAway.from(key, hash);
      RowImage image = changed.table().image(changed, row, hash, over, withRowids);
      bytes += Slicer.allBytes(image);
      if ((cost >= most || (bytes > limits.bytes() && !rows.isEmpty()))
          && PartEnd.mayPrecede(image, changed, rows)) {
        return new Part(rows, maxSeq, true);
      }

      rows.add(image);
      cost += tail.fits() ? 1 : changed.table().cost();
      maxSeq = changed.seq();
    }
    return new Part(rows, tail.newest(), false);
  }

  private boolean hasKey() {
    if (next == keys.size() && pages.hasNext()) {
      keys = pages.next();
      stored = new ChangedRows(keys);
      next = 0;
    }
    return next < keys.size();
  }
}
