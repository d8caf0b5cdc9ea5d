package dev.marmot.sqlite.file.triggers;

import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.keys.BlockRule;
import dev.marmot.sqlite.file.keys.BlockTable;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;

/**
 * What the triggers of all tables with key blocks share: views, whose triggers serve as procedures
 * (docs/internals/sqlite.md#key-blocks). Each insert of the application compiles them, so every
 * term counts. Pure functions.
 */
public final class BlockSql {
  private static final String INSERT = "__marmot__insert";
  private static final String UPDATE = "__marmot__update";
  private static final String COUNT = "__marmot__count";
  private static final String MOVE = "__marmot__move";

  private static final String LOG_ROW = "INSERT INTO " + HookSql.LOG + "(mark,time,tbl,k0) ";

  /** Before an insert its key is -1 unless the application supplies it. */
  private static final String NOTE =
      "UPDATE %s SET used=max(used,given),given=NEW.k WHERE tbl=NEW.tbl AND NOT NEW.done AND ~NEW.k"
          .formatted(BlockTable.NAME);

  /** A supplied key of -1 is not noted, but AUTOINCREMENT never chooses it. */
  private static final String LOG =
      ("%sVALUES(%s,%s,-NEW.tbl-%d*ifnull((SELECT CASE NEW.k WHEN -1 THEN 0 WHEN given"
              + " THEN 2*(given>used) ELSE 1 END FROM %s WHERE tbl=NEW.tbl),0),NEW.k)")
          .formatted(LOG_ROW, HookSql.MARK, HookSql.TIME, HookSql.NUMBERED, BlockTable.NAME);

  /** Only a key at or beyond the end of Marmot's last known block can move the counter. */
  private static final String RECOUNT =
      ("INSERT INTO %s VALUES(NEW.tbl,NEW.k,1,ifnull((SELECT name FROM %s"
              + " WHERE tbl=NEW.tbl AND NEW.k>=high),RAISE(IGNORE)))")
          .formatted(COUNT, BlockTable.NAME);

  /**
   * The counter for the next statement, or NULL if it can go on with the present one. A key that
   * reaches the counter moves it, too: the statement may write its own counter to an older row. A
   * key that is not dealt out keeps the counter, because inserts fail after the largest one. The
   * plus spares the planner a look at indexes.
   */
  private static final String NEXT =
      ("(SELECT (SELECT CASE WHEN NEW.k>%2$d THEN seq WHEN %3$s>=high AND ((%3$s+due)%%period>=span"
              + " OR seq=NEW.k) THEN (%3$s+due)/period*period+peek END"
              + " FROM sqlite_sequence WHERE +name=NEW.name) FROM %1$s WHERE tbl=NEW.tbl)")
          .formatted(BlockTable.NAME, BlockRule.LAST, "max(seq,NEW.k)");

  /** A view or trigger, with the columns of {@code sqlite_schema}. */
  public record Shared(String type, String name, String table, String sql) {}

  /** {@code RAISE(IGNORE)} returns from the procedure, and the calling trigger goes on. */
  public static final List<Shared> OBJECTS =
      List.of(
          view(INSERT, "rootpage AS tbl,rootpage AS k"),
          view(UPDATE, "rootpage AS tbl,rootpage AS k,rootpage AS was"),
          view(COUNT, "rootpage AS tbl,rootpage AS k,rootpage AS done,name"),
          view(MOVE, "name,rootpage AS seq"),
          trigger("__marmot__log", INSERT, LOG + "; " + RECOUNT),
          trigger(
              "__marmot__relog",
              UPDATE,
              "%1$sVALUES(%2$s,%3$s,NEW.tbl,NEW.k); %1$sSELECT %4$s,%3$s,NEW.tbl,NEW.was WHERE NEW.was<>NEW.k"
                  .formatted(LOG_ROW, HookSql.MARK, HookSql.TIME, HookSql.MOVED_MARK)),
          trigger(
              "__marmot__check",
              COUNT,
              "%s; INSERT INTO %s VALUES(NEW.name,ifnull(%s,RAISE(IGNORE)))"
                  .formatted(NOTE, MOVE, NEXT)),
          // A larger counter in a later row is a start value, which Marmot finds.
          trigger(
              "__marmot__hop",
              MOVE,
              "INSERT INTO sqlite_sequence(rowid,name,seq)"
                  + " VALUES((SELECT rowid-1 FROM sqlite_sequence ORDER BY rowid),NEW.name,NEW.seq);"
                  + " DELETE FROM sqlite_sequence WHERE name=NEW.name AND seq<NEW.seq"));

  private BlockSql() {}

  /** Hibernate fails on a column without a declared type, and only a table can lend one. */
  private static Shared view(String name, String columns) {
    String sql = "CREATE VIEW %s AS SELECT %s FROM sqlite_master WHERE 0".formatted(name, columns);
    return new Shared("view", name, name, sql);
  }

  private static Shared trigger(String name, String view, String body) {
    return new Shared(
        "trigger",
        name,
        view,
        "CREATE TRIGGER %s INSTEAD OF INSERT ON %s BEGIN %s; END".formatted(name, view, body));
  }

  /** The statement of a table's trigger before an insert. */
  public static String beforeInsert(long number, String table, String rowid) {
    return "INSERT INTO %s VALUES(%d,NEW.%s,0,%s)"
        .formatted(COUNT, number, rowid, Sql.literal(table));
  }

  public static String afterInsert(long number, String rowid) {
    return "INSERT INTO %s VALUES(%d,NEW.%s)".formatted(INSERT, number, rowid);
  }

  static String afterUpdate(long number, String rowid) {
    return "INSERT INTO %s VALUES(%d,NEW.%3$s,OLD.%3$s)".formatted(UPDATE, number, rowid);
  }

  static boolean isComplete(Connection connection) throws SQLException {
    String texts =
        OBJECTS.stream().map(it -> Sql.literal(it.sql())).collect(Collectors.joining(","));
    String count = "SELECT count(*) FROM main.sqlite_schema WHERE sql IN (" + texts + ")";
    return Statements.number(connection, count) == OBJECTS.size() && BlockTable.exists(connection);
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
    for (String view : List.of(INSERT, UPDATE, COUNT, MOVE)) {
      Statements.execute(connection, "DROP VIEW IF EXISTS main." + view);
    }
    // In a stored snapshot of format 3, these are on the table of blocks.
    for (String trigger : List.of("__marmot__hop", "__marmot__peek")) {
      Statements.execute(connection, "DROP TRIGGER IF EXISTS main." + trigger);
    }
  }
}
