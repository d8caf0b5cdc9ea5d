package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.file.codec.Slicer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Writes rows that stand side by side in the file with one statement: to begin and end one costs
 * more than a small row. Stateless.
 *
 * <p>SQLite keeps a copy of each page that a statement changes, and beyond 64 KiB it does so in a
 * file (sqlite.org/tempfiles.html, section 2.5). So rows that are far apart, in their table or in
 * an index, are faster one by one.
 */
final class NeighbourRows {
  /** More gain nothing. */
  private static final int MOST_ROWS = 24;

  private static final int MOST_VALUES = 500;
  private static final int MOST_ROW_BYTES = 1_024;
  private static final long MOST_KEYS_APART = 4L * MOST_ROWS;

  private NeighbourRows() {}

  /** How many rows of so many values one statement takes. */
  static int together(int values) {
    return Math.max(1, Math.min(MOST_ROWS, MOST_VALUES / values));
  }

  /**
   * What does not fill a statement is left to be written row by row.
   *
   * @return how many rows are written
   */
  static int write(List<ReplicaRow> rows) throws SQLException {
    int written = 0;
    Map<TableWriter, List<TableRow>> waiting = new HashMap<>();
    for (ReplicaRow any : rows) {
      if (any instanceof TableRow row && isPlain(row)) {
        List<TableRow> run = waiting.computeIfAbsent(row.table(), table -> new ArrayList<>());
        if (!run.isEmpty() && Math.abs(key(row) - key(run.get(0))) > MOST_KEYS_APART) {
          run.clear();
        }
        run.add(row);
        if (run.size() == row.table().together()) {
          row.keepFormerOf(run);
          if (row.table().writeAll(run.stream().map(TableRow::image).toList())) {
            run.forEach(TableRow::wasWritten);
            written += run.size();
          }
          run.clear();
        }
      }
    }
    return written;
  }

  private static boolean isPlain(TableRow row) {
    return row.table().together() > 1
        && row.image().rowid().isPresent()
        && Slicer.allBytes(row.image()) <= MOST_ROW_BYTES;
  }

  private static long key(TableRow row) {
    return row.image().rowid().orElseThrow();
  }
}
