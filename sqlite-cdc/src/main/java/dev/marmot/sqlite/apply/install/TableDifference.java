package dev.marmot.sqlite.apply.install;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.apply.TriggerSuspension;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.LongStream;

/**
 * How one table of the live file differs from the snapshot's: keys in a TEMP table, so that memory
 * is bounded. Confined to the applier thread.
 */
final class TableDifference implements AutoCloseable {
  private static final String LOG = "main." + OwnTable.CHANGE_LOG.sqlName();
  private static final String SEVERAL = "d.op>" + DifferenceSql.DELETE;

  private final Connection connection;
  private final TableSchema live;
  private final TableSchema snapshot;
  private final boolean replaces;
  private final TriggerSuspension triggers;
  private final DifferenceSql sql;
  private final ReplacementSql replacement;
  private final CastQuery forget;

  /**
   * For tables that fit each other.
   *
   * @param number tells the TEMP tables of one comparison apart
   * @param oneWriter whether the snapshot has the rowids of a single writer
   */
  TableDifference(
      Connection connection,
      TableWriter live,
      TableSchema snapshot,
      TriggerSuspension triggers,
      int number,
      boolean oneWriter) {
    this.connection = connection;
    this.live = live.schema();
    this.snapshot = snapshot;
    this.triggers = triggers;
    DifferenceColumns both =
        new DifferenceColumns(live.schema(), snapshot, "__marmot_difference" + number, oneWriter);
    this.replaces = live.replacesRows() || both.takesRowids;
    this.sql = new DifferenceSql(both);
    this.replacement = new ReplacementSql(both);
    this.forget = new CastQuery(connection, sql::forget);
  }

  TableSchema live() {
    return live;
  }

  TableSchema snapshot() {
    return snapshot;
  }

  /** Compares; in a read transaction. */
  void find() throws SQLException {
    Statements.execute(connection, sql.drop());
    Statements.execute(connection, sql.create());
    Statements.execute(connection, sql.noteChanged());
    long missing = Statements.number(connection, sql.count("op=" + DifferenceSql.INSERT));
    if (Statements.number(connection, sql.countLive())
        != Statements.number(connection, sql.countSnapshot()) - missing) {
      Statements.execute(connection, sql.noteExtra());
    }
  }

  /** How many rows differ. */
  long count() throws SQLException {
    return Statements.number(connection, sql.count("1"));
  }

  /** The keys of the rows that differ, one after the other. */
  void forEachKey(KeyVisitor visitor) throws SQLException {
    int arity = RowReader.keyArity(live);
    try (Query keys = new Query(connection, sql.keys("1"))) {
      keys.forEach(row -> visitor.visit(row.values(0, arity)));
    }
  }

  /** Is told of a key. */
  interface KeyVisitor {
    void visit(List<SqliteValue> key) throws SQLException;
  }

  /** The row under this key stays as it is. */
  void forget(List<SqliteValue> key) throws SQLException {
    forget.bind(key).update();
  }

  /** The same for the rows that meet a condition on {@code d.k0}. */
  void forgetWhere(String condition) throws SQLException {
    Statements.execute(connection, sql.forgetWhere(condition));
  }

  /** The keys of the rows that differ, where they are rowids. */
  long[] rowids() throws SQLException {
    LongStream.Builder rowids = LongStream.builder();
    try (Query keys = new Query(connection, sql.keys("1"))) {
      keys.forEach(row -> rowids.add(row.number(0)));
    }
    return rowids.build().toArray();
  }

  /** The live table has no row under this rowid any more, which is its key. */
  void noteMissing(long rowid) throws SQLException {
    try (Query query = new Query(connection, sql.noteMissing())) {
      query.bind(1, rowid).update();
    }
  }

  /** Removes the live row under this key and whatever was to be done with it. */
  void remove(List<SqliteValue> key, TableWriter table) throws SQLException {
    table.delete(key);
    forget.bind(key).update();
  }

  /**
   * Does what is noted. Where SQLite refuses a row, its neighbours are written one by one, and the
   * caller is told its key and why.
   */
  void apply(Refused refused) throws SQLException {
    apply(refused, false);
  }

  /** The same where the hooks log it: a row that only changes is logged as updated. */
  void applyLogged(Refused refused) throws SQLException {
    // Under another collation the spelling of the key may change, which only an insert carries.
    apply(
        refused,
        live.shadow().isEmpty()
            && live.key().stream().allMatch(key -> key.collation().equalsIgnoreCase("BINARY")));
  }

  private void apply(Refused refused, boolean logsUpdates) throws SQLException {
    if (replaces) {
      String keep = replacement.keepOld();
      if (!keep.isEmpty()) {
        Statements.execute(connection, keep);
      }
      delete("d.op=" + DifferenceSql.DELETE);
      long before = logsUpdates ? newestLogged() : 0;
      delete("d.op=" + DifferenceSql.CHANGE);
      long deleted = logsUpdates ? newestLogged() : 0;

      // Rows with a rowid of their own first: a new row could take it.
      write("d.op=" + DifferenceSql.CHANGE, replacement::insertChanged, refused);
      if (logsUpdates) {
        logAsUpdates(before, deleted);
      }
      write("d.op=" + DifferenceSql.INSERT, replacement::insertNew, refused);
    } else {
      delete("d.op=" + DifferenceSql.DELETE);
      write(SEVERAL, replacement::upsert, refused);
    }
  }

  /**
   * Other nodes would take a delete and an insert for another row, and remove the children that
   * they have added to the former one.
   *
   * @param deleted the change log has the deletes after {@code before} up to here, and then the
   *     inserts
   */
  private void logAsUpdates(long before, long deleted) throws SQLException {
    Statements.execute(connection, "DELETE FROM " + LOG + " WHERE seq>" + deleted);
    Statements.execute(
        connection, "UPDATE %s SET mark=%s WHERE seq>%d".formatted(LOG, HookSql.MARK, before));
  }

  private long newestLogged() throws SQLException {
    return Statements.number(connection, "SELECT max(seq) FROM " + LOG);
  }

  private void delete(String condition) throws SQLException {
    String all = replacement.delete(condition);
    if (!all.isEmpty()) {
      change(() -> Statements.execute(connection, all));
      return;
    }
    int arity = RowReader.keyArity(live);
    try (Query keys = new Query(connection, sql.keys(condition));
        CastQuery one =
            new CastQuery(
                connection,
                p ->
                    "DELETE FROM main."
                        + Sql.quote(live.name())
                        + " WHERE "
                        + RowReader.keyCondition(live, p))) {
      keys.forEach(
          row -> {
            List<SqliteValue> key = row.values(0, arity);
            change(() -> one.bind(key).update());
          });
    }
  }

  private void write(String condition, Text text, Refused refused) throws SQLException {
    try {
      change(() -> Statements.execute(connection, text.where(condition)));
      return;
    } catch (SQLException e) {
      if (!SqliteError.refusesRow(e)) {
        throw e;
      }
    }
    int arity = RowReader.keyArity(live);
    try (Query keys = new Query(connection, sql.keys(condition));
        CastQuery one =
            new CastQuery(connection, p -> text.where(condition + " AND " + sql.one(p)))) {
      keys.forEach(
          row -> {
            List<SqliteValue> key = row.values(0, arity);
            try {
              change(() -> one.bind(key).update());
            } catch (SQLException e) {
              if (!SqliteError.refusesRow(e)) {
                throw e;
              }
              refused.row(key, SqliteError.reason(e));
            }
          });
    }
  }

  private void change(Change change) throws SQLException {
    var unused =
        triggers.write(
            live,
            () -> {
              change.run();
              return 1;
            });
  }

  /** Removes the TEMP table. */
  void drop() throws SQLException {
    Statements.execute(connection, sql.drop());
  }

  @Override
  public void close() throws SQLException {
    forget.close();
  }

  private interface Change {
    void run() throws SQLException;
  }

  private interface Text {
    String where(String condition);
  }

  /** Is told of a row of the snapshot that SQLite does not take. */
  interface Refused {
    void row(List<SqliteValue> key, String reason) throws SQLException;
  }
}
