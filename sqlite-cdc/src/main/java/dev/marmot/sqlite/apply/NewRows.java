package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.codec.Slicer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Inserts the new rows of a change set some at a time: to begin and end a statement costs more than
 * a small row. Stateless.
 */
final class NewRows {
  /** More gain nothing. */
  private static final int MOST_ROWS = 24;

  private static final int MOST_VALUES = 500;

  /** Of a larger row the bytes count, and a statement keeps its values until it is used again. */
  private static final int MOST_ROW_BYTES = 1_024;

  private NewRows() {}

  /** How many rows of so many values one statement takes. */
  static int together(int values) {
    return Math.max(1, Math.min(MOST_ROWS, MOST_VALUES / values));
  }

  /** What does not fill a statement is left to be written row by row. */
  static void insert(List<ReplicaRow> rows) throws SQLException {
    Map<TableWriter, List<TableRow>> waiting = new HashMap<>();
    for (ReplicaRow any : rows) {
      if (any instanceof TableRow row && Slicer.rawBytes(row.image()) <= MOST_ROW_BYTES) {
        List<TableRow> some = waiting.computeIfAbsent(row.table(), table -> new ArrayList<>());
        some.add(row);
        if (some.size() >= together(row.table().width())) {
          if (row.table().insertAll(some.stream().map(TableRow::image).toList())) {
            some.forEach(TableRow::inserted);
          }
          some.clear();
        }
      }
    }
  }
}
