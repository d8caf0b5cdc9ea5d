package dev.marmot.sqlite.upgrade;

import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.machine.store.Leftovers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts Marmot's tables and triggers in a database or a mirror of format 2 or later, in one
 * transaction. The application may keep writing. Stateless.
 */
public final class FileUpgrade {
  private static final Logger log = LoggerFactory.getLogger(FileUpgrade.class);

  /** SQLITE_CORRUPT and SQLITE_NOTADB. */
  private static final Set<Integer> DAMAGED = Set.of(11, 26);

  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  private FileUpgrade() {}

  /** Changes nothing in a file that is missing, was never replicated, or is converted already. */
  public static void run(Path file) {
    if (!Files.exists(file)) {
      return;
    }
    String what = "upgrade " + file;
    try (Connection connection = new DatabaseFile(file, LOCK_WAIT).connect()) {
      if (Bookkeeping.exists(connection)) {
        Statements.execute(connection, "PRAGMA main.synchronous=FULL");
        var unused =
            Waiting.immediately(
                connection,
                what,
                () -> {
                  convert(connection);
                  return true;
                });
      }
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot(what, e);
    }
  }

  /** The same for a mirror. A damaged one stays as it is, since its node makes it again. */
  public static void ofMirror(Path mirror) {
    try {
      run(mirror);
      MergeUpgrade.ofMirror(mirror);
    } catch (SqliteReplicationException e) {
      if (!(e.getCause() instanceof SQLException cause
          && DAMAGED.contains(cause.getErrorCode() & 0xff))) {
        throw e;
      }
      log.atWarn().addKeyValue("reason", e.getMessage()).log("damaged mirror not upgraded");
    }
  }

  /** Numbers the manifest of a directory, which is all that releases up to 1.2.0 check there. */
  public static void ofManifest(Path file) {
    if (!Files.exists(file)) {
      return;
    }
    try (Connection manifest = new DatabaseFile(file, LOCK_WAIT).connect()) {
      if (Statements.number(manifest, "PRAGMA user_version") == 1) {
        Statements.execute(manifest, "PRAGMA user_version=2");
      }
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("upgrade " + file, e);
    }
  }

  /** Converts a database in the caller's write transaction. */
  public static void convert(Connection connection) throws SQLException {
    Bookkeeping.create(connection, new SecureRandom());
    OlderTexts.rewrite(connection);
    FormerKeyRuns.end(connection);
    OlderConflictKeys.rewrite(connection);
    FormatFiveSpool.convert(connection);
    sendOversizedRows(connection);
  }

  /**
   * Up to format 6, a row above a limit stayed on its node, and its key in the change log. Their
   * table stays: a new schema cookie would look like a rebuild of every table.
   */
  private static void sendOversizedRows(Connection connection) throws SQLException {
    String table = Leftovers.OVERSIZED;
    if (Leftovers.hasOversized(connection)) {
      ChangeLog.logAgain(connection, "SELECT seq FROM main." + table);
      Statements.execute(connection, "DELETE FROM main." + table);
    }
  }
}
