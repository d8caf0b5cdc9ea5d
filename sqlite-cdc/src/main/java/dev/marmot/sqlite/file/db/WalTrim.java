package dev.marmot.sqlite.file.db;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;

/**
 * Cuts back a WAL that a long reader or a large transaction left behind: SQLite uses it again from
 * its start but never makes it smaller. Confined to the applier thread.
 *
 * <p>SQLite cuts under the write lock, and a file system may take seconds to free a gigabyte. So a
 * very large log goes piece by piece.
 */
public final class WalTrim {
  public static final long MOST_BYTES = 32 << 20;
  private static final long PIECE_BYTES = 64 << 20;
  private static final long EVERY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final Connection connection;
  private final Checkpoints checkpoints;
  private final Path wal;
  private long notBefore = System.nanoTime();

  /**
   * Takes the connection's checkpoints over from SQLite.
   *
   * @param connection outside a transaction whenever {@link #run} is called
   * @param moveReader as for {@link Checkpoints#of}
   */
  public WalTrim(Connection connection, Path wal, Runnable moveReader, Checkpoints.Commit commit)
      throws SQLException {
    Statements.execute(connection, "PRAGMA wal_autocheckpoint=0");
    this.connection = connection;
    this.checkpoints = new Checkpoints(connection, moveReader, commit);
    this.wal = wal;
  }

  /** Call after each commit. Does no more than the usual checkpoints while the WAL is small. */
  public void run() throws SQLException {
    checkpoints.run();
    if (System.nanoTime() - notBefore < 0 || size() <= MOST_BYTES) {
      return;
    }
    notBefore = System.nanoTime() + EVERY_NANOS;
    if (checkpoints.copyAll(true)) {
      cutTo(Math.max(0, size() - PIECE_BYTES));
    }
  }

  /** The commit that starts the log anew keeps the limit. */
  private void cutTo(long bytes) throws SQLException {
    Statements.execute(connection, "PRAGMA main.journal_size_limit=" + bytes);
    try {
      checkpoints.restart(false);
    } finally {
      Statements.execute(connection, "PRAGMA main.journal_size_limit=-1");
    }
  }

  private long size() {
    try {
      return Files.size(wal);
    } catch (IOException e) {
      return 0; // only the size: whoever needs the file will say what is wrong with it
    }
  }
}
