package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.document.DocumentHashes;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.file.triggers.StandbyTrigger;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Rows that the present transaction changes in this file only, so that they must be sent. Confined
 * to the applier thread.
 */
final class LoggedAgain {

  private final List<Row> rows = new ArrayList<>();

  private final Set<Row> documents = new HashSet<>();
  private final Set<RowKey> pending = new HashSet<>();

  private boolean sends = true;

  /**
   * @param merged reads the row, if it is logged for merging
   */
  private record Row(
      TableSchema table, List<SqliteValue> key, boolean resent, @Nullable TableWriter merged) {
    Row(TableSchema table, List<SqliteValue> key, boolean resent) {
      this(table, key, resent, null);
    }
  }

  /** Without a delete mark, the application's next row under the key would be a patch of it. */
  private String mark(Row row) throws SQLException {
    TableWriter merged = row.merged();
    if (merged == null) {
      return HookSql.OWN_MARK;
    }
    return merged.find(row.key()) == null ? HookSql.DELETE_MARK : HookSql.MARK;
  }

  void begin() {
    rows.clear();
    documents.clear();
    pending.clear();
  }

  /** The key also counts as pending for the rest of this transaction. */
  void addPending(TableWriter table, List<SqliteValue> key, RowKey canonical) {
    if (pending.add(canonical)) {
      rows.add(new Row(table.schema(), key, false, table));
    }
  }

  boolean hasPending() {
    return !pending.isEmpty();
  }

  boolean isPending(RowKey key) {
    return !pending.isEmpty() && pending.contains(key);
  }

  void add(TableSchema table, List<SqliteValue> key) {
    rows.add(new Row(table, key, false));
  }

  /** The same for a row that loses against every write it has not seen. */
  void resend(TableSchema table, List<SqliteValue> key) {
    rows.add(new Row(table, key, true));
  }

  /** Whether the application has changed a document that capture has not found; adds it if so. */
  boolean addIfChanged(DocumentHashes hashes, long rowid) throws SQLException {
    Row row = new Row(hashes.table(), List.of(new SqliteValue.Int(rowid)), false);
    if (sends && hashes.isChanged(rowid)) {
      hashes.note(rowid, false);
      documents.add(row);
      rows.add(row);
    }
    return documents.contains(row);
  }

  boolean hasRowsOf(TableSchema table) {
    return rows.stream().anyMatch(row -> row.table().id() == table.id());
  }

  /** The file is a copy, from which nothing is ever captured. */
  void disable() {
    sends = false;
  }

  boolean sends() {
    return sends;
  }

  /** Logs their keys as if the application had written them. */
  void log(Connection connection, MergeState merging) throws SQLException {
    for (Row row : sends ? rows : List.<Row>of()) {
      merging.wroteRows();
      long number = row.table().id() + (row.resent() ? HookSql.RESENT : 0);
      try (CastQuery insert =
          ChangeLog.insertion(connection, mark(row), number, row.key().size())) {
        StandbyTrigger.bypass(connection, insert.bind(row.key())::update);
      }
    }
  }
}
