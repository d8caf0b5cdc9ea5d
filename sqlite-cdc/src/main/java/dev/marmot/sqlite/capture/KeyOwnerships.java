package dev.marmot.sqlite.capture;

import dev.marmot.sqlite.RowImage.KeyOwnership;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.keys.Block;
import dev.marmot.sqlite.file.keys.BlockRule;
import dev.marmot.sqlite.file.keys.BlockTable;
import dev.marmot.sqlite.file.keys.KeyLayout;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Tells in whose block the key of a new row is. Confined to the origin thread. */
final class KeyOwnerships {
  private final Connection connection;

  /** By the number of the table, as the present capture sees them. */
  private final Map<Long, Optional<BlockRule>> rules = new HashMap<>();

  /**
   * The largest key that SQLite has chosen in each table. Triggers learn of it only when its row is
   * applied, and take a REPLACE of that row for a new row until then.
   */
  private final Map<Long, Long> chosen;

  /**
   * By the number of the table, where the run of consecutive keys began that ends with the largest;
   * only for a run from an own block.
   */
  private final Map<Long, Long> runs = new HashMap<>();

  private final Map<String, Long> overruns = new ConcurrentHashMap<>();

  /** Closed with the connection. */
  private @Nullable BlockTable blocks;

  KeyOwnerships(Connection connection) throws SQLException {
    this.connection = connection;
    this.chosen = HookSql.largestChosen(connection);
  }

  /**
   * By folded name, the keys in the last run that has left one of a table's small blocks.
   * Thread-safe.
   */
  Map<String, Long> overruns() {
    return Map.copyOf(overruns);
  }

  /** A capture begins. */
  void begin() {
    rules.clear();
  }

  /**
   * @param cause of the key's first change since the last capture
   */
  KeyOwnership of(TableSchema schema, long key, ChangeLog.Cause cause) throws SQLException {
    long table = schema.id();
    if (!rules.containsKey(table)) {
      if (blocks == null) {
        blocks = new BlockTable(connection);
      }
      rules.put(table, blocks.of(table).map(Block::rule));
    }
    Optional<BlockRule> rule = rules.get(table);
    if (cause.numbered()) {
      if (key >= KeyLayout.SMALL_FROM && key < KeyLayout.LARGE_FROM) {
        rule.ifPresent(it -> extendRun(schema, key, it.owns(key)));
      }
      chosen.merge(table, key, Math::max);
    } else if (key <= chosen.getOrDefault(table, Long.MIN_VALUE)) {
      return KeyOwnership.NONE;
    }
    if (rule.isEmpty()) {
      return KeyOwnership.NONE;
    }
    return rule.get().owns(key) ? KeyOwnership.OWN : KeyOwnership.FOREIGN;
  }

  /** Only a statement of several rows goes on beyond a block. */
  private void extendRun(TableSchema table, long key, boolean owned) {
    if (chosen.getOrDefault(table.id(), 0L) != key - 1) {
      runs.remove(table.id());
    }
    Long first = owned ? runs.putIfAbsent(table.id(), key) : runs.get(table.id());
    if (first != null && !owned) {
      overruns.put(Sql.fold(table.name()), key - first + 1);
    }
  }
}
