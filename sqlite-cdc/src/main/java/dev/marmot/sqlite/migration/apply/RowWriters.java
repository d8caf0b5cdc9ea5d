package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.bookkeeping.WriterIndex;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.IdentifiedTables;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.kept.ConflictLog;
import dev.marmot.sqlite.file.search.SearchIndex;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.migration.apply.RowsWithoutRoom.Claim;
import dev.marmot.sqlite.migration.apply.RowsWithoutRoom.Standing;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Who wrote the rows of a file before a schema change, and which of them its author had seen.
 * Confined to the transaction of the change.
 */
final class RowWriters {
  private final FileSchema known;
  private final OrderedSchema change;
  private final DatabaseSchema schema;
  private final long file;
  private final Map<String, CanonicalKey> keys = new HashMap<>();
  private final WriterIndex writers;
  private final long windowStart;
  private final Map<Long, Map<Long, List<SqliteValue>>> pending = new HashMap<>();

  RowWriters(Connection connection, StoreOptions options, FileSchema known, OrderedSchema change)
      throws SQLException {
    this.known = known;
    this.change = change;
    this.schema = IdentifiedTables.of(options.schemaReader().read(connection), known);
    this.writers = new WriterIndex(Bookkeeping.writers(connection), Long.MAX_VALUE);
    ReplicaState state = Bookkeeping.load(connection);
    this.file = state.file();
    this.windowStart = state.windowStart();
    Map<Long, TableSchema> byNumber = new HashMap<>();
    schema.all().forEach(table -> byNumber.put(table.id(), table));
    try (ChangeLog log = ChangeLog.open(connection, schema)) {
      log.tail(
          state.newestOwnSeq(),
          (seq, number, row) -> {
            TableSchema table = byNumber.get(number);
            if (table != null) {
              List<SqliteValue> key = log.key(row, RowReader.keyArity(table));
              pending.computeIfAbsent(number, n -> new HashMap<>()).put(hash(table, key), key);
            }
            return true;
          });
    }
  }

  OrderedSchema change() {
    return change;
  }

  /** A table with the columns and identities that it had before the change. */
  MigratedTable former(MigratedTable table) {
    return known.tables().getOrDefault(table.id(), table);
  }

  /** The same as the file declared it. */
  TableSchema declared(MigratedTable table) {
    String name = Sql.fold(former(table).name());
    return schema.tables().values().stream()
        .filter(found -> Sql.fold(found.name()).equals(name))
        .findFirst()
        .orElseThrow();
  }

  /** The table of an index whose documents replicate here. */
  Optional<TableSchema> documents(SearchIndex index) {
    return schema.documents().values().stream()
        .filter(table -> table.identity() == index.identity())
        .findFirst();
  }

  private CanonicalKey keys(TableSchema table) {
    return keys.computeIfAbsent(table.name(), name -> new CanonicalKey(table, schema.encoding()));
  }

  long hash(TableSchema table, List<SqliteValue> key) {
    return keys(table).keyHash(keys(table).encode(key));
  }

  /** The pending keys of a table, by their hashes. */
  Map<Long, List<SqliteValue>> pending(TableSchema table) {
    return pending.getOrDefault(table.id(), Map.of());
  }

  private @Nullable WriterEntry lastWriter(long hash) {
    return writers.find(hash, windowStart, _ -> true);
  }

  Claim claim(TableSchema table, long hash) {
    WriterEntry writer = lastWriter(hash);
    boolean unseen =
        writer != null && writer.position() > change.seen() && writer.origin() != change.origin();
    Standing standing =
        pending(table).containsKey(hash)
            ? Standing.PENDING
            : unseen ? Standing.UNSEEN : Standing.SEEN;
    return new Claim(standing, writer == null ? 0 : writer.position(), hash);
  }

  /** Whether this file wrote the row last. */
  boolean isOwn(TableSchema table, long hash) {
    WriterEntry writer = lastWriter(hash);
    return pending(table).containsKey(hash) || (writer != null && writer.file() == file);
  }

  /** Adds a row that the change takes away to the conflict log. */
  void logDropped(ConflictLog conflicts, TableSchema table, RowImage row) throws SQLException {
    WriterEntry writer = lastWriter(row.keyHash());
    // A pending row is an entry of its own: other nodes log the version that they have.
    int loser = writer == null || pending(table).containsKey(row.keyHash()) ? 0 : writer.origin();
    conflicts.add(
        new RowKey(table.name(), keys(table).encode(row.key())),
        new Conflict(row, loser, change.origin(), change.position(), Reason.DROPPED));
  }
}
