package dev.marmot.sqlite.file.kept;

import dev.marmot.sqlite.file.db.Query;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.TreeMap;

/**
 * Counts the entries that are added to the conflict log. The table's own size says nothing about
 * that once it is full. Thread-safe.
 */
public final class ConflictTally {
  private final Map<String, Long> totals = new TreeMap<>();

  /** Entries up to this id are counted, or were there at the start. */
  private long counted = Long.MAX_VALUE;

  /**
   * Counts the committed entries that are new since the last call; the first call finds none. Call
   * it before entries are removed.
   *
   * @return the totals by reason
   */
  public synchronized Map<String, Long> update(Connection connection) throws SQLException {
    try (Query newest =
            new Query(connection, "SELECT ifnull(max(id),0) FROM main.__marmot_conflict");
        Query added =
            new Query(
                connection,
                "SELECT reason,count(*) FROM main.__marmot_conflict WHERE id>?1 AND id<=?2"
                    + " GROUP BY reason")) {
      long last = newest.number(0); // lower than before if the file was replaced
      added
          .bind(1, counted)
          .bind(2, last)
          .forEach(row -> totals.merge(row.text(0), row.number(1), Long::sum));
      counted = last;
    }
    return Map.copyOf(totals);
  }
}
