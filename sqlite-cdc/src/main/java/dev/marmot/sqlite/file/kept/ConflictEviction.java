package dev.marmot.sqlite.file.kept;

import dev.marmot.sqlite.ConflictHead;
import dev.marmot.sqlite.file.bookkeeping.StoredReferences;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Selects and deletes the entries that leave a full conflict table. Stateless. */
public final class ConflictEviction {
  /** Reasons of entries that hold no lost row, in the order in which they are evicted. */
  public static final List<String> NOISE = List.of("EQUAL", "RENUMBERED");

  /** Entries of more than this many bytes are large. The limit of entries bounds the others. */
  static final int LARGE = 1 << 10;

  /** The most that the large entries take in the table together. */
  static final long MAX_LARGE_BYTES = 4 << 20;

  private static final int BATCH_BYTES = 4 << 20;

  private ConflictEviction() {}

  /** The highest position from which entries were removed for good, as stored in the file. */
  public enum Mark {
    /** Entries without a lost row. */
    EVICTED("conflicts-evicted-through"),
    /** Entries of any reason, with their archive file. */
    DISCARDED("conflicts-discarded-through");

    private final String key;

    Mark(String key) {
      this.key = key;
    }

    /** The position; -1 if nothing was removed. */
    public long read(Connection connection) throws SQLException {
      try (Query query =
          new Query(connection, "SELECT value FROM main.__marmot_meta WHERE key=?1")) {
        return query.bind(1, key).number(-1);
      }
    }

    /** Raises the position. In a transaction. */
    public void raise(Connection connection, long position) throws SQLException {
      try (Query query =
          new Query(connection, "INSERT OR REPLACE INTO main.__marmot_meta VALUES(?1,?2)")) {
        query.bind(1, key).bind(2, Math.max(position, read(connection))).update();
      }
    }
  }

  /**
   * The next entries to leave: either all noise or all lost rows, lowest position first. Empty if
   * the table is within its limit.
   */
  public static List<ConflictRow> next(Connection connection, int limit, int batch)
      throws SQLException {
    long excess;
    try (Query count = new Query(connection, "SELECT count(*) FROM main.__marmot_conflict")) {
      excess = Math.min(batch, count.number(0) - limit);
    }
    if (excess <= 0) {
      return List.of();
    }
    for (String reason : NOISE) {
      // Where there is no noise, the index would visit all entries in random order.
      List<ConflictRow> noise =
          oldest(connection, "NOT INDEXED WHERE reason='" + reason + "'", excess, BATCH_BYTES);
      if (!noise.isEmpty()) {
        return noise;
      }
    }
    return oldest(
        connection,
        "WHERE reason NOT IN ('" + String.join("','", NOISE) + "')",
        excess,
        BATCH_BYTES);
  }

  /** The oldest large entries that exceed their limit; empty if there are none. Reads the table. */
  public static List<ConflictRow> nextLarge(Connection connection) throws SQLException {
    String named = StoredReferences.ANY.formatted("image");
    String large = "WHERE (length(image)>%d OR %s)".formatted(LARGE, named);
    // An entry that names a large value exceeds the limit by itself.
    String bytes = "total(iif(%s,%d,length(image)))".formatted(named, 2 * MAX_LARGE_BYTES);
    long excess =
        Statements.number(
                connection, "SELECT %s FROM main.__marmot_conflict %s".formatted(bytes, large))
            - MAX_LARGE_BYTES;
    return excess <= 0
        ? List.of()
        : oldest(connection, large, Integer.MAX_VALUE, Math.min(excess, BATCH_BYTES));
  }

  /** The highest id stays: SQLite would assign it again, and readers that page by id skip it. */
  private static List<ConflictRow> oldest(
      Connection connection, String condition, long most, long maxBytes) throws SQLException {
    List<ConflictRow> rows = new ArrayList<>();
    long[] bytes = {0};
    try (Query query =
        new Query(
            connection,
            "SELECT %s,time,image FROM main.__marmot_conflict %s"
                    .formatted(ConflictLog.HEAD, condition)
                + " AND id<(SELECT max(id) FROM main.__marmot_conflict)"
                + " ORDER BY position,tbl,k LIMIT ?1")) {
      query
          .bind(1, most)
          .whileTrue(
              row -> {
                byte[] image = row.bytes(8);
                rows.add(new ConflictRow(ConflictLog.head(row), row.number(7), image));
                bytes[0] += StoredReferences.in(image).isEmpty() ? image.length : maxBytes;
                return bytes[0] < maxBytes;
              });
    }
    return rows;
  }

  /** Deletes entries; an id that names another entry by now is left alone. In a transaction. */
  public static void delete(Connection connection, List<ConflictRow> rows) throws SQLException {
    try (Query delete =
        new Query(
            connection,
            "DELETE FROM main.__marmot_conflict WHERE id=?1 AND position=?2 AND k=?3")) {
      for (ConflictRow row : rows) {
        ConflictHead head = row.head();
        delete.bind(1, head.id()).bind(2, head.position()).bind(3, head.key().canonical()).update();
      }
    }
  }
}
