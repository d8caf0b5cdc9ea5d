package dev.marmot.node.reset;

import dev.marmot.proto.v1.DifferingRows;
import dev.marmot.proto.v1.ResetReply;
import dev.marmot.sqlite.backup.RestorePlan;
import dev.marmot.sqlite.backup.SchemaRestore;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.store.SqliteReplicaStore;
import java.nio.file.Path;
import java.util.Map;

/**
 * Compares two scratch copies of a database. Immutable.
 *
 * @param options of this node's store
 */
public record CopyComparison(StoreOptions options) {
  /** Merges the write-ahead log of a copy, and adds Marmot's tables. */
  public SqliteSnapshot prepare(Path copy) {
    open(copy).close();
    return SqliteSnapshot.ofCopy(copy);
  }

  /** What would give the loser the schema and rows of the winner. */
  public ResetReply compare(Path loser, SqliteSnapshot winner) {
    Map<String, Long> rows;
    try (SqliteReplicaStore store = open(loser)) {
      rows = store.restore(winner, true);
    }
    ResetReply.Builder reply = ResetReply.newBuilder();
    if (options.schema().isPresent()) { // otherwise each node keeps its own schema
      RestorePlan plan = SchemaRestore.plan(loser, winner, options.excluded());
      reply.addAllSchemaChanges(plan.changes());
      rows = plan.rows(rows);
    }
    rows.forEach(
        (table, count) ->
            reply.addTables(DifferingRows.newBuilder().setTable(table).setRows(count)));
    return reply.build();
  }

  private SqliteReplicaStore open(Path file) {
    return SqliteReplicaStore.open(
        file, StoreOptions.defaults(options.name() + "-preview").withExcluded(options.excluded()));
  }
}
