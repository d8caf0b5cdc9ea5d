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

/**
 * Notices writes to the tables that cannot replicate. They have no triggers, so it compares their
 * rows with those at the last look. One thread at a time may look.
 */
final class UnsupportedWrites {
  /** Of a larger value only the size counts, so that no row has to fit the heap. */
  private static final int MOST_VALUE_BYTES = 64 << 10;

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
            .map(
                it ->
                    "iif(octet_length(%1$s)>%2$d,octet_length(%1$s),%1$s)"
                        .formatted(Sql.quote(it), MOST_VALUE_BYTES))
            .toList();
    long[] sum = {0};
    try (Query rows =
        new Query(
            connection,
            "SELECT %s FROM main.%s NOT INDEXED"
                .formatted(String.join(",", columns), Sql.quote(table)))) {
      rows.forEach(
          row -> sum[0] += Longs.fromByteArray(RowHash.ofValues(row.values(0, columns.size()))));
    } catch (SQLException e) {
      if (!SqliteError.isStatementFault(e)) {
        throw e;
      }
      return commit;
    }
    return sum[0];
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
