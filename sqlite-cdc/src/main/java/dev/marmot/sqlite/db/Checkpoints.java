package dev.marmot.sqlite.db;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * Copies what one connection commits from the write-ahead log into the database, when there is as
 * much as SQLite lets gather. SQLite would do it by itself before COMMIT returns: then nobody could
 * tell for how long the write lock was held. Confined to the applier thread.
 *
 * <p>The log starts anew only when a writer finds all of it copied, and nobody reading it
 * (sqlite.org/wal.html, section 2.2). Beside an application that commits during each checkpoint
 * that never happens by itself, so the last pages of a long log are copied under the write lock.
 */
public final class Checkpoints {
  private static final long MOST_PAGES = 1_000;
  private static final long LONG_LOG_PAGES = 4 * MOST_PAGES;

  private final Connection connection;
  private final Runnable moveReader;
  private final Query look;
  private final Query copy;
  private long pages;
  private long copied;

  private Checkpoints(Connection connection, Runnable moveReader) throws SQLException {
    this.connection = connection;
    this.moveReader = moveReader;
    this.look = new Query(connection, "PRAGMA main.wal_checkpoint(NOOP)");
    this.copy = new Query(connection, "PRAGMA main.wal_checkpoint(PASSIVE)");
  }

  /**
   * Leaves SQLite's automatic checkpoints as they are: the caller may not see every commit.
   *
   * @param moveReader lets the read transaction that Marmot keeps open begin anew
   */
  public static Checkpoints of(Connection connection, Runnable moveReader) throws SQLException {
    return new Checkpoints(connection, moveReader);
  }

  /** Call after each commit, or the application's next one will do it. Waits for nobody. */
  public void run() throws SQLException {
    look();
    if (pages >= LONG_LOG_PAGES) {
      var unused = copyAll();
    } else if (pages >= MOST_PAGES) {
      var unused = copy.number(0);
    }
  }

  /** Lets the next writer start the log anew; false where a reader or a writer is in the way. */
  boolean copyAll() throws SQLException {
    moveReader.run();
    var unused = copy.number(0);
    moveReader.run();
    look();
    if (pages == copied) {
      return pages >= 0;
    }
    boolean all = pages - copied < MOST_PAGES && locked("FULL");
    moveReader.run(); // who begins when all is copied does not read the log
    return all;
  }

  /** A checkpoint of a mode that takes the write lock; false if it would have had to wait. */
  boolean locked(String mode) throws SQLException {
    return unlessBusy(
        () -> Statements.number(connection, "PRAGMA main.wal_checkpoint(" + mode + ")") == 0);
  }

  /** Does something on the connection without waiting for a lock; false if it met one. */
  boolean unlessBusy(Waiting.Action<Boolean> action) throws SQLException {
    long millis = Statements.number(connection, "PRAGMA busy_timeout");
    Statements.execute(connection, "PRAGMA busy_timeout=0");
    try {
      return action.run();
    } catch (SQLException e) {
      if (SqliteError.isBusy(e)) {
        return false;
      }
      throw e;
    } finally {
      Statements.execute(connection, "PRAGMA busy_timeout=" + millis);
    }
  }

  private void look() throws SQLException {
    look.forEach(
        row -> {
          pages = row.number(1);
          copied = row.number(2);
        });
  }
}
