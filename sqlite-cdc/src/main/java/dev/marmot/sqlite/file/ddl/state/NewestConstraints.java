package dev.marmot.sqlite.file.ddl.state;

import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.file.db.Query;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Where each table last got another declaration, which may refuse more rows. A node that got the
 * constraint by a snapshot does not know that. Immutable.
 *
 * @param tables by id
 */
public record NewestConstraints(Map<Long, Added> tables) {
  /** No table has gained one. */
  public static final NewestConstraints NONE = new NewestConstraints(Map.of());

  private static final String KEY = "declared since ";

  /** Position and origin of the schema change. */
  public record Added(long position, int origin) {}

  /** Reads them in the connection's transaction. */
  public static NewestConstraints read(Connection connection) throws SQLException {
    Map<Long, Added> tables = new HashMap<>();
    try (Query query =
        new Query(
            connection, "SELECT key,value FROM main.__marmot_meta WHERE key GLOB '" + KEY + "*'")) {
      query.forEach(
          row -> {
            String[] value = row.text(1).split(" ", -1);
            tables.put(
                Long.valueOf(row.text(0).substring(KEY.length())),
                new Added(Long.parseLong(value[0]), Integer.parseInt(value[1])));
          });
    }
    return new NewestConstraints(Map.copyOf(tables));
  }

  /** In the transaction of the schema change. */
  public static void note(Connection connection, Set<Long> tables, OrderedSchema change)
      throws SQLException {
    try (Query note =
        new Query(connection, "INSERT OR REPLACE INTO main.__marmot_meta VALUES(?1,?2)")) {
      for (long table : tables) {
        note.bind(1, KEY + table).bind(2, change.position() + " " + change.origin()).update();
      }
    }
  }

  /** Whether another origin added a constraint to the table after this position. */
  public boolean isAfter(long table, int origin, long position) {
    Added added = tables.get(table);
    return added != null && added.position() > position && added.origin() != origin;
  }
}
