package dev.marmot.sqlite.capture;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.kept.SkippedKeys;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Logs keys as if their rows had just been written, so that this node's rows, or that there are
 * none, go to all nodes by the ordinary way. Pure functions of a connection.
 *
 * <p>The keys of a repair are marked as if a foreign image had been kept away from them: then every
 * node keeps what it had there, where that was different, in its conflict log. Other resent rows
 * lose against concurrent writes.
 */
public final class Resend {
  private Resend() {}

  /** In a write transaction. Returns how many keys were logged; others have no table here. */
  public static int log(
      Connection connection, DatabaseSchema schema, List<RowImage> rows, boolean repair)
      throws SQLException {
    return log(connection, schema, rows, HookSql.RESENT, repair);
  }

  /** The same as if the application had updated the rows. */
  public static int logUpdates(Connection connection, DatabaseSchema schema, List<RowImage> rows)
      throws SQLException {
    return log(connection, schema, rows, 0, false);
  }

  /**
   * @param cause is added to the number of the table
   */
  private static int log(
      Connection connection, DatabaseSchema schema, List<RowImage> rows, long cause, boolean repair)
      throws SQLException {
    int logged = 0;
    for (TableSchema table : schema.all()) {
      if (table.id() > 0) {
        logged += log(connection, table, schema.encoding(), rows, cause, repair);
      }
    }
    return logged;
  }

  private static int log(
      Connection connection,
      TableSchema table,
      String encoding,
      List<RowImage> rows,
      long cause,
      boolean repair)
      throws SQLException {
    int arity = RowReader.keyArity(table);
    CanonicalKey keys = new CanonicalKey(table, encoding);
    int logged = 0;
    try (CastQuery insert = ChangeLog.insertion(connection, cause + table.id(), arity);
        SkippedKeys skipped = new SkippedKeys(connection)) {
      for (RowImage image : rows) {
        boolean mine = Sql.fold(image.table()).equals(Sql.fold(table.name()));
        if (mine && image.key().size() == arity && !image.key().contains(SqliteValue.Null.NULL)) {
          insert.bind(image.key()).update();
          if (repair) {
            skipped.add(new RowKey(table.name(), keys.encode(image.key())));
          }
          logged++;
        }
      }
    }
    return logged;
  }
}
