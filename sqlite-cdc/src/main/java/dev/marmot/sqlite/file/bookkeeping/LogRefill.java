package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.document.HashTable;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Repairs a change log from which the application may have deleted rows. The table stays in place,
 * because the application's triggers keep writing to it. Stateless.
 */
final class LogRefill {
  private static final String LOG = OwnTable.CHANGE_LOG.sqlName();

  private LogRefill() {}

  /**
   * Logs every key again, in the caller's write transaction.
   *
   * @param seqFloor no number up to this one is used again
   * @return the last row of the log
   */
  static LogRow run(Connection connection, long seqFloor) throws SQLException {
    // An emptied log numbers its rows from 1 again, and capture would skip those. They become plain
    // changes, because an insert that is sent twice would count as two rows.
    long offset = Math.max(seqFloor, ChangeLog.newest(connection));
    Statements.execute(
        connection,
        "UPDATE main.%s SET seq=seq+%d, tbl=iif(tbl<0,abs(tbl)%%%d,tbl) WHERE tbl<%3$d OR tbl>%d"
            .formatted(LOG, offset, HookSql.RESENT, HookSql.POSSIBLE));
    // What an earlier refill logged follows again.
    Statements.execute(connection, "DELETE FROM main.%s WHERE seq<=%d".formatted(LOG, offset));

    Statements.execute(
        connection,
        "INSERT INTO main.%s(seq,mark,tbl) VALUES(%d,%s,%d)"
            .formatted(
                LOG,
                Math.max(offset, ChangeLog.newest(connection)) + 1,
                HookSql.MARK,
                Hooks.NO_TABLE));
    for (TableSchema table : new SchemaReader().read(connection).tables().values()) {
      if (table.id() > 0) {
        Statements.execute(connection, HookSql.logAllKeys(table));
      }
    }
    HashTable.invalidate(connection);
    long newest = ChangeLog.newest(connection);
    return new LogRow(newest, ChangeLog.mark(connection, newest));
  }
}
