package dev.marmot.sqlite.file.triggers;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.keys.BlockRule;
import dev.marmot.sqlite.file.keys.BlockTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * What the insert triggers of all tables with key blocks share: two views, whose triggers serve as
 * procedures (docs/internals/sqlite.md#key-blocks). Each insert of the application compiles them,
 * so every subquery counts. Pure functions.
 */
public final class BlockSql {
  private static final String INSERT = "__marmot__insert";
  private static final String MOVE = "__marmot__move";

  /** Before an insert its key is -1 unless the application supplies it. */
  private static final String NOTE =
      "UPDATE %s SET used=max(used,given),given=NEW.k WHERE tbl=NEW.tbl AND NOT NEW.done AND ~NEW.k"
          .formatted(BlockTable.NAME);

  /** AUTOINCREMENT chooses no negative key. */
  private static final String LOG =
      ("INSERT INTO %s(mark,time,tbl,k0) SELECT %s,%s,-NEW.tbl-%d*ifnull((SELECT CASE WHEN NEW.k=given OR NEW.k<0"
              + " THEN 2*(NEW.k>used) ELSE 1 END FROM %s WHERE tbl=NEW.tbl),0),NEW.k WHERE NEW.done")
          .formatted(HookSql.LOG, HookSql.MARK, HookSql.TIME, HookSql.NUMBERED, BlockTable.NAME);

  /**
   * The counter for the next statement, or NULL if it can go on with the present one. A key that
   * reaches the counter moves it, too: the statement may write its own counter to an older row. A
   * key that is not dealt out keeps the counter, because inserts fail after the largest one. The
   * plus spares the planner a look at indexes.
   */
  private static final String NEXT =
      ("(SELECT (SELECT CASE WHEN NEW.k>%2$d THEN seq WHEN %3$s>=high AND ((%3$s+due)%%period>=span"
              + " OR seq=NEW.k) THEN (%3$s+due)/period*period+peek END"
              + " FROM sqlite_sequence WHERE +name=b.name) FROM %1$s b WHERE tbl=NEW.tbl)")
          .formatted(BlockTable.NAME, BlockRule.LAST, "max(seq,NEW.k)");

  /** A view or trigger, with the columns of {@code sqlite_schema}. */
  public record Shared(String type, String name, String table, String sql) {}

  public static final List<Shared> OBJECTS =
      List.of(
          view(INSERT, "rootpage AS tbl,rootpage AS k,rootpage AS done"),
          view(MOVE, "name,rootpage AS seq"),
          trigger(
              "__marmot__log",
              INSERT,
              "BEGIN %s; %s; INSERT INTO %s VALUES((SELECT name FROM %s WHERE tbl=NEW.tbl),%s); END"
                  .formatted(NOTE, LOG, MOVE, BlockTable.NAME, NEXT)),
          // A larger counter in a later row is a start value, which Marmot finds.
          trigger(
              "__marmot__hop",
              MOVE,
              "WHEN NEW.seq NOT NULL BEGIN INSERT INTO sqlite_sequence(rowid,name,seq)"
                  + " VALUES((SELECT rowid-1 FROM sqlite_sequence ORDER BY rowid),NEW.name,NEW.seq);"
                  + " DELETE FROM sqlite_sequence WHERE name=NEW.name"
                  + " AND seq<NEW.seq; END"));

  private BlockSql() {}

  /** Hibernate fails on a column without a declared type, and only a table can lend one. */
  private static Shared view(String name, String columns) {
    String sql = "CREATE VIEW %s AS SELECT %s FROM sqlite_master WHERE 0".formatted(name, columns);
    return new Shared("view", name, name, sql);
  }

  private static Shared trigger(String name, String view, String rest) {
    return new Shared(
        "trigger",
        name,
        view,
        "CREATE TRIGGER %s INSTEAD OF INSERT ON %s %s".formatted(name, view, rest));
  }

  /** The statement of a table's trigger before or after an insert. */
  static String call(long number, String key, boolean done) {
    return "INSERT INTO %s VALUES(%d,%s,%d)".formatted(INSERT, number, key, done ? 1 : 0);
  }

  static boolean isComplete(Connection connection) throws SQLException {
    try (Query query =
        new Query(
            connection, "SELECT count(*) FROM main.sqlite_schema WHERE sql IN (?1,?2,?3,?4)")) {
      for (int i = 0; i < OBJECTS.size(); i++) {
        query.bind(i + 1, OBJECTS.get(i).sql());
      }
      return query.number(0) == OBJECTS.size() && BlockTable.exists(connection);
    }
  }

  /** Creates what is missing. */
  static void create(Connection connection) throws SQLException {
    if (!isComplete(connection)) {
      drop(connection);
      BlockTable.create(connection);
      for (Shared object : OBJECTS) {
        Statements.execute(connection, object.sql());
      }
    }
  }

  /** Drops the views with their triggers. */
  static void drop(Connection connection) throws SQLException {
    Statements.execute(connection, "DROP VIEW IF EXISTS main." + INSERT);
    Statements.execute(connection, "DROP VIEW IF EXISTS main." + MOVE);
  }
}
