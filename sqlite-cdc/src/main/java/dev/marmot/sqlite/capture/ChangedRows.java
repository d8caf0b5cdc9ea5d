package dev.marmot.sqlite.capture;

import dev.marmot.sqlite.capture.CaptureTable.Changed;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rows under changed keys, one after the other. Where many of one table stand together in the
 * change log, one join with it reads them: to begin and end a statement costs more than a small
 * row. Confined to the origin thread, and to one read transaction.
 */
final class ChangedRows {
  private static final int LEAST_JOINED = 8;

  /** What is read ahead is in vain where the change set ends. */
  private static final int MOST_JOINED = 200;

  private static final long MOST_BYTES = 1 << 20;

  private final List<Changed> keys;
  private final @Nullable StoredRow[] ahead;

  // Keys from the first up to before the end are read ahead.
  private int first;
  private int end;

  /**
   * @param keys in the order of their newest rows in the log
   */
  ChangedRows(List<Changed> keys) {
    this.keys = keys;
    this.ahead = new StoredRow[Math.min(keys.size(), MOST_JOINED)];
  }

  /** The row under a key, or null. The index is that of the last call, or the next one. */
  @Nullable StoredRow at(int index) throws SQLException {
    if (index == end) {
      read();
    }
    return ahead[index - first];
  }

  private void read() throws SQLException {
    first = end;
    Changed begin = keys.get(first);
    int count = 1;
    while (count < MOST_JOINED && first + count < keys.size() && follows(begin, count)) {
      count++;
    }
    if (count < LEAST_JOINED) {
      ahead[0] = begin.table().reader().find(begin.key());
      end = first + 1;
    } else {
      end = first + count;
      join(begin, count);
    }
  }

  /** Each row of the log up to that key's is the newest of a key in the same table. */
  private boolean follows(Changed begin, int distance) {
    Changed other = keys.get(first + distance);
    return other.seq() == begin.seq() + distance && other.table().id() == begin.table().id();
  }

  private void join(Changed begin, int count) throws SQLException {
    Arrays.fill(ahead, null);
    long[] bytes = {0};
    begin
        .table()
        .reader()
        .findLogged(
            begin.seq(),
            begin.seq() + count - 1,
            (seq, row, size) -> {
              int place = (int) (seq - begin.seq());
              ahead[place] = row;
              bytes[0] += size;
              if (bytes[0] > MOST_BYTES) {
                end = first + place + 1;
              }
              return bytes[0] <= MOST_BYTES;
            });
  }
}
