package dev.marmot.sqlite.file.keys;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The table in which triggers look up this node's key blocks, and the counters in {@code
 * sqlite_sequence} (docs/internals/sqlite.md#key-blocks). Confined to the thread of its connection.
 */
public final class BlockTable implements AutoCloseable {
  public static final String NAME = Sql.KEY_BLOCKS;

  /**
   * {@code given} is the last key that an insert has supplied. {@code peek} is the counter at the
   * start of this node's first block, and {@code due} what it lacks to a period. {@code spot} is
   * {@link BlockRule#members}. AUTOINCREMENT keeps {@code sqlite_sequence} in the file through
   * VACUUM.
   */
  private static final String TABLE =
      "CREATE TABLE "
          + NAME
          + "(tbl INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT, given INTEGER, peek INTEGER,"
          + " used INTEGER, due INTEGER, low INTEGER, high INTEGER, spot INTEGER, period INTEGER, home INTEGER, size INTEGER, span INTEGER)";

  /** In a snapshot of format 3, {@code spot} is not positive. */
  private static final String READ =
      "SELECT tbl,name,period,home,size,span,max(spot,0),low,high,max(used,given) FROM main."
          + NAME;

  /**
   * The rows of one table in {@code sqlite_sequence}.
   *
   * @param first the one that SQLite reads; -1 if there is none
   * @param largest of those that are dealt out; the application may have inserted a start value
   * @param isExhausted whether one has the largest possible key, after which inserts fail
   * @param exists whether there is a row; the application may have stored -1 in it
   */
  public record Counter(long first, long largest, boolean isExhausted, boolean exists) {
    public static final Counter NONE = new Counter(-1, -1, false, false);

    private static Counter of(long seq) {
      return new Counter(seq, seq > BlockRule.LAST ? -1 : seq, seq == Long.MAX_VALUE, true);
    }

    private Counter and(Counter later) {
      return new Counter(
          first, Math.max(largest, later.largest), isExhausted || later.isExhausted, true);
    }
  }

  private final Connection connection;
  private final Query all;
  private final Query one;
  private final Query write;
  private final Query counters;
  private final Query forget;
  private final Query count;
  private final Map<String, Query> largestKeys = new HashMap<>();

  /** The file {@linkplain #exists has} the table. */
  public BlockTable(Connection connection) throws SQLException {
    this.connection = connection;
    all = new Query(connection, READ);
    one = new Query(connection, READ + " WHERE tbl=?1");
    write =
        new Query(
            connection,
            "REPLACE INTO main." + NAME + " VALUES(?1,?2,0,?7-1,?3,?6+1-?7,?4,?5,?10,?6,?7,?8,?9)");
    counters =
        new Query(
            connection,
            "SELECT name,CAST(seq AS INTEGER) FROM main.sqlite_sequence WHERE name NOT NULL ORDER BY rowid");
    forget = new Query(connection, "DELETE FROM main.sqlite_sequence WHERE name=?1");
    count = new Query(connection, "INSERT INTO main.sqlite_sequence(name,seq) VALUES(?1,?2)");
  }

  public static boolean exists(Connection connection) throws SQLException {
    return Statements.number(
            connection, "SELECT count(*) FROM main.sqlite_schema WHERE name='" + NAME + "'")
        != 0;
  }

  /** Creates the table if it is missing. */
  public static void create(Connection connection) throws SQLException {
    if (!exists(connection)) {
      Statements.execute(connection, TABLE);
    }
  }

  /** By the numbers of their tables. */
  public Map<Long, Block> all() throws SQLException {
    Map<Long, Block> blocks = new HashMap<>();
    all.forEach(row -> blocks.put(row.number(0), block(row)));
    return blocks;
  }

  public Optional<Block> of(long number) throws SQLException {
    List<Block> found = new ArrayList<>(1);
    one.bind(1, number).forEach(row -> found.add(block(row)));
    return found.stream().findFirst();
  }

  private static Block block(Query.Row row) throws SQLException {
    BlockRule rule =
        new BlockRule(row.number(2), row.number(3), row.number(4), row.number(5), row.number(6));
    // Format 3 has left tables beyond the last block after the largest possible key.
    boolean isBeyond = row.number(8) > BlockRule.LAST;
    return new Block(
        row.number(0),
        row.text(1),
        rule,
        isBeyond ? 1 : row.number(7),
        isBeyond ? 0 : row.number(8),
        row.number(9) > BlockRule.LAST ? 0 : row.number(9));
  }

  /** By table. */
  public Map<String, Counter> counters() throws SQLException {
    Map<String, Counter> found = new HashMap<>();
    counters.forEach(row -> found.merge(row.text(0), Counter.of(row.number(1)), Counter::and));
    return found;
  }

  /** Of the keys that are dealt out. */
  public long largestKey(String table) throws SQLException {
    Query query = largestKeys.get(table);
    if (query == null) {
      query =
          new Query(
              connection,
              "SELECT max(rowid) FROM main.%s WHERE rowid<=%d"
                  .formatted(Sql.quote(table), BlockRule.LAST));
      largestKeys.put(table, query);
    }
    return query.number(0);
  }

  /** Has SQLite choose the table's next key from a block. */
  public void enter(Block block, Counter counter) throws SQLException {
    BlockRule rule = block.rule();
    write
        .bind(1, block.number())
        .bind(2, block.table())
        .bind(3, block.used())
        .bind(4, block.first())
        .bind(5, block.last())
        .bind(6, rule.period())
        .bind(7, rule.home())
        .bind(8, rule.length())
        .bind(9, rule.span())
        .bind(10, rule.members())
        .update();
    long wanted = Math.max(block.used(), block.first() - 1);
    boolean isBeyond = counter.first() > BlockRule.LAST && !counter.isExhausted();
    if (!counter.exists()) {
      count.bind(1, block.table()).bind(2, wanted).update(); // a delete would read all counters
    } else if (!isBeyond && !counter.equals(Counter.of(wanted))) {
      setCounter(block.table(), wanted);
    }
  }

  /** Leaves one row for the table in {@code sqlite_sequence}. */
  public void setCounter(String table, long counter) throws SQLException {
    forget.bind(1, table).update();
    count.bind(1, table).bind(2, counter).update();
  }

  public void remove(Block block) throws SQLException {
    Statements.execute(connection, "DELETE FROM main." + NAME + " WHERE tbl=" + block.number());
  }

  @Override
  public void close() throws SQLException {
    for (Query query : List.of(all, one, write, counters, forget, count)) {
      query.close();
    }
    for (Query query : largestKeys.values()) {
      query.close();
    }
  }

  /** Empty for a table without a block. */
  public static Optional<Block> blockOf(Connection connection, long number) throws SQLException {
    List<Block> found = new ArrayList<>(1);
    try (Query one = new Query(connection, READ + " WHERE tbl=?1")) {
      one.bind(1, number).forEach(row -> found.add(block(row)));
    }
    return found.stream().findFirst();
  }

  /** Counts a key as used in a copy, whose blocks nobody maintains. */
  public static void raiseUsed(Connection connection, String table, long key) throws SQLException {
    if (key <= BlockRule.LAST && exists(connection)) {
      try (Query raise =
          new Query(connection, "UPDATE main." + NAME + " SET used=max(used,?2) WHERE name=?1")) {
        raise.bind(1, table).bind(2, key).update();
      }
    }
  }
}
