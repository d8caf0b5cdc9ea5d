package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.schema.Autoincrement;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The largest keys that tables with AUTOINCREMENT ever had: SQLite keeps them under the table's
 * name and forgets them with a table that is dropped, but must never give a key twice. Confined to
 * one conversion.
 */
final class Sequences {
  private final Connection connection;
  private final Map<Long, Long> largest = new HashMap<>();

  private Sequences(Connection connection) {
    this.connection = connection;
  }

  /** Takes those of some tables out of the file. */
  static Sequences take(Connection connection, List<MigratedTable> tables) throws SQLException {
    Sequences sequences = new Sequences(connection);
    if (exists(connection)) {
      try (Query read =
              new Query(connection, "SELECT seq FROM main.sqlite_sequence WHERE name=?1");
          Query forget = new Query(connection, "DELETE FROM main.sqlite_sequence WHERE name=?1")) {
        for (MigratedTable table : tables) {
          long sequence = read.bind(1, table.name()).number(-1);
          if (sequence >= 0) {
            sequences.largest.put(table.id(), sequence);
            forget.bind(1, table.name()).update();
          }
        }
      }
    }
    return sequences;
  }

  /** No table has this name any more. */
  static void forget(Connection connection, String table) throws SQLException {
    if (exists(connection)) {
      try (Query forget = new Query(connection, "DELETE FROM main.sqlite_sequence WHERE name=?1")) {
        forget.bind(1, table).update();
      }
    }
  }

  private static boolean exists(Connection connection) throws SQLException {
    return Statements.number(
            connection, "SELECT count(*) FROM main.sqlite_schema WHERE name='sqlite_sequence'")
        != 0;
  }

  /** Gives them to the tables under the names that they have now. */
  void giveBack(FileSchema schema) throws SQLException {
    if (largest.isEmpty()) {
      return;
    }
    List<String> counted = Autoincrement.tables(connection);
    try (Query forget =
            new Query(connection, "DELETE FROM main.sqlite_sequence WHERE name=?1 AND seq<=?2");
        Query give =
            new Query(
                connection,
                "INSERT INTO main.sqlite_sequence(name,seq) SELECT ?1,?2 WHERE NOT EXISTS"
                    + "(SELECT 1 FROM main.sqlite_sequence WHERE name=?1)")) {
      for (MigratedTable table : schema.tables().values()) {
        Long sequence = largest.get(table.id());
        if (sequence != null && counted.contains(table.name())) {
          forget.bind(1, table.name()).bind(2, sequence).update();
          give.bind(1, table.name()).bind(2, sequence).update();
        }
      }
    }
  }
}
