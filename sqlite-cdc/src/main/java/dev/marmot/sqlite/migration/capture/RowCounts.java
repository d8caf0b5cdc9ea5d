package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;

/** Tells large tables from small ones without counting all their rows. Pure functions. */
final class RowCounts {
  private RowCounts() {}

  /** Whether a table has more than {@link SchemaPace#manyRows} rows. */
  static boolean exceeds(Connection connection, String table, StoreOptions options)
      throws SQLException {
    long many = options.schema().map(SchemaPace::manyRows).orElse(Long.MAX_VALUE);
    return Statements.number(
            connection, "SELECT 1 FROM main.%s LIMIT 1 OFFSET %d".formatted(Sql.quote(table), many))
        != 0;
  }
}
