package dev.marmot.sqlite.capture;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.schema.Autoincrement;
import dev.marmot.sqlite.schema.DatabaseSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the values of {@code sqlite_sequence} that standbys may not have. That table can have no
 * triggers, so it is compared. Confined to the origin thread.
 */
final class SequenceWatch {
  private final Connection connection;
  private final Map<String, Long> sent = new HashMap<>();
  private @Nullable Query all;
  private long schemaVersion = -1;
  private List<String> tables = List.of();

  SequenceWatch(Connection connection) {
    this.connection = connection;
  }

  /** Nothing is known of the standbys any more. */
  void forget() {
    sent.clear();
  }

  /** A standby's sequence moves when it stores rows, also where the primary's has not. */
  void forget(List<RowImage> rows) {
    for (int i = 0; i < rows.size() && !sent.isEmpty(); i++) {
      sent.remove(rows.get(i).table());
    }
  }

  /** By table; 0 for a table that has none. Call in a read transaction of this schema. */
  Map<String, Long> unsent(DatabaseSchema schema) throws SQLException {
    if (schema.version() != schemaVersion) {
      tables = Autoincrement.tables(connection, schema);
      schemaVersion = schema.version();
      sent.clear();
      if (all != null) {
        all.close();
      }
      // Of two rows for one table, SQLite uses the first.
      all =
          tables.isEmpty()
              ? null
              : new Query(
                  connection,
                  "SELECT name,seq FROM main.sqlite_sequence WHERE typeof(name)='text' ORDER BY rowid DESC");
    }
    Map<String, Long> now = new HashMap<>();
    if (all != null) {
      tables.forEach(table -> now.put(table, 0L));
      all.forEach(row -> now.replace(row.text(0), row.number(1)));
      now.entrySet().removeIf(table -> table.getValue().equals(sent.get(table.getKey())));
    }
    return now;
  }

  /** The same for a change set that takes them along. */
  Map<String, Long> send(DatabaseSchema schema) throws SQLException {
    Map<String, Long> unsent = unsent(schema);
    sent.putAll(unsent);
    return unsent;
  }
}
