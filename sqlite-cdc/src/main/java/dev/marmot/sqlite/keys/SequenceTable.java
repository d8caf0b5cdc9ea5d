package dev.marmot.sqlite.keys;

import dev.marmot.sqlite.db.Query;
import dev.marmot.sqlite.db.Statements;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;

/**
 * SQLite's own table of sequences, and what it would say if Marmot had never moved them. Confined
 * to the thread of its connection.
 */
public final class SequenceTable implements AutoCloseable {
  private final Connection connection;
  private final Query read;
  private final Query move;
  private final Query begin;
  private final Query note;

  /** There is such a table as soon as the file has a table with AUTOINCREMENT. */
  SequenceTable(Connection connection) throws SQLException {
    this.connection = connection;
    read = new Query(connection, "SELECT name,seq FROM main.sqlite_sequence");
    move = new Query(connection, "UPDATE main.sqlite_sequence SET seq=?2 WHERE name=?1");
    begin = new Query(connection, "INSERT INTO main.sqlite_sequence(name,seq) VALUES(?1,?2)");
    note =
        new Query(
            connection,
            "INSERT OR REPLACE INTO main.__marmot_sequence SELECT ?1,?2,ifnull((SELECT used FROM"
                + " main.__marmot_sequence WHERE tbl=?1 AND left_at=?3),?4)");
  }

  /** The sequences of all tables that have one yet. */
  Map<String, Long> read() throws SQLException {
    Map<String, Long> found = new HashMap<>();
    read.forEach(row -> found.put(row.text(0), row.number(1)));
    return found;
  }

  /** The largest key that the table had or was promised. */
  long largest(String table, Map<String, Long> read) throws SQLException {
    return Math.max(read.getOrDefault(table, 0L), largestKey(connection, table));
  }

  /**
   * Lets SQLite go on at another key, and keeps what it would have had, for a cleanup.
   *
   * @param sequence what stands there; where this node left it, nothing was inserted since
   * @param largest the largest key that was used
   */
  void goOnAt(String table, long next, long sequence, long largest) throws SQLException {
    note.bind(1, table).bind(2, next - 1).bind(3, sequence).bind(4, largest).update();
    if (move.bind(1, table).bind(2, next - 1).update() == 0) {
      begin.bind(1, table).bind(2, next - 1).update();
    }
  }

  /** Gives every sequence back as SQLite itself would have it; in a transaction. */
  public static void putBack(Connection connection) throws SQLException {
    if (Statements.number(
            connection,
            "SELECT count(*) FROM main.sqlite_schema WHERE name IN"
                + " ('__marmot_sequence','sqlite_sequence')")
        < 2) {
      return;
    }
    Map<String, Long> used = new HashMap<>();
    try (Query query =
        new Query(
            connection,
            "SELECT tbl,used FROM main.__marmot_sequence JOIN main.sqlite_sequence"
                + " ON name=tbl AND seq=left_at")) {
      query.forEach(row -> used.put(row.text(0), row.number(1)));
    }
    try (Query give =
        new Query(connection, "UPDATE main.sqlite_sequence SET seq=?2 WHERE name=?1")) {
      for (Map.Entry<String, Long> one : used.entrySet()) {
        long largest = Math.max(one.getValue(), largestKey(connection, one.getKey()));
        give.bind(1, one.getKey()).bind(2, largest).update();
      }
    }
  }

  /** The same for good: nothing is reserved any more. */
  public static void release(Connection connection) throws SQLException {
    putBack(connection);
    Statements.execute(connection, "DELETE FROM main.__marmot_sequence");
  }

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

  private static long largestKey(Connection connection, String table) throws SQLException {
    return Statements.number(connection, "SELECT max(rowid) FROM main." + Sql.quote(table));
  }

  @Override
  public void close() throws SQLException {
    for (Query query : new Query[] {read, move, begin, note}) {
      query.close();
    }
  }
}
