package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.capture.patch.ColumnTies;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.triggers.IncrementSql;
import dev.marmot.sqlite.schema.DatabaseSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Has the update triggers log the increments of the policy's counters. Confined to the applier
 * thread.
 */
final class IncrementMaintenance {
  private final Connection connection;
  private final StoreOptions options;
  private @Nullable MergePolicy policy;
  private long cookie;

  IncrementMaintenance(Connection connection, StoreOptions options) {
    this.connection = connection;
    this.options = options;
  }

  /** Whether the policy or the schema has changed since {@link #checked}. */
  boolean isStale(MergePolicy now, DatabaseSchema schema) {
    return cookie != schema.version() || policy == null || policy.version() != now.version();
  }

  void checked(MergePolicy now, DatabaseSchema schema) {
    policy = now;
    cookie = schema.version();
  }

  /** The triggers whose text has to change; see {@link IncrementSql#due}. */
  Map<String, String> due(MergePolicy now, DatabaseSchema schema) throws SQLException {
    return IncrementSql.due(connection, ColumnTies.counters(connection, schema, now, options));
  }
}
