package dev.marmot.sqlite.apply.snapshot;

import dev.marmot.sqlite.FileFaults;
import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.file.bookkeeping.StoredTerm;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.InheritedRights;
import dev.marmot.sqlite.file.db.Ownership;
import dev.marmot.sqlite.file.db.PageCopy;
import dev.marmot.sqlite.file.db.PrivateFiles;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.WalSync;
import dev.marmot.sqlite.file.document.HashTable;
import dev.marmot.sqlite.file.keys.SentRowids;
import dev.marmot.sqlite.file.settings.ClusterSettings;
import dev.marmot.sqlite.machine.store.StoreFacts;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.VersionPolicy;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;

/** Makes a copy of one node's file the file of another node. Pure functions of files. */
public final class Adoption {
  public static final String MUST_INSTALL = BookkeepingMemory.MUST_INSTALL;

  /** Position of the earliest snapshot that completes a rollback. */
  public static final String ROLLBACK = BookkeepingMemory.ROLLBACK;

  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  /** Deletes what a node has kept in its file and concerns no other. */
  static final String FORGET_NODE =
      "DELETE FROM main.__marmot_meta WHERE key NOT IN ('cluster','%s','%s','%s','%s','%s','%s')"
          .formatted(
              VersionPolicy.POLICY,
              StoredTerm.KEY,
              MergePolicy.KEY,
              MergePhase.KEY,
              ClusterSettings.KEY,
              SentRowids.KEY);

  private Adoption() {}

  /**
   * Gives a file that was copied, or restored from a backup, an identity of its own. What was
   * pending in it is another file's affair: its rows are put right by the installation of a
   * snapshot, which the file needs from now on ({@link StoreFacts#mustInstall}). No store has the
   * file open.
   *
   * @return false when Marmot never was in the file, so that there is nothing to do
   */
  public static boolean adopt(Path database) {
    try (Connection connection = new DatabaseFile(database, LOCK_WAIT).connect();
        Statement statement = connection.createStatement()) {
      if (!Bookkeeping.exists(connection)) {
        return false;
      }
      statement.execute("BEGIN IMMEDIATE");
      HashTable.inheritChanged(connection, new SchemaReader().read(connection));
      long former = Statements.number(connection, "SELECT file FROM main.__marmot_state");
      renew(connection, statement);
      statement.execute(
          "INSERT INTO main.__marmot_meta VALUES('%s','1'),('%s','%s')"
              .formatted(MUST_INSTALL, BookkeepingMemory.FORMER_FILE, former));
      statement.execute("COMMIT");
      return true;
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("adopt " + database, e);
    }
  }

  /** Whether Marmot has been in a file; false when there is none. */
  public static boolean isReplicated(Path database) {
    if (!Files.exists(database)) {
      return false;
    }
    try (Connection connection = new DatabaseFile(database, LOCK_WAIT).connect()) {
      return Bookkeeping.exists(connection);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("look into " + database, e);
    }
  }

  /**
   * Keeps a copy of the file beside it, before its rows are replaced.
   *
   * @return the copy
   */
  public static Path keepAside(Path database, Instant now) {
    Path copy = database.resolveSibling(database.getFileName() + ".before-" + now.getEpochSecond());
    // Page by page: VACUUM INTO cannot read indexes with collations of the application's.
    if (Files.exists(copy)) {
      throw new SqliteReplicationException(
          "cannot keep a copy of " + database + ": there is a file " + copy + "; try again", null);
    }
    try {
      PageCopy.copy(database, PrivateFiles.create(copy));
    } catch (IOException e) {
      throw new SqliteReplicationException(
          "cannot keep a copy of " + database + ": " + FileFaults.advice(e), e);
    }
    return copy;
  }

  private static void renew(Connection connection, Statement statement) throws SQLException {
    try (Query query = new Query(connection, "UPDATE main.__marmot_state SET file=?1")) {
      query.bind(1, new SecureRandom().nextLong()).update();
    }
    Bookkeeping.create(connection, new SecureRandom()); // an older version made fewer tables
    for (String table : List.of("change_log", "skipped", "parked", "hidden")) {
      statement.execute("DELETE FROM main.__marmot_" + table);
    }
    statement.execute(FORGET_NODE);
  }

  /**
   * Makes a database of a snapshot, with an identity of its own. It appears whole, and never in the
   * place of another file. The snapshot is gone then, since copying a large file takes long.
   */
  static void place(Path snapshot, Path target) {
    Path next = target.resolveSibling(target.getFileName() + "." + UUID.randomUUID() + ".new");
    try {
      if (Files.exists(target)) {
        throw new FileAlreadyExistsException(target.toString());
      }
      try {
        InheritedRights.move(snapshot, next);
        Ownership.assignNew(next);
        renew(next);
        WalSync.force(next);
        setOrphansAside(target);
        Files.createLink(target, next);
      } finally {
        StagedReplica.delete(next);
      }
      WalSync.force(target.toAbsolutePath().resolveSibling(""));
    } catch (FileAlreadyExistsException e) {
      throw new SqliteReplicationException(
          "cannot place a snapshot at "
              + target
              + ": there is a file; install the snapshot in it, or move it away",
          e);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("place a snapshot at " + target, e);
    } catch (IOException e) {
      throw new SqliteReplicationException(
          "cannot place a snapshot at " + target + ": " + e + "; check the disk and the path", e);
    }
  }

  private static void renew(Path file) throws SQLException {
    try (Connection connection = new DatabaseFile(file, LOCK_WAIT).connect();
        Statement statement = connection.createStatement()) {
      statement.execute("BEGIN IMMEDIATE");
      renew(connection, statement);
      CarriedHistory.placed(connection);
      statement.execute("COMMIT");
    }
  }

  /** SQLite would take the WAL of a file that is gone for the new file's. */
  private static void setOrphansAside(Path target) throws IOException {
    for (String suffix : List.of("-wal", "-journal", "-shm")) {
      Path orphan = target.resolveSibling(target.getFileName() + suffix);
      if (Files.exists(orphan)) {
        Files.move(
            orphan, orphan.resolveSibling(orphan.getFileName() + ".orphan-" + UUID.randomUUID()));
      }
    }
  }
}
