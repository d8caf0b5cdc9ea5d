package dev.marmot.sqlite.capture;

import dev.marmot.sqlite.RowImage.KeyOwnership;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.keys.Block;
import dev.marmot.sqlite.file.keys.BlockRule;
import dev.marmot.sqlite.file.keys.BlockTable;
import dev.marmot.sqlite.file.triggers.HookSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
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

  /** Closed with the connection. */
  private @Nullable BlockTable blocks;

  KeyOwnerships(Connection connection) throws SQLException {
    this.connection = connection;
    this.chosen = HookSql.largestChosen(connection);
  }

  /** A capture begins. */
  void begin() {
    rules.clear();
  }

  /**
   * @param cause of the key's first change since the last capture
   */
  KeyOwnership of(long table, long key, ChangeLog.Cause cause) throws SQLException {
    if (!rules.containsKey(table)) {
      if (blocks == null) {
        blocks = new BlockTable(connection);
      }
      rules.put(table, blocks.of(table).map(Block::rule));
    }
    Optional<BlockRule> rule = rules.get(table);
    if (cause.numbered()) {
      chosen.merge(table, key, Math::max);
    } else if (key <= chosen.getOrDefault(table, Long.MIN_VALUE)) {
      return KeyOwnership.NONE;
    }
    if (rule.isEmpty()) {
      return KeyOwnership.NONE;
    }
    return rule.get().owns(key) ? KeyOwnership.OWN : KeyOwnership.FOREIGN;
  }
}
