package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The keys that applications have written since a moment, on any node. The applier adds them, and
 * any thread may ask.
 *
 * <p>This node's writes come from the change log. The others' are the rows that the applier writes,
 * which include those that their conflicts undo. Those rows count only once another node has
 * written, since nothing else may make the applier change a row.
 */
public final class LaterWrites {
  /** Beyond so many hashes of this node or of the others, a write counts for its whole table. */
  private static final int MOST_KEYS = 200_000;

  private final Keys logged = new Keys();
  private final Keys applied = new Keys();
  private final ReplicaState start;
  private long readUpTo;
  private boolean othersWrote;

  /**
   * @param newest the last row of the change log that does not count
   */
  public LaterWrites(ReplicaState start, long newest) {
    this.start = start;
    this.readUpTo = newest;
  }

  /** Takes the new rows of the change log. Call before any is trimmed. */
  public synchronized void read(ChangeLog log, DatabaseSchema schema) throws SQLException {
    Map<Long, TableSchema> tables = new HashMap<>();
    schema.all().forEach(table -> tables.put(table.id(), table));
    log.tailWithCauses(
        readUpTo,
        (seq, id, cause, row) -> {
          TableSchema table = tables.get(id);
          if (table != null && !cause.resent()) {
            logged.add(table, schema.encoding(), log.key(row, RowReader.keyArity(table)));
          }
          readUpTo = seq;
          return true;
        });
  }

  /**
   * The applier has written a key.
   *
   * @param row what the file has under it now
   */
  public synchronized void applied(
      TableSchema table, String encoding, List<SqliteValue> key, @Nullable StoredRow row) {
    applied.add(table, encoding, key);
    applied.add(table, encoding, withValues(key, row));
  }

  private static List<SqliteValue> withValues(List<SqliteValue> key, @Nullable StoredRow row) {
    List<SqliteValue> all = new ArrayList<>(key);
    all.add(new SqliteValue.Int(row == null ? 0 : 1));
    for (SqliteValue value : row == null ? List.<SqliteValue>of() : row.values()) {
      all.add(value instanceof LargeValue large ? new SqliteValue.Blob(large.reference()) : value);
    }
    return all;
  }

  /**
   * The applier has committed.
   *
   * @param newest up to this row, the rest of the change log is the applier's own
   */
  public synchronized void committed(ReplicaState state, long newest) {
    readUpTo = newest;
    othersWrote |=
        state.last().entrySet().stream()
            .filter(last -> last.getValue().file() != state.file())
            .anyMatch(last -> !last.getValue().equals(start.lastOf(last.getKey())));
  }

  public synchronized boolean any() {
    return !logged.hashes.isEmpty() || (othersWrote && !applied.hashes.isEmpty());
  }

  public synchronized boolean hasTable(String table) {
    String name = Sql.fold(table);
    return logged.hashes.containsKey(name) || (othersWrote && applied.hashes.containsKey(name));
  }

  /**
   * Whether a write explains what the file has under a key. The applier also writes restored rows
   * again, so it must have left these very values.
   */
  public synchronized boolean hasRow(
      TableSchema table, String encoding, List<SqliteValue> key, @Nullable StoredRow row) {
    String name = Sql.fold(table.name());

    return logged.has(name, hash(table, encoding, key))
        || (othersWrote && applied.has(name, hash(table, encoding, withValues(key, row))));
  }

  private static long hash(TableSchema table, String encoding, List<SqliteValue> key) {
    return CanonicalKey.keyHash(0, new CanonicalKey(table, encoding).encode(key));
  }

  /** By the folded name of their table. */
  private static final class Keys {
    private final Map<String, Set<Long>> hashes = new HashMap<>();
    private final Set<String> whole = new HashSet<>();
    private int count;

    void add(TableSchema table, String encoding, List<SqliteValue> key) {
      String name = Sql.fold(table.name());
      Set<Long> known = hashes.computeIfAbsent(name, any -> new HashSet<>());
      if (count == MOST_KEYS) {
        whole.add(name);
      } else if (known.add(hash(table, encoding, key))) {
        count++;
      }
    }

    boolean has(String table, long hash) {
      return whole.contains(table) || hashes.getOrDefault(table, Set.of()).contains(hash);
    }
  }
}
