package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.StoredWriters;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.bookkeeping.WriterIndex;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.ddl.ColumnDeclarations;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.IdentifiedTables;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.function.Predicate;

/**
 * Rows of others that a schema change takes away, in whole or in part, or asks a value of, and that
 * its author had not seen. Immutable.
 *
 * <p>They are known by hashes only, so whole tables are read. That takes no lock: nobody but the
 * thread that follows schema changes applies rows of others.
 *
 * @param keys by the id of the table
 */
record UnseenRows(Map<Long, List<List<SqliteValue>>> keys) {
  UnseenRows {
    keys = Map.copyOf(keys);
  }

  /** Of one table. */
  List<List<SqliteValue>> of(MigratedTable table) {
    return keys.getOrDefault(table.id(), List.of());
  }

  /** Columns that a table loses; all when it goes itself. */
  static List<MigratedColumn> going(MigratedTable before, FileSchema next) {
    Optional<MigratedTable> after = Optional.ofNullable(next.tables().get(before.id()));
    return before.columns().stream()
        .filter(column -> after.isEmpty() || after.get().column(column.id()).isEmpty())
        .toList();
  }

  /** Whether a row of the table may lack a value that no constant default supplies. */
  static boolean needsValues(MigratedTable before, FileSchema next) {
    MigratedTable after = next.tables().get(before.id());
    return after != null
        && after.requiredSince(before).stream()
            .anyMatch(
                id ->
                    before.column(id).isPresent()
                        || !ColumnDeclarations.of(after)
                            .defaultsToFill(after.column(id).orElseThrow()));
  }

  /**
   * Looks for them.
   *
   * @param known the schema that the file has
   * @param next what it becomes
   */
  static UnseenRows find(
      Connection connection,
      StoreOptions options,
      FileSchema known,
      FileSchema next,
      OrderedSchema change)
      throws SQLException {
    StoredWriters stored = Bookkeeping.writers(connection);
    long from = Math.max(change.seen(), Bookkeeping.load(connection).windowStart() - 1) + 1;
    Predicate<WriterEntry> foreign = writer -> writer.origin() != change.origin();
    boolean[] any = {false};
    stored.forEach(
        from, Long.MAX_VALUE, it -> any[0] |= foreign.test(it) && it.keyHashes().length > 0);
    WriterIndex writers = new WriterIndex(stored, Long.MAX_VALUE);
    LongPredicate unseen = hash -> writers.find(hash, from, foreign) != null;
    Map<Long, List<List<SqliteValue>>> keys = new HashMap<>();
    if (any[0]) {
      DatabaseSchema schema = IdentifiedTables.of(options.schemaReader().read(connection), known);
      for (MigratedTable table : known.tables().values()) {
        if (!going(table, next).isEmpty() || needsValues(table, next)) {
          for (TableSchema present : schema.tables().values()) {
            if (Sql.fold(present.name()).equals(Sql.fold(table.name()))) {
              CanonicalKey canonical = new CanonicalKey(present, schema.encoding());
              keys.put(table.id(), keys(connection, options, present, canonical, unseen));
            }
          }
        }
      }
    }
    return new UnseenRows(keys);
  }

  private static List<List<SqliteValue>> keys(
      Connection connection,
      StoreOptions options,
      TableSchema table,
      CanonicalKey canonical,
      LongPredicate unseen)
      throws SQLException {
    List<List<SqliteValue>> found = new ArrayList<>();
    try (RowReader reader = new RowReader(connection, table, options.largeValues());
        Query all = new Query(connection, reader.selectAll())) {
      all.forEach(
          row -> {
            StoredRow stored = reader.read(row);
            if (unseen.test(canonical.keyHash(canonical.encode(stored.key())))) {
              found.add(stored.key());
            }
          });
    }
    return found;
  }
}
