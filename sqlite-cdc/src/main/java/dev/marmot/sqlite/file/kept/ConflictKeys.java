package dev.marmot.sqlite.file.kept;

import dev.marmot.sqlite.ConflictHead;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.db.Query;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;

/**
 * The identity of a conflict log entry: position, key hash, reason and losing node. It does not
 * depend on the schema, because nodes log one entry before or after its table is renamed or
 * dropped. Stateless.
 */
public final class ConflictKeys {
  /** The columns that identify an entry. */
  public static final String IDENTITY = "position,k,reason,losing_origin";

  /**
   * Finds an entry by {@link #IDENTITY}. The index has the table's name between position and key,
   * so the query visits each name that occurs at the position.
   */
  public static final String SAME =
      "SELECT id FROM main.__marmot_conflict WHERE unlikely(position=?1) AND tbl IN ("
          + "WITH RECURSIVE names(name) AS ("
          + "SELECT min(tbl) FROM main.__marmot_conflict WHERE position=?1 UNION ALL"
          + " SELECT (SELECT min(tbl) FROM main.__marmot_conflict WHERE position=?1 AND tbl>name)"
          + " FROM names WHERE name IS NOT NULL) SELECT name FROM names)"
          + " AND k=?2 AND reason=?3 AND losing_origin=?4";

  /** No canonical key, which earlier releases stored, begins with this byte. */
  private static final byte HASHED = (byte) 0xff;

  private ConflictKeys() {}

  /** The value of column {@code k} for an image. */
  public static byte[] of(RowImage image) {
    return ByteBuffer.allocate(1 + Long.BYTES).put(HASHED).putLong(image.keyHash()).array();
  }

  /** The entries that are not in the conflict table of a connection. */
  public static List<ConflictHead> lacking(Connection connection, List<ConflictHead> heads)
      throws SQLException {
    return lacking(connection, heads, head -> 0);
  }

  private static List<ConflictHead> lacking(
      Connection connection, List<ConflictHead> heads, ToIntFunction<ConflictHead> leastWinner)
      throws SQLException {
    List<ConflictHead> lacking = new ArrayList<>();
    try (Query same = new Query(connection, SAME + " AND winning_origin>=?5")) {
      for (ConflictHead head : heads) {
        same.bind(1, head.position()).bind(2, head.key().canonical()).bind(3, head.reason());
        if (same.bind(4, head.losingOrigin()).bind(5, leastWinner.applyAsInt(head)).number(0)
            == 0) {
          lacking.add(head);
        }
      }
    }
    return lacking;
  }

  /** The entries that it lacks, and those for which it names a lower winner. */
  public static List<ConflictHead> lackingOrOutranked(
      Connection connection, List<ConflictHead> heads) throws SQLException {
    return lacking(connection, heads, ConflictHead::winningOrigin);
  }
}
