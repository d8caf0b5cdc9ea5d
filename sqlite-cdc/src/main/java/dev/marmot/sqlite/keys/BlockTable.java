package dev.marmot.sqlite.keys;

import dev.marmot.sqlite.db.Query;
import dev.marmot.sqlite.db.Statements;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The table in which triggers look up this node's keys, and the two triggers that go on to the next
 * block without Marmot (docs/internals/sqlite.md#key-blocks). Confined to the thread of its
 * connection.
 */
public final class BlockTable implements AutoCloseable {
  public static final String NAME = Sql.KEY_BLOCKS;

  /**
   * {@code given} is the key that the present insert supplies, or -1. The insert trigger sets
   * {@code used} from the key {@code due} on. AUTOINCREMENT keeps {@code sqlite_sequence} in the
   * file through VACUUM.
   */
  private static final String TABLE =
      "CREATE TABLE "
          + NAME
          + "(tbl INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT, given INTEGER, peek INTEGER,"
          + " used INTEGER, due INTEGER, low INTEGER, high INTEGER, spot INTEGER, period INTEGER, home INTEGER, size INTEGER, span INTEGER)";

  /**
   * A statement writes its counter back to the row that it read, so the next block goes into a row
   * with a lower rowid, {@code spot}, which the next statement finds first. The first key of that
   * block removes the row again: a statement that runs into the block has the larger counter.
   */
  private static final String HOP =
      """
      CREATE TRIGGER __marmot__hop AFTER UPDATE OF used ON %1$s WHEN NEW.used<%2$d AND NOT EXISTS(SELECT 1 FROM __marmot_guard) \
      AND NOT EXISTS(SELECT 1 FROM sqlite_sequence WHERE name=NEW.name AND seq>NEW.used) BEGIN \
      UPDATE %1$s SET low=%3$s,due=%3$s,high=%3$s+span-1,\
      spot=min((SELECT min(spot) FROM %1$s),(SELECT ifnull(min(rowid),0) FROM sqlite_sequence))-1 WHERE tbl=NEW.tbl AND used>=high; \
      UPDATE %1$s SET due=high WHERE tbl=NEW.tbl AND used>=low; \
      DELETE FROM sqlite_sequence WHERE name=NEW.name; \
      INSERT INTO sqlite_sequence(rowid,name,seq) SELECT spot,name,low-1 FROM %1$s WHERE tbl=NEW.tbl AND used<low; END"""
          .formatted(NAME, BlockRule.LAST, "used+period-(used-home+period)%period");

  /** An insert that a UNIQUE index turns away takes a key, and fires no AFTER trigger. */
  private static final String PEEK =
      """
      CREATE TRIGGER __marmot__peek AFTER UPDATE OF peek ON %1$s WHEN NEW.given=-1 BEGIN \
      UPDATE %1$s SET used=%2$s WHERE tbl=NEW.tbl AND %2$s>=high; END"""
          .formatted(NAME, "(SELECT seq+1 FROM sqlite_sequence WHERE name=NEW.name)");

  private static final String READ =
      "SELECT tbl,name,period,home,size,span,low,high,used FROM main." + NAME;

  private final Connection connection;
  private final Query all;
  private final Query one;
  private final Query write;
  private final Query counters;
  private final Query forget;
  private final Query count;

  /** The file {@linkplain #exists has} the table. */
  public BlockTable(Connection connection) throws SQLException {
    this.connection = connection;
    all = new Query(connection, READ);
    one = new Query(connection, READ + " WHERE tbl=?1");
    write =
        new Query(
            connection,
            "REPLACE INTO main." + NAME + " VALUES(?1,?2,0,0,?3,?5,?4,?5,0,?6,?7,?8,?9)");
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

  /** Whether the table has its triggers, too. */
  public static boolean isComplete(Connection connection) throws SQLException {
    try (Query query =
        new Query(connection, "SELECT count(*) FROM main.sqlite_schema WHERE sql IN (?1,?2)")) {
      return query.bind(1, HOP).bind(2, PEEK).number(0) == 2;
    }
  }

  /** Creates what is missing. */
  public static void create(Connection connection) throws SQLException {
    if (!exists(connection)) {
      Statements.execute(connection, TABLE);
    }
    if (!isComplete(connection)) {
      for (String sql :
          List.of(
              "DROP TRIGGER IF EXISTS main.__marmot__hop",
              "DROP TRIGGER IF EXISTS main.__marmot__peek",
              HOP,
              PEEK)) {
        Statements.execute(connection, sql);
      }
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
    BlockRule rule = new BlockRule(row.number(2), row.number(3), row.number(4), row.number(5));
    return new Block(row.number(0), row.text(1), rule, row.number(6), row.number(7), row.number(8));
  }

  /** The counters in {@code sqlite_sequence} by table. Of several rows SQLite reads the first. */
  public Map<String, Long> counters() throws SQLException {
    Map<String, Long> found = new HashMap<>();
    counters.forEach(row -> found.putIfAbsent(row.text(0), row.number(1)));
    return found;
  }

  public long largestKey(String table) throws SQLException {
    return Statements.number(connection, "SELECT max(rowid) FROM main." + Sql.quote(table));
  }

  /**
   * Has SQLite choose the table's next key from a block.
   *
   * @param counter what {@code sqlite_sequence} says now
   */
  public void enter(Block block, long counter) throws SQLException {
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
        .update();
    long wanted = Math.max(block.used(), block.first() - 1);
    if (wanted != counter) {
      setCounter(block.table(), wanted);
    }
  }

  /** Leaves one row for the table in {@code sqlite_sequence}; none for a negative counter. */
  public void setCounter(String table, long counter) throws SQLException {
    forget.bind(1, table).update();
    if (counter >= 0) {
      count.bind(1, table).bind(2, counter).update();
    }
  }

  public void remove(Block block) throws SQLException {
    Statements.execute(connection, "DELETE FROM main." + NAME + " WHERE tbl=" + block.number());
  }

  @Override
  public void close() throws SQLException {
    for (Query query : List.of(all, one, write, counters, forget, count)) {
      query.close();
    }
  }

  /** Empty for a table without a block. */
  public static Optional<BlockRule> ruleOf(Connection connection, long number) throws SQLException {
    try (BlockTable table = new BlockTable(connection)) {
      return table.of(number).map(Block::rule);
    }
  }
}
