package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.kept.ConflictKeys;
import dev.marmot.sqlite.file.kept.ConflictLog;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.TableSchema;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * Logs the row versions that a restore replaces (docs/internals/merging.md#the-conflict-log). The
 * change log names every row that the transaction has touched, and a second connection still sees
 * their former versions. Confined to one write transaction.
 */
final class ReplacedRows {
  private final RandomGenerator identities = new SecureRandom();
  private final Connection writer;
  private final DatabaseSchema schema;
  private final StoreOptions options;
  private final long logStart;

  /** Call before the transaction's first write. */
  ReplacedRows(Connection writer, DatabaseSchema schema, StoreOptions options) throws SQLException {
    this.writer = writer;
    this.schema = schema;
    this.options = options;
    this.logStart = ChangeLog.newest(writer);
  }

  /**
   * Returns the ids of the new entries.
   *
   * @param committed sees the file without the transaction
   * @param restored its table may be a virtual one, whose writes the change log misses
   */
  List<Long> log(Connection committed, RowImage restored, int self, long position)
      throws SQLException {
    List<Long> ids = new ArrayList<>();
    try (ConflictLog log = new ConflictLog(writer, options.clock(), options.conflictRows())) {
      for (Map.Entry<TableSchema, Set<List<SqliteValue>>> touched : touched(restored).entrySet()) {
        TableSchema table = touched.getKey();
        Set<List<SqliteValue>> seen = new HashSet<>(); // a collation allows several spellings
        try (RowReader before = new RowReader(committed, table, options.largeValues());
            RowReader after = new RowReader(writer, table, LargeValues.COMPARED)) {
          for (List<SqliteValue> key : touched.getValue()) {
            StoredRow former = before.find(key);
            if (former == null || !seen.add(former.key())) {
              continue;
            }
            Optional<Conflict> entry =
                entry(image(table, former), Optional.ofNullable(after.find(key)), self, position);
            if (entry.isPresent()) {
              log.add(new RowKey(table.name(), ConflictKeys.of(entry.get().losing())), entry.get());
              ids.add(ConflictLog.newest(writer));
            }
          }
        }
      }
    }
    return ids;
  }

  private Map<TableSchema, Set<List<SqliteValue>>> touched(RowImage restored) throws SQLException {
    Map<TableSchema, Set<List<SqliteValue>>> keys = new LinkedHashMap<>();
    LosingRows.table(schema, restored)
        .ifPresent(table -> keys.put(table, new LinkedHashSet<>(List.of(restored.key()))));
    Map<Long, List<TableSchema>> tables =
        schema.tables().values().stream().collect(Collectors.groupingBy(TableSchema::id));
    try (ChangeLog log = ChangeLog.open(writer, schema)) {
      log.tail(
          logStart,
          (seq, id, row) -> {
            if (id != Hooks.NO_TABLE) {
              for (TableSchema table : tables.getOrDefault(id, List.of())) {
                keys.computeIfAbsent(table, it -> new LinkedHashSet<>())
                    .add(log.key(row, RowReader.keyArity(table)));
              }
            }
            return true;
          });
    }
    return keys;
  }

  /** The random key hash keeps the entry's identity apart from that of every other entry. */
  private RowImage image(TableSchema table, StoredRow row) {

    return row.image(table.shape(), identities.nextLong());
  }

  private static Optional<Conflict> entry(
      RowImage former, Optional<StoredRow> now, int self, long position) {
    if (now.isPresent() && now.get().values().equals(former.values())) {
      return Optional.empty();
    }
    RowImage lost =
        now.map(it -> RowPatches.losing(former, former.with(it.values()))).orElse(former);
    Conflict.Reason reason = now.isEmpty() ? Conflict.Reason.DELETED : Conflict.Reason.OVERWRITTEN;
    return Optional.of(
        new Conflict(lost, 0, self, position, reason, Optional.of(former.keyOnly())));
  }
}
