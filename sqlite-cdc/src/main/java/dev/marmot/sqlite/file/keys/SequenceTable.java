package dev.marmot.sqlite.file.keys;

import dev.marmot.sqlite.file.db.Query;
import java.sql.Connection;
import java.sql.SQLException;

/** SQLite's own table of sequences. Stateless. */
public final class SequenceTable {
  private SequenceTable() {}

  /** Counts a key as used; in a transaction. */
  public static void raise(Connection connection, String table, long key) throws SQLException {
    try (Query move =
            new Query(connection, "UPDATE main.sqlite_sequence SET seq=max(seq,?2) WHERE name=?1");
        Query begin =
            new Query(connection, "INSERT INTO main.sqlite_sequence VALUES(?1,max(0,?2))")) {
      if (move.bind(1, table).bind(2, key).update() == 0) {
        begin.bind(1, table).bind(2, key).update();
      }
    }
  }

  /** Gives a table another sequence, or with 0 none; in a transaction. */
  public static void set(Connection connection, String table, long sequence) throws SQLException {
    try (Query move =
        new Query(
            connection,
            sequence == 0
                ? "DELETE FROM main.sqlite_sequence WHERE name=?1 AND ?2=0"
                : "UPDATE main.sqlite_sequence SET seq=?2 WHERE name=?1")) {
      if (move.bind(1, table).bind(2, sequence).update() > 0 || sequence == 0) {
        return;
      }
    }
    try (Query begin = new Query(connection, "INSERT INTO main.sqlite_sequence VALUES(?1,?2)")) {
      begin.bind(1, table).bind(2, sequence).update();
    }
  }
}
