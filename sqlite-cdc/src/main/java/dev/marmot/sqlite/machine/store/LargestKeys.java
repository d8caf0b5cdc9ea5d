package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.keys.Block;
import dev.marmot.sqlite.file.keys.BlockTable;
import dev.marmot.sqlite.file.keys.KeyLayout;
import dev.marmot.sqlite.schema.DatabaseSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Reads how far the keys of the replicated tables have got. Pure functions. */
final class LargestKeys {
  private LargestKeys() {}

  /** The tables whose key blocks are going to shrink, unless a setting keeps them. */
  static Set<String> belowSmallBlocks(Connection connection) throws SQLException {
    if (!BlockTable.exists(connection)) {
      return Set.of();
    }
    try (BlockTable blocks = new BlockTable(connection)) {
      return blocks.all().values().stream()
          .filter(block -> block.last() < KeyLayout.SMALL_FROM)
          .map(Block::table)
          .collect(Collectors.toSet());
    }
  }

  /** Where a table has several rows in sqlite_sequence, SQLite uses the first. */
  static Map<String, Long> read(Connection connection, DatabaseSchema schema) throws SQLException {
    String exists = "SELECT count(*) FROM main.sqlite_schema WHERE name='sqlite_sequence'";
    if (Statements.number(connection, exists) == 0) {
      return Map.of();
    }
    Map<String, Long> found = new HashMap<>();
    try (Query query =
        new Query(connection, "SELECT name,seq FROM main.sqlite_sequence ORDER BY rowid")) {
      query.forEach(row -> found.putIfAbsent(row.text(0), row.number(1)));
    }
    found.keySet().retainAll(schema.tables().keySet());
    return Map.copyOf(found);
  }
}
