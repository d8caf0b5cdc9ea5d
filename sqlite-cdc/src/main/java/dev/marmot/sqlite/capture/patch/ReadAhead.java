package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import java.sql.SQLException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads rows by rowid, and several at once while the rowids are consecutive, as in a bulk update: a
 * statement costs more than a small row. Confined to one table in one read snapshot.
 */
final class ReadAhead {
  private static final int MOST_ROWS = 128;
  private static final long MOST_BYTES = 1 << 20;

  private final RowReader reader;
  private final @Nullable StoredRow[] rows = new StoredRow[MOST_ROWS];
  private long first;
  private int count;
  private long bytes;

  ReadAhead(RowReader reader) {
    this.reader = reader;
  }

  @SuppressWarnings("ReferenceEquality")
  boolean isOf(RowReader other) {
    return reader == other;
  }

  @Nullable StoredRow find(long rowid) throws SQLException {
    long place = rowid < first ? -1 : rowid - first; // negative also if it overflows
    if (place >= 0 && place < count) {
      return rows[(int) place];
    }
    boolean follows = count > 0 && place == count && rowid <= Long.MAX_VALUE - MOST_ROWS;
    read(rowid, follows ? Math.min(2 * count, MOST_ROWS) : 1);
    return rows[0];
  }

  private void read(long from, int wanted) throws SQLException {
    Arrays.fill(rows, 0, wanted, null);
    first = from;
    count = 0; // also if the reading fails
    bytes = 0;
    int[] known = {wanted};
    reader.findRange(
        from,
        from + (wanted - 1),
        (rowid, row, size) -> {
          int place = (int) (rowid - from);
          rows[place] = row;
          bytes += size;
          known[0] = bytes > MOST_BYTES ? place + 1 : wanted;
          return place + 1 < known[0];
        });
    count = known[0];
  }
}
