package dev.marmot.sqlite.apply.snapshot;

import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.apply.ApplyTarget;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.WalSync;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Set;

/**
 * A copy of a replica that is on its way to a snapshot (docs/internals/protocol.md#install, the
 * donor's part). The copy holds the rows of one position without those that were pending; the
 * ordinary apply code then goes on with it, until every row that was left out has been written by a
 * record. Confined to the thread that made it.
 */
public final class StagedReplica implements AutoCloseable {
  private final Path file;
  private final Connection connection;
  private final StagedStore store;
  private final long[] leftOut;
  private final long[] resent;
  private final long newestSeq;

  private boolean open = true;

  StagedReplica(
      Path file,
      Connection connection,
      StagedStore store,
      long[] leftOut,
      long[] resent,
      long newestSeq) {
    this.newestSeq = newestSeq;
    this.resent = resent;
    this.file = file;
    this.connection = connection;
    this.store = store;
    this.leftOut = leftOut;
  }

  /**
   * The copy. Nothing is pending in it and it is nobody's own: it only applies. Its state's file is
   * the donor's.
   */
  public ApplyTarget store() {
    return store;
  }

  /**
   * {@code RowImage.keyHash} of each row that was left out because it was pending. The copy is
   * complete once a record has written each of them.
   */
  public long[] leftOut() {
    return leftOut.clone();
  }

  /** Those of them whose ordered rows the copy lacks. */
  public Set<Long> unknown() {
    return store.unknown();
  }

  /** Those of them that Marmot only resends: a record of any node replaces such a row for good. */
  public long[] resent() {
    return resent.clone();
  }

  /** The change log of the copy ended at this row, or before it. */
  public long newestSeq() {
    return newestSeq;
  }

  /** Completes the copy; {@link #store} is closed. Call it when the copy is complete, once. */
  public Snapshot seal() {
    if (!open) {
      throw new IllegalStateException("cannot seal the copy: it was discarded; stage a new one");
    }
    try {
      mark();
      List<String> problems = SqliteSnapshot.quickCheck(connection);
      if (!problems.isEmpty()) {
        throw new SqliteReplicationException(
            "cannot seal the copy "
                + file
                + ": it is damaged ("
                + String.join("; ", problems)
                + "); check the database with PRAGMA integrity_check",
            null);
      }
      store.close();
      // Truncated, so without meaning; SQLite leaves it where the lock was exclusive.
      Files.deleteIfExists(file.resolveSibling(file.getFileName() + "-journal"));
      WalSync.force(file);
      Path sealed =
          file.resolveSibling(
              file.getFileName()
                  .toString()
                  .replaceFirst(Staging.STAGED, "snapshot-" + position() + "-"));
      Files.move(file, sealed, StandardCopyOption.ATOMIC_MOVE);
      WalSync.force(sealed.resolveSibling(""));
      open = false;
      return new SqliteSnapshot(sealed, store.state());
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("seal the copy " + file, e);
    } catch (IOException e) {
      throw new SqliteReplicationException(
          "cannot seal the copy " + file + ": " + e.getMessage() + "; check the disk", e);
    }
  }

  private long position() {
    return store.state().position();
  }

  private void mark() throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute("BEGIN");
      statement.execute(Adoption.FORGET_NODE);
      statement.execute(
          "INSERT INTO main.__marmot_meta VALUES('%s','%d')"
              .formatted(SqliteSnapshot.FORMAT_KEY, SqliteSnapshot.FORMAT));
      statement.execute("COMMIT");
      CarriedHistory.seal(connection);
    }
  }

  /** Gives the copy up, unless sealed. */
  @Override
  public void close() {
    if (open) {
      open = false;
      try {
        store.close();
        delete(file);
      } catch (IOException e) {
        throw new SqliteReplicationException(
            "cannot delete the copy " + file + ": " + e.getMessage() + "; delete it by hand", e);
      }
    }
  }

  /** Removes the file and what SQLite may have left beside it. */
  static void delete(Path file) throws IOException {
    for (String suffix : List.of("", "-journal", "-wal", "-shm")) {
      Files.deleteIfExists(file.resolveSibling(file.getFileName() + suffix));
    }
  }
}
