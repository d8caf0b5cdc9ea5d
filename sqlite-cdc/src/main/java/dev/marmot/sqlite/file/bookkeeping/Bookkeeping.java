package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.StoredWriters;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * The protocol's numbers in the user's file: position, last, epochs, writers. Confined to the
 * applier thread.
 */
public final class Bookkeeping implements AutoCloseable {
  private static final Set<OwnTable> TABLES = OwnTable.ofBookkeeping();

  private final Query savePosition;
  private final Query saveLast;
  private final Query saveEpoch;
  private final Query addWriters;
  private final Query forgetWriters;

  private Bookkeeping(Connection connection) throws SQLException {
    savePosition =
        new Query(
            connection,
            "UPDATE main.__marmot_state SET term=?1, position=?2, window_start=?3 WHERE id=0");
    saveLast =
        new Query(
            connection, "INSERT OR REPLACE INTO main.__marmot_last VALUES(?1,?2,?3,?4,?5,?6,?7)");
    saveEpoch = new Query(connection, "INSERT OR REPLACE INTO main.__marmot_epoch VALUES(?1,?2)");
    addWriters = new Query(connection, "INSERT INTO main.__marmot_writers VALUES(?1,?2)");
    forgetWriters = new Query(connection, "DELETE FROM main.__marmot_writers WHERE position<?1");
  }

  /** Whether the file was replicated before. */
  public static boolean exists(Connection connection) throws SQLException {
    return OwnTable.STATE.exists(connection);
  }

  /** How many of the tables are not there. */
  static long missing(Connection connection) throws SQLException {
    String names =
        TABLES.stream().map(table -> "'" + table.sqlName() + "'").collect(Collectors.joining(","));
    return TABLES.size()
        - Statements.number(
            connection,
            "SELECT count(*) FROM main.sqlite_master WHERE type='table' AND name IN ("
                + names
                + ")");
  }

  /** Makes the tables where they are missing. In a transaction. */
  static void createTables(Connection connection) throws SQLException {
    for (OwnTable table : TABLES) {
      table.create(connection);
    }
    Statements.execute(
        connection,
        "CREATE INDEX IF NOT EXISTS main.__marmot_conflict_place ON"
            + " __marmot_conflict(position, tbl, k)");
    Statements.execute(
        connection,
        "CREATE INDEX IF NOT EXISTS main.__marmot_moved_place ON __marmot_moved(origin, position)");
  }

  /** Makes the tables where they are missing, and this file's identity. In a transaction. */
  public static void create(Connection connection, RandomGenerator random) throws SQLException {
    createTables(connection);

    try (Query query =
        new Query(connection, "INSERT OR IGNORE INTO main.__marmot_state VALUES(0,0,-1,?1,0,-1)")) {
      var unused = query.bind(1, random.nextLong()).update();
    }
  }

  public static Bookkeeping open(Connection connection) throws SQLException {
    return new Bookkeeping(connection);
  }

  public static ReplicaState load(Connection connection) throws SQLException {
    Map<Integer, LastApplied> last = new HashMap<>();
    try (Query query = new Query(connection, "SELECT * FROM main.__marmot_last")) {
      query.forEach(
          row ->
              last.put(
                  (int) row.number(0),
                  new LastApplied(
                      row.number(1),
                      row.number(2),
                      row.number(3),
                      new LogRow(row.number(4), (int) row.number(5)),
                      row.number(6))));
    }
    Map<Integer, Long> epochs = new HashMap<>();
    try (Query query = new Query(connection, "SELECT * FROM main.__marmot_epoch")) {
      query.forEach(row -> epochs.put((int) row.number(0), row.number(1)));
    }
    WriterTerm writers = StoredTerm.load(connection);
    List<ReplicaState> state = new ArrayList<>();
    try (Query query =
        new Query(
            connection,
            "SELECT term,position,file,schema_version,window_start FROM main.__marmot_state"
                + " WHERE id=0")) {
      query.forEach(
          row ->
              state.add(
                  new ReplicaState(
                      row.number(0),
                      row.number(1),
                      row.number(2),
                      row.number(3),
                      last,
                      epochs,
                      row.number(4),
                      writers)));
    }
    if (state.isEmpty()) {
      throw new SqliteReplicationException(
          "cannot read the position: table __marmot_state is empty; run marmot cleanup on the file"
              + " and join again",
          null);
    }
    return state.get(0);
  }

  public static StoredWriters writers(Connection connection) {
    return (from, to, visitor) -> {
      try {
        readWriters(connection, from, to, visitor);
      } catch (SQLException e) {
        throw SqliteReplicationException.cannot("read the writers", e);
      }
    };
  }

  /** See {@link StoredWriters#forEach}. A row has the writers up to its position. */
  public static void readWriters(
      Connection connection, long from, long to, Consumer<WriterEntry> visitor)
      throws SQLException {
    try (Query query =
        new Query(
            connection,
            "SELECT position,entries FROM main.__marmot_writers WHERE position>=?1 ORDER BY position")) {
      query
          .bind(1, from)
          .whileTrue(
              row -> {
                WriterEntries.decode(
                    row.bytes(1),
                    entry -> {
                      if (entry.position() >= from && entry.position() < to) {
                        visitor.accept(entry);
                      }
                    });
                return row.number(0) < to - 1;
              });
    }
  }

  public void save(long term, long position, long windowStart) throws SQLException {
    savePosition.bind(1, term).bind(2, position).bind(3, windowStart).update();
  }

  public void save(int origin, LastApplied last) throws SQLException {
    saveLast
        .bind(1, origin)
        .bind(2, last.epoch())
        .bind(3, last.number())
        .bind(4, last.maxSeq())
        .bind(5, last.newest().seq())
        .bind(6, last.newest().mark())
        .bind(7, last.file())
        .update();
  }

  public void saveEpoch(int origin, long epoch) throws SQLException {
    saveEpoch.bind(1, origin).bind(2, epoch).update();
  }

  /**
   * Adds what one transaction wrote.
   *
   * @param entries in the order of their positions
   */
  public void add(List<WriterEntry> entries) throws SQLException {
    if (!entries.isEmpty()) {
      long last = entries.get(entries.size() - 1).position();
      addWriters.bind(1, last).bind(2, WriterEntries.encode(entries)).update();
    }
  }

  /** Deletes the writers before a position. */
  public void forgetWritersBelow(long position) throws SQLException {
    forgetWriters.bind(1, position).update();
  }

  @Override
  public void close() throws SQLException {
    for (Query query : List.of(savePosition, saveLast, saveEpoch, addWriters, forgetWriters)) {
      query.close();
    }
  }
}
