package dev.marmot.sqlite.machine.store;

import com.google.common.primitives.Longs;
import dev.marmot.sqlite.file.content.RowHash;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Notices writes to the tables that cannot replicate. They have no triggers, so it compares their
 * rows with those at the last look. One thread at a time may look.
 */
final class UnsupportedWrites {
  /** A larger row is read in slices of about this size, so that it need not fit the heap. */
  private static final int SLICE_BYTES = 8 << 20;

  /** An ordinary table itself, or those in which a virtual one keeps its rows. */
  private static final String STORES =
      """
      SELECT s.name FROM main.sqlite_schema AS t, main.sqlite_schema AS s WHERE t.name=?1 AND s.type='table' AND s.rootpage>0
        AND (s.name=t.name OR t.rootpage=0 AND substr(s.name,1,length(t.name)+1)=t.name||'_') ORDER BY 1""";

  private volatile Map<String, Long> digests = Map.of();
  private long version = -1;

  /** By table that has rows, their digest at the last look. Thread-safe. */
  Map<String, Long> digests() {
    return digests;
  }

  /** Returns the {@link #digests} afterwards. Always through the same connection. */
  Map<String, Long> look(Connection connection, DatabaseSchema schema) throws SQLException {
    long now = Statements.number(connection, "PRAGMA main.data_version");
    if (now != version) {
      Map<String, Long> found = new HashMap<>();
      for (DatabaseSchema.RefusedTable refused : schema.unsupported()) {
        for (String store : texts(connection, STORES, refused.table())) {
          found.merge(refused.table(), digest(connection, store, now), Long::sum);
        }
      }
      found.values().removeIf(digest -> digest == 0);
      digests = Map.copyOf(found);
      version = now;
    }
    return digests;
  }

  /** A table that SQLite cannot read here may have changed with any commit. */
  private static long digest(Connection connection, String table, long commit) throws SQLException {
    List<String> columns =
        texts(connection, "SELECT name FROM pragma_table_info(?1,'main')", table).stream()
            .map(it -> "t." + Sql.quote(it))
            .toList();
    int slice = SLICE_BYTES / columns.size();
    String size =
        Sql.balanced(columns.stream().map("ifnull(octet_length(%s),0)"::formatted).toList(), "+");
    String values =
        columns.stream()
            .map(
                it ->
                    "iif(octet_length(%1$s)>%2$d,substr(CAST(%1$s AS BLOB),s.at,%2$d),%1$s)"
                        .formatted(it, slice))
            .collect(Collectors.joining(","));
    long[] digest = {0};
    try {
      long longest =
          Statements.number(
              connection,
              "SELECT max(%s) FROM main.%s AS t NOT INDEXED".formatted(size, Sql.quote(table)));
      // Gives a row once for each slice that its size allows.
      try (Query rows =
          new Query(
              connection,
              """
      WITH RECURSIVE __marmot_slice(at) AS (
        SELECT 1 UNION ALL SELECT at+%1$d FROM __marmot_slice WHERE at<%2$d)
      SELECT %3$s FROM main.%4$s AS t NOT INDEXED CROSS JOIN __marmot_slice AS s WHERE s.at<=%5$s"""
                  .formatted(slice, longest - slice + 1, values, Sql.quote(table), size + "+1"))) {
        rows.forEach(
            row ->
                digest[0] =
                    31 * digest[0]
                        + Longs.fromByteArray(RowHash.ofValues(row.values(0, columns.size()))));
      }
    } catch (SQLException e) {
      if (!SqliteError.isStatementFault(e)) {
        throw e;
      }
      return commit;
    }
    return digest[0];
  }

  private static List<String> texts(Connection connection, String sql, String table)
      throws SQLException {
    List<String> found = new ArrayList<>();
    try (Query query = new Query(connection, sql)) {
      query.bind(1, table).forEach(row -> found.add(row.text(0)));
    }
    return found;
  }
}
