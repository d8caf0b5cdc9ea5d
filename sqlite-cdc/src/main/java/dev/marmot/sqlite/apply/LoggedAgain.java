package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.bookkeeping.ChangeLog;
import dev.marmot.sqlite.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.db.CastQuery;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Rows that the present transaction changes in this file only, so that they must be sent. Confined
 * to the applier thread.
 */
final class LoggedAgain {
  private final SchemaTracker<?> tracker;
  private final List<Row> rows = new ArrayList<>();

  private record Row(TableSchema table, List<SqliteValue> key) {}

  LoggedAgain(SchemaTracker<?> tracker) {
    this.tracker = tracker;
  }

  void begin() {
    rows.clear();
  }

  void add(TableSchema table, List<SqliteValue> key) {
    rows.add(new Row(table, key));
  }

  /** It gave way to another; others let both stay if the UNIQUE index is not ordered yet. */
  void displaced(TableSchema table, List<SqliteValue> key) {
    if (tracker.strictAlone(table)) {
      add(table, key);
    }
  }

  /** Logs their keys as if the application had written them. */
  void log(Connection connection) throws SQLException {
    for (Row row : rows) {
      try (CastQuery insert = ChangeLog.insertion(connection, row.table().id(), row.key().size())) {
        insert.bind(row.key()).update();
      }
    }
  }
}
