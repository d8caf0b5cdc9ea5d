package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.file.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.file.table.TableSet;
import dev.marmot.sqlite.schema.Autoincrement;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The replicated tables with AUTOINCREMENT. Confined to the applier thread. */
final class CountedTables {
  private final Connection connection;
  private final SchemaTracker<TableWriter> tracker;
  private @Nullable TableSet<TableWriter> tables;
  private List<String> names = List.of();

  CountedTables(Connection connection, SchemaTracker<TableWriter> tracker) {
    this.connection = connection;
    this.tracker = tracker;
  }

  List<String> get() throws SQLException {
    if (tables != tracker.tables()) {
      names = Autoincrement.tables(connection, tracker.tables().schema());
      tables = tracker.tables();
    }
    return names;
  }
}
