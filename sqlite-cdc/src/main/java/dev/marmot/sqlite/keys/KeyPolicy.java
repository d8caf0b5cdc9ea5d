package dev.marmot.sqlite.keys;

import dev.marmot.sqlite.db.DatabaseFile;
import dev.marmot.sqlite.db.OwnTable;
import dev.marmot.sqlite.db.Statements;
import dev.marmot.sqlite.db.Waiting;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/**
 * Whether every table whose key SQLite chooses has key blocks, or only those that declare
 * AUTOINCREMENT, as in clusters of format 2 and earlier. The file records it. Stateless.
 */
public final class KeyPolicy {
  /** The key in {@code __marmot_meta}. Snapshots keep it, so new nodes follow their donor. */
  public static final String KEY = "key_blocks";

  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  private KeyPolicy() {}

  public static boolean isForAll(Connection connection) throws SQLException {
    return Statements.number(
                connection,
                "SELECT count(*) FROM pragma_table_info('__marmot_meta','main') WHERE name='key'")
            != 0
        && Statements.number(
                connection, "SELECT count(*) FROM main.__marmot_meta WHERE key='" + KEY + "'")
            != 0;
  }

  /** Records that all tables have blocks. In a transaction. */
  public static void setForAll(Connection connection) throws SQLException {
    OwnTable.META.create(connection);
    Statements.execute(connection, "REPLACE INTO main.__marmot_meta VALUES('" + KEY + "','all')");
  }

  /** The same in a file that no store has open. */
  public static void setForAll(Path database) {
    DatabaseFile file = new DatabaseFile(database, LOCK_WAIT);
    try (Connection connection = file.connect()) {
      if (!isForAll(connection)) {
        var unused =
            Waiting.immediately(
                connection,
                "record an option",
                () -> {
                  setForAll(connection);
                  return true;
                });
      }
    } catch (SQLException e) {
      throw file.explained("open", e);
    }
  }
}
