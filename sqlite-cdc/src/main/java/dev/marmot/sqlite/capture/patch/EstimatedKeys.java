package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * The pending keys whose ordered rows were unknown when a mirror was seeded. Its rows under them
 * already have the pending writes, so as before-images they would hide those writes. Confined to
 * the thread of its connection.
 */
public final class EstimatedKeys {
  private final Query any;
  private final Query one;

  /** Keys are only added before the mirror is opened. */
  private boolean gone;

  EstimatedKeys(Connection mirror) throws SQLException {
    any = new Query(mirror, "SELECT 1 FROM __marmot__estimated LIMIT 1");
    one = new Query(mirror, "SELECT 1 FROM __marmot__estimated WHERE k=?1");
  }

  /** Gives a mirror the table unless it has it, and adds keys. */
  public static void add(Connection mirror, long... keyHashes) throws SQLException {
    Statements.execute(
        mirror, "CREATE TABLE IF NOT EXISTS __marmot__estimated(k INTEGER PRIMARY KEY)");
    try (Query insert = new Query(mirror, "INSERT OR IGNORE INTO __marmot__estimated VALUES(?1)")) {
      for (long keyHash : keyHashes) {
        insert.bind(1, keyHash).update();
      }
    }
  }

  public static boolean anyIn(Connection mirror) throws SQLException {
    return Statements.number(mirror, "SELECT 1 FROM __marmot__estimated LIMIT 1") != 0;
  }

  public static void clear(Connection mirror) throws SQLException {
    Statements.execute(mirror, "DELETE FROM __marmot__estimated");
  }

  boolean contains(long keyHash) throws SQLException {
    gone = gone || any.number(0) == 0;
    return !gone && one.bind(1, keyHash).number(0) != 0;
  }
}
