package dev.marmot.sqlite.file.db;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Copies what one connection commits from the write-ahead log into the database, when there is as
 * much as SQLite lets gather. SQLite would do it by itself before COMMIT returns: then nobody could
 * tell for how long the write lock was held. Confined to the applier thread.
 *
 * <p>The log starts anew only when a writer finds all of it copied, and nobody reading it
 * (sqlite.org/wal.html, section 2.2). Beside an application that commits during each checkpoint
 * that never happens by itself, so the last pages of a long log are copied under the write lock.
 * The {@link RestartGuard} admits that writer only for a moment, so this connection is the writer.
 */
public final class Checkpoints {
  private static final long MOST_PAGES = 1_000;
  private static final long LONG_LOG_PAGES = 4 * MOST_PAGES;

  private final Connection connection;
  private final Runnable moveReader;
  private final Commit commit;
  private final Query look;
  private final Query copy;
  private long pages;
  private long copied;

  /** Runs the commit of a transaction that changes nothing. */
  @FunctionalInterface
  public interface Commit {
    int run(Waiting.Action<Integer> statement) throws SQLException;
  }

  Checkpoints(Connection connection, Runnable moveReader, Commit commit) throws SQLException {
    this.commit = commit;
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
    return new Checkpoints(connection, moveReader, Waiting.Action::run);
  }

  /** Call after each commit, or the application's next one will do it. Waits for nobody. */
  public void run() throws SQLException {
    look();
    if (pages >= MOST_PAGES && copyAll(pages >= LONG_LOG_PAGES)) {
      restart(true);
    }
  }

  /**
   * Copies the whole log; false where a reader or a writer is in the way.
   *
   * @param locking whether the last pages may be copied under the write lock
   */
  boolean copyAll(boolean locking) throws SQLException {
    moveReader.run();
    var unused = copy.number(0);
    moveReader.run();
    look();
    if (pages == copied) {
      return pages >= 0;
    }
    boolean all = locking && pages - copied < MOST_PAGES && unlessBusy(this::copyLocked);
    moveReader.run(); // who begins when all is copied does not read the log
    return all;
  }

  private boolean copyLocked() throws SQLException {
    return Statements.number(connection, "PRAGMA main.wal_checkpoint(FULL)") == 0;
  }

  /**
   * Starts a copied log anew, with a commit that changes nothing.
   *
   * @param polite whether to leave that to the application while it has a transaction open, which
   *     the commit could fail
   */
  void restart(boolean polite) throws SQLException {
    RestartGuard guard = RestartGuard.of(connection);
    guard.allowRestart(Duration.ZERO);
    ApplicationTransactions application = ApplicationTransactions.of(connection);
    if (!(polite && application.anyReading())
        && unlessBusy(() -> commitNothing(() -> polite && application.anyOtherProcessReading()))) {
      guard.follow();
    }
  }

  private boolean commitNothing(BooleanSupplier harms) throws SQLException {
    Statements.execute(connection, "BEGIN IMMEDIATE");
    try (Query end = new Query(connection, "COMMIT")) {
      long same = Statements.number(connection, "PRAGMA main.user_version");
      Statements.execute(connection, "PRAGMA main.user_version=" + same);
      if (harms.getAsBoolean()) {
        return false;
      }
      var unused = commit.run(end::update);
      return true;
    } finally {
      Waiting.undo(connection);
    }
  }

  /** Does something on the connection without waiting for a lock; false if it met one. */
  private boolean unlessBusy(Waiting.Action<Boolean> action) throws SQLException {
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
