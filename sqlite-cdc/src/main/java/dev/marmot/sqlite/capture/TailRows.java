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
import java.util.Optional;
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
  private final boolean anyHeldBack;
  private List<Changed> keys = List.of();
  private ChangedRows stored = new ChangedRows(keys);
  private int next;
  private Optional<OversizedWrite> lastOversized = Optional.empty();

  /**
   * The rows of one change set.
   *
   * @param maxSeq newest change log row that they cover
   * @param cut whether the tail has further keys
   */
  record Part(List<RowImage> rows, long maxSeq, boolean cut, HeldBack.Notes notes) {}

  /**
   * @param keptAway null if the file has taken all rows up to its position
   */
  TailRows(LogTail tail, @Nullable KeptAway keptAway, boolean withRowids, boolean anyHeldBack) {
    this.tail = tail;
    this.pages =
        Iterators.partition(
            tail.changed().values().iterator(), Math.clamp(tail.changed().size(), 1, PAGE_KEYS));
    this.keptAway = keptAway;
    this.withRowids = withRowids;
    this.anyHeldBack = anyHeldBack;
  }

  /** Of the parts so far. */
  Optional<OversizedWrite> lastOversized() {
    return lastOversized;
  }

  Part next(CaptureLimits limits) throws SQLException {
    List<RowImage> rows = new ArrayList<>(Math.min(tail.changed().size(), limits.rows()));
    HeldBack.Notes notes = new HeldBack.Notes();
    int most = tail.fits() ? limits.rows() : limits.part();
    long bytes = 0;
    long maxSeq = 0;
    long cost = 0;

    for (; hasKey(); next++) {
      Changed changed = keys.get(next);
      RowKey key = changed.rowKey();
      StoredRow row = stored.at(next);
      long large = row == null ? 0 : row.tooLarge(); // its bytes
      if (large > 0 && !changed.withdrawn()) {
        notes.tooLarge().add(heldBack(changed, large));
        lastOversized =
            Optional.of(
                new OversizedWrite(changed.table().name(), changed.key(), large, changed.seq()));
        maxSeq = changed.seq();
        continue;
      }

      // Of a withdrawn row the order log shall say that nothing is there.
      long hash = changed.table().keyHash(key);
      boolean over = keptAway != null && keptAway.from(key, hash);
      RowImage image =
          changed.table().image(changed, large > 0 ? null : row, hash, over, withRowids);
      bytes += Slicer.rawBytes(image);
      if ((cost >= most || (bytes > limits.bytes() && !rows.isEmpty()))
          && PartEnd.mayPrecede(image, changed, rows)) {
        return new Part(rows, maxSeq, true, notes);
      }

      rows.add(image);
      cost += tail.fits() ? 1 : changed.table().cost();
      maxSeq = changed.seq();
      if (large > 0) {
        notes.withdrawn().add(heldBack(changed, large));
      } else if (anyHeldBack) {
        notes.fits().add(heldBack(changed, 0));
      }
    }
    return new Part(rows, tail.newest(), false, notes);
  }

  private boolean hasKey() {
    if (next == keys.size() && pages.hasNext()) {
      keys = pages.next();
      stored = new ChangedRows(keys);
      next = 0;
    }
    return next < keys.size();
  }

  private static HeldBack.Entry heldBack(Changed changed, long bytes) {
    return new HeldBack.Entry(
        changed.table().id(), changed.rowKey().canonical(), changed.seq(), bytes);
  }
}
