package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.file.triggers.HookTables;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.file.triggers.IncrementSql;
import dev.marmot.sqlite.file.triggers.StandbyTrigger;
import dev.marmot.sqlite.schema.DatabaseSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Reads the change log through one connection. Confined to the thread of that connection. */
public final class ChangeLog implements AutoCloseable {
  private static final String KEY_COLUMNS =
      " FROM pragma_table_info('__marmot_change_log','main') WHERE name GLOB 'k[0-9]*'";

  /** The Julian day at which 1970 begins. */
  private static final double EPOCH_DAY = 2_440_587.5;

  private static final double DAY_MILLIS = 86_400_000;

  private final Query tail;
  private final Query within;
  private final Query one;

  private final Query cause;
  private final Query cancel;
  private final Query lose;
  private final int width;
  private final PossibleDeletes possible;

  private ChangeLog(Connection connection, String select, int width, DatabaseSchema schema)
      throws SQLException {
    this.possible = new PossibleDeletes(connection, schema);
    this.tail = new Query(connection, select + ">?1 ORDER BY seq");
    this.within =
        new Query(
            connection,
            select + ">?1 AND (k0 BETWEEN ?2 AND ?3 OR typeof(k0)<>'integer') ORDER BY seq");
    this.one = new Query(connection, select + "=?1");

    this.cause = new Query(connection, "SELECT tbl FROM main.__marmot_change_log WHERE seq=?1");
    this.cancel = new Query(connection, "UPDATE main.__marmot_change_log SET tbl=0 WHERE seq=?1");
    this.lose =
        new Query(
            connection,
            "UPDATE main.__marmot_change_log SET mark=" + HookSql.LOST_MARK + " WHERE seq=?1");
    this.width = width;
  }

  /** Prepares for the log's present width: it has as many key columns as the widest key. */
  public static ChangeLog open(Connection connection, DatabaseSchema schema) throws SQLException {
    int width = (int) Statements.number(connection, "SELECT count(*)" + KEY_COLUMNS);
    String keys =
        IntStream.range(0, width)
            .mapToObj(
                i ->
                    ",CASE WHEN octet_length(k%1$d)>%2$d THEN NULL ELSE k%1$d END"
                        .formatted(i, RowReader.MOST_KEY_BYTES))
            .collect(Collectors.joining());
    String large =
        IntStream.range(0, width)
            .mapToObj(i -> "octet_length(k%d)>%d".formatted(i, RowReader.MOST_KEY_BYTES))
            .collect(Collectors.joining(" OR "));
    String select =
        "SELECT seq,tbl%s,(%s),mark,%s FROM main.__marmot_change_log WHERE seq"
            .formatted(keys, large, HookTables.hasTimes(connection) ? "time" : "NULL");
    return new ChangeLog(connection, select, width, schema);
  }

  /** The newest row of the log; 0 when there is none. */
  public static long newest(Connection connection) throws SQLException {
    return Statements.number(connection, "SELECT max(seq) FROM main.__marmot_change_log");
  }

  /** Asks for the number that was drawn for one row of the log. */
  public static Query mark(Connection connection) throws SQLException {
    return new Query(connection, "SELECT mark FROM main.__marmot_change_log WHERE seq=?1");
  }

  /** The number that was drawn for a row of the log; 0 when it is not there. */
  public static int mark(Connection connection, long seq) throws SQLException {
    try (Query mark = mark(connection)) {
      return (int) mark.bind(1, seq).number(0);
    }
  }

  /** Names of the columns that hold the keys, separated by commas. */
  public static String keyColumns(Connection connection) throws SQLException {
    return Statements.text(connection, "SELECT group_concat(name,',')" + KEY_COLUMNS).orElseThrow();
  }

  /** Adds a row that names no table, so that capture has something to send. */
  public static void addEmptyRow(Connection connection) throws SQLException {
    Statements.execute(
        connection,
        "INSERT INTO main.__marmot_change_log(mark,tbl) VALUES(%s,%d)"
            .formatted(HookSql.MARK, Hooks.NO_TABLE));
  }

  /** Cancels the later rows that only resend a rowid; returns whether there were any. */
  public static boolean cancelRowidResend(Connection connection, long after) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      String cancel =
          "UPDATE main.__marmot_change_log SET tbl=0 WHERE seq>%d AND tbl<>0 AND %s "
              .formatted(after, HookSql.HAS_ROWID_MARK);
      return statement.executeUpdate(cancel) > 0;
    }
  }

  /** Logs the keys of some rows of the log again, as it has logged them. */
  public static void logAgain(Connection connection, String seqs) throws SQLException {
    String move = copying(connection, "tbl", "IN (" + seqs + ") ORDER BY seq");
    try (Query again = new Query(connection, move)) {
      StandbyTrigger.bypass(connection, again::update);
    }
  }

  /**
   * Logs the keys that are bound to it as if the application had changed their rows.
   *
   * @param table what the log shall say: the number of the table, marked or not
   * @param arity columns of the key
   */
  public static CastQuery insertion(Connection connection, long table, int arity) {
    return insertion(connection, HookSql.MARK, table, arity);
  }

  /** The same with one of the marks of {@link HookSql}. */
  public static CastQuery insertion(Connection connection, String mark, long table, int arity) {
    String columns =
        IntStream.range(0, arity).mapToObj(i -> ",k" + i).collect(Collectors.joining());
    return new CastQuery(
        connection,
        p ->
            IntStream.rangeClosed(1, arity)
                .mapToObj(i -> "," + p.at(i))
                .collect(
                    Collectors.joining(
                        "",
                        "INSERT INTO main.__marmot_change_log(mark,tbl%s) VALUES(%s,%d"
                            .formatted(columns, mark, table),
                        ")")));
  }

  /** Logs the key of one row of the log again; returns the new row. */
  public static long copy(Connection connection, long seq) throws SQLException {
    copy(connection, "abs(tbl)%" + HookSql.RESENT, seq);
    return newest(connection);
  }

  /** The rows of the log behind one that name a row by its old key name it by its new one. */
  public static void move(Connection connection, long table, long from, long to, long after)
      throws SQLException {
    try (Query move =
        new Query(
            connection,
            "UPDATE main.__marmot_change_log SET k0=?1 WHERE seq>?2 AND k0=?3 AND abs(tbl)%"
                + HookSql.RESENT
                + "=?4")) {
      move.bind(1, to).bind(2, after).bind(3, from).bind(4, table).update();
    }
  }

  /** Has rows of the log, by their numbers, name other keys. */
  public static void rekey(Connection connection, Map<Long, List<SqliteValue>> keys, int arity)
      throws SQLException {
    try (CastQuery update =
        new CastQuery(
            connection,
            p ->
                IntStream.range(0, arity)
                    .mapToObj(i -> "k" + i + "=" + p.at(i + 2))
                    .collect(
                        Collectors.joining(
                            ",", "UPDATE main.__marmot_change_log SET ", " WHERE seq=?1")))) {
      for (Map.Entry<Long, List<SqliteValue>> row : keys.entrySet()) {
        List<SqliteValue> values = new ArrayList<>(row.getValue());
        values.add(0, new SqliteValue.Int(row.getKey()));
        update.bind(values).update();
      }
    }
  }

  private static void copy(Connection connection, String table, long seq) throws SQLException {
    try (Query copy = new Query(connection, copying(connection, table, "=?1"))) {
      StandbyTrigger.bypass(connection, copy.bind(1, seq)::update);
    }
  }

  /** The statement that logs keys of the log again, under what becomes of their table's number. */
  private static String copying(Connection connection, String table, String rows)
      throws SQLException {
    return "INSERT INTO main.__marmot_change_log(mark,time,tbl,%1$s) SELECT %4$s,time,%2$s,%1$s FROM main.__marmot_change_log WHERE seq %3$s"
        .formatted(keyColumns(connection), table, rows, HookSql.MARK);
  }

  /** Whether a part of the key is too large to be kept, and so was read as NULL. */
  public boolean largeKey(Query.Row row) throws SQLException {
    return row.number(2 + width) != 0;
  }

  /**
   * Rows after a row, in order, until the visitor has enough. A possible delete of a row that
   * exists names no table.
   */
  public void tail(long after, Visitor visitor) throws SQLException {
    tail.bind(1, after).whileTrue(row -> visitor.visit(row.number(0), table(row), row));
  }

  /** The same without the keys that begin with an integer outside a range. */
  public void tailWithin(long after, long least, long most, Visitor visitor) throws SQLException {
    within
        .bind(1, after)
        .bind(2, least)
        .bind(3, most)
        .whileTrue(row -> visitor.visit(row.number(0), table(row), row));
  }

  /** Like {@link #tail}, for a visitor that asks how each row came about. */
  public void tailWithCauses(long after, CauseVisitor visitor) throws SQLException {
    tail.bind(1, after)
        .whileTrue(
            row -> {
              long logged = row.number(1);
              return visitor.visit(row.number(0), table(row, logged), new Cause(logged), row);
            });
  }

  private long table(Query.Row row) throws SQLException {
    return table(row, row.number(1));
  }

  private long table(Query.Row row, long logged) throws SQLException {
    long number = Math.abs(logged) % HookSql.RESENT;
    return logged < HookSql.POSSIBLE || possible.isDelete(number, row.number(0))
        ? number
        : Hooks.NO_TABLE;
  }

  /** What a row of the log, which names a table, says of the row under its key. */
  public enum Effect {
    WRITTEN,
    DELETED,
    /** An update has given the row another key. */
    MOVED,
    /** Marmot has logged the key, whose row may have been written or deleted. */
    UNKNOWN,

    /** Another node's write has replaced all that was written here up to then. */
    LOST
  }

  public Effect effect(Query.Row row, Cause cause) throws SQLException {
    long mark = row.number(3 + width);
    if (mark < -HookSql.DELETED) {
      return Effect.LOST;
    }

    if (HookSql.isMoved(mark)) {
      return Effect.MOVED;
    }

    if (cause.table() >= HookSql.POSSIBLE || mark >= HookSql.DELETED / 2) {
      return Effect.DELETED;
    }
    return mark > Integer.MAX_VALUE ? Effect.UNKNOWN : Effect.WRITTEN;
  }

  /** When the application's statement ran, in milliseconds since 1970; 0 if that is not known. */
  public long writtenMillis(Query.Row row) throws SQLException {
    return row.values(4 + width, 1).getFirst() instanceof SqliteValue.Real day
        ? Math.max(0, Math.round((day.value() - EPOCH_DAY) * DAY_MILLIS))
        : 0;
  }

  /** Of a row that names no table, its {@link IncrementSql#signature} if it has increments. */
  public long signature(Query.Row row) throws SQLException {
    return row.number(2);
  }

  /** Those increments, separated by commas. */
  public String increments(Query.Row row) throws SQLException {
    return row.isNull(3) ? "" : row.text(3);
  }

  /** Gives one row of the log the effect {@link Effect#LOST}. */
  public void markLost(long seq) throws SQLException {
    lose.bind(1, seq).update();
  }

  public PossibleDeletes possibleDeletes() {
    return possible;
  }

  /** How a row of the log came about. */
  public static Cause cause(Query.Row row) throws SQLException {
    return new Cause(row.number(1));
  }

  /**
   * How a row of the log came about. Immutable.
   *
   * @param table the number of its table, with what the hooks or Marmot add to it
   */
  public record Cause(long table) {
    /** Whether an INSERT made it. */
    public boolean inserted() {
      return table < 0;
    }

    /** Whether an UPDATE or DELETE made it. */
    public boolean isUpdate() {
      return table > 0 && table < HookSql.RESENT;
    }

    /** Whether an INSERT made it for which SQLite chose the declared key. */
    public boolean numbered() {
      return table <= -HookSql.NUMBERED && table > -HookSql.LARGEST;
    }

    /** Whether an INSERT made it that cannot have replaced a row. */
    public boolean created() {
      return table <= -HookSql.NUMBERED;
    }

    /** Whether Marmot made it to send a row that was there. */
    public boolean resent() {
      return table >= HookSql.RESENT && table < 2 * HookSql.RESENT;
    }
  }

  /** How one row of the log came about; as a write if the row is not there any more. */
  public Cause causeAt(long seq) throws SQLException {
    return new Cause(cause.bind(1, seq).number(0));
  }

  /** Has a row of the log name no table any more. */
  public void cancel(long seq) throws SQLException {
    cancel.bind(1, seq).update();
  }

  /** The key that one row of the log names. */
  public List<SqliteValue> keyAt(long seq, int arity) throws SQLException {
    List<List<SqliteValue>> found = new ArrayList<>(1);
    one.bind(1, seq).forEach(row -> found.add(key(row, arity)));
    if (found.isEmpty()) {
      throw new SQLException("the change log has no row " + seq + " any more");
    }
    return found.get(0);
  }

  public List<SqliteValue> key(Query.Row row, int arity) throws SQLException {
    return row.values(2, arity);
  }

  @Override
  public void close() throws SQLException {
    tail.close();
    within.close();
    possible.close();
    one.close();

    cause.close();
    cancel.close();
    lose.close();
  }

  /** A {@link Visitor} that is also told the cause. */
  public interface CauseVisitor {
    boolean visit(long seq, long table, Cause cause, Query.Row row) throws SQLException;
  }

  /** Looks at one row; says whether it wants more. */
  public interface Visitor {
    boolean visit(long seq, long table, Query.Row row) throws SQLException;
  }
}
