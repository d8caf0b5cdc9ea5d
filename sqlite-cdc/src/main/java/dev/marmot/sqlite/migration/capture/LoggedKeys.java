package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.file.triggers.StandbyTrigger;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The keys that the change log names of one table, behind a row of the log. Immutable.
 *
 * @param after the last row that does not count
 */
record LoggedKeys(TableSchema table, long after) {
  private String where() {
    return " FROM main.__marmot_change_log WHERE seq>%d AND abs(tbl)%%%d=%d"
        .formatted(after, HookSql.RESENT, table.id());
  }

  /** A query for the keys. */
  String select() {
    return IntStream.range(0, RowReader.keyArity(table))
        .mapToObj(i -> "k" + i)
        .collect(Collectors.joining(",", "SELECT DISTINCT ", where()));
  }

  /** The condition that a row of the table is not among them. */
  String without() {
    return Sql.notIn(
        RowReader.keyNames(table).stream().map(Sql::quote).collect(Collectors.joining(",")),
        select());
  }

  boolean any(Connection connection) throws SQLException {
    return Statements.number(connection, "SELECT EXISTS(SELECT 1" + where() + ")") != 0;
  }

  /**
   * Logs those up to a row again, as resent.
   *
   * @param asUpdates logs the keys that the application wrote as updates instead. Capture then
   *     compares each row with the version that it sent last, and sends only the difference
   */
  void resend(Connection connection, long upTo, boolean asUpdates) throws SQLException {
    long resent = HookSql.RESENT + table.id();
    String cause =
        asUpdates
            ? "iif(min(tbl)<%d,%d,%d)".formatted(HookSql.RESENT, table.id(), resent)
            : Long.toString(resent);
    try (Query insert =
        new Query(
            connection,
            "INSERT INTO main.__marmot_change_log(mark,tbl,%1$s) SELECT %5$s,%2$s,%1$s%3$s AND seq<=%4$d GROUP BY %1$s ORDER BY min(seq)"
                .formatted(
                    ChangeLog.keyColumns(connection), cause, where(), upTo, HookSql.OWN_MARK))) {
      StandbyTrigger.bypass(connection, insert::update);
    }
  }
}
