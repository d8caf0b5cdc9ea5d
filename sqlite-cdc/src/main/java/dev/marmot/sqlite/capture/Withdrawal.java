package dev.marmot.sqlite.capture;

import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.kept.SkippedKeys;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Logs rows that are too large to be sent so that the order log says of their keys that nothing is
 * there. Pure functions of a connection.
 *
 * <p>As for rows that are {@linkplain Resend sent again}, the keys are marked: what another node
 * still has there goes to the conflict log.
 */
public final class Withdrawal {
  private Withdrawal() {}

  /** In a write transaction. Rows that are not held back any more are none of these. */
  public static void log(Connection connection, DatabaseSchema schema, Set<Long> keyHashes)
      throws SQLException {
    Map<Long, TableSchema> tables = new HashMap<>();
    schema.all().forEach(table -> tables.put(table.id(), table));
    List<Long> chosen = new ArrayList<>();
    try (Query rows =
            new Query(
                connection,
                "SELECT tbl,k,seq FROM main.__marmot_held_back"
                    + " WHERE seq IN (SELECT seq FROM main.__marmot_change_log) ORDER BY seq");
        SkippedKeys skipped = new SkippedKeys(connection)) {
      rows.forEach(
          row -> {
            TableSchema table = tables.get(row.number(0));
            byte[] key = row.bytes(1);
            if (table != null && keyHashes.contains(CanonicalKey.keyHash(table.identity(), key))) {
              chosen.add(row.number(2));
              skipped.add(new RowKey(table.name(), key));
            }
          });
    }
    for (long seq : chosen) {
      ChangeLog.withdraw(connection, seq);
    }
  }
}
