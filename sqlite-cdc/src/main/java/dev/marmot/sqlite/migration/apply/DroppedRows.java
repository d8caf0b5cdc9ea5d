package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.document.DocumentHashes;
import dev.marmot.sqlite.file.document.RowidRanges;
import dev.marmot.sqlite.file.kept.ConflictLog;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.migration.apply.RemovedRows.LocalRow;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Rows that go with a table or column although the author of the change had not seen them: they go
 * to the conflict log, or on to the table that replaces theirs. Confined to the transaction of the
 * change.
 *
 * @param carried takes this node's rows for the replacing table
 */
record DroppedRows(
    Connection connection,
    StoreOptions options,
    RowWriters writers,
    ConflictLog conflicts,
    Consumer<LocalRow> carried) {
  /**
   * Call before the table is changed.
   *
   * @param unseen keys of rows that other nodes than the author wrote
   */
  void keepUnseen(MigratedTable before, FileSchema next, List<List<SqliteValue>> unseen)
      throws SQLException {
    List<MigratedColumn> going = UnseenRows.going(before, next);
    if (going.isEmpty()) {
      return;
    }
    TableSchema table = writers.declared(before);
    Optional<Successor> successor =
        Successor.of(before, next).filter(found -> options.keeps(SchemaRule.ROWS_FOLLOW_THE_KEY));
    try (RowReader reader = new RowReader(connection, table, options.largeValues())) {
      for (Map.Entry<Long, List<SqliteValue>> key : keys(table, unseen).entrySet()) {
        StoredRow stored = reader.find(key.getValue());
        RowImage row =
            stored == null
                ? new RowImage(table.shape(), key.getValue(), List.of(), true, false, key.getKey())
                : stored.image(table.shape(), key.getKey());
        boolean carries = successor.isPresent() && writers.isOwn(table, key.getKey());
        if (carries) {
          carried.accept(new LocalRow(successor.orElseThrow().fit(row), row));
        }
        boolean loses =
            stored != null
                && (carries
                    ? says(table, stored, successor.orElseThrow().lacking(before))
                    : !next.tables().containsKey(before.id()) || says(table, stored, going));
        if (loses) {
          writers.logDropped(conflicts, table, row);
        }
      }
    }
  }

  /**
   * The pending and unseen rows of a table that is going to need a value. Call before it is
   * changed.
   *
   * @param unseen keys of rows that other nodes than the author wrote
   */
  List<RowImage> incomplete(MigratedTable before, FileSchema next, List<List<SqliteValue>> unseen)
      throws SQLException {
    List<RowImage> rows = new ArrayList<>();
    if (UnseenRows.needsValues(before, next)) {
      TableSchema table = writers.declared(before);
      try (RowReader reader = new RowReader(connection, table, options.largeValues())) {
        for (Map.Entry<Long, List<SqliteValue>> key : keys(table, unseen).entrySet()) {
          StoredRow stored = reader.find(key.getValue());
          if (stored != null) {
            rows.add(stored.image(table.shape(), key.getKey()));
          }
        }
      }
    }
    return rows;
  }

  /** The pending keys and these, by their hashes. */
  private Map<Long, List<SqliteValue>> keys(TableSchema table, List<List<SqliteValue>> unseen) {
    Map<Long, List<SqliteValue>> keys = new HashMap<>(writers.pending(table));
    unseen.forEach(key -> keys.put(writers.hash(table, key), key));
    return keys;
  }

  /** Keeps the documents that no other node has yet. Call before their table ends. */
  void keepUnsent(TableSchema table) throws SQLException {
    Set<List<SqliteValue>> keys = new LinkedHashSet<>(writers.pending(table).values());
    try (DocumentHashes hashes = new DocumentHashes(connection, table);
        RowReader reader = new RowReader(connection, table, options.largeValues())) {
      for (long rowid : hashes.changed(RowidRanges.all())) {
        keys.add(List.of(new SqliteValue.Int(rowid)));
      }
      for (List<SqliteValue> key : keys) {
        StoredRow stored = reader.find(key);
        if (stored != null) {
          writers.logDropped(
              conflicts, table, stored.image(table.shape(), writers.hash(table, key)));
        }
      }
    }
  }

  /** Whether a row has a value of its own in one of the columns. */
  private static boolean says(TableSchema table, StoredRow row, List<MigratedColumn> columns) {
    for (MigratedColumn column : columns) {
      for (int i = 0; i < table.columns().size(); i++) {
        SqliteValue value = row.values().get(i);
        if (Sql.fold(table.columns().get(i)).equals(Sql.fold(column.name()))
            && value != SqliteValue.Null.NULL
            && !value.equals(column.fill())) {
          return true;
        }
      }
    }
    return false;
  }
}
