package dev.marmot.sqlite.capture.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.file.bookkeeping.SetBackCheck;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.Waiting;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Checks each committed state of the file for a restore by the backup API and for emptied
 * bookkeeping tables, which it has refilled. Both are ordinary transactions, so the file's
 * attributes do not show them. Thread-safe; callers must not hold the write lock.
 */
final class CommitCheck implements AutoCloseable {
  private final DatabaseFile file;
  private final BookkeepingMemory memory;

  @GuardedBy("this")
  private final Connection connection;

  @GuardedBy("this")
  private final Query dataVersion;

  @GuardedBy("this")
  private final SetBackCheck setBack;

  @GuardedBy("this")
  private long checkedVersion;

  @GuardedBy("this")
  private long lookedVersion;

  @GuardedBy("this")
  private long lookedSeq;

  @GuardedBy("this")
  private long lookedCookie;

  private volatile Commits commits = new Commits(0, 0);
  private volatile boolean committing;
  private volatile boolean ownCommit;

  private CommitCheck(DatabaseFile file, BookkeepingMemory memory, Connection connection)
      throws SQLException {
    this.file = file;
    this.memory = memory;
    this.connection = connection;
    this.dataVersion = new Query(connection, "PRAGMA main.data_version");
    this.setBack = new SetBackCheck(connection, memory);
  }

  static CommitCheck open(DatabaseFile file, BookkeepingMemory memory) throws SQLException {
    Connection connection = file.connect();
    try {
      CommitCheck check = new CommitCheck(file, memory, connection);
      var unused = check.check(true); // the baseline for later checks
      return check;
    } catch (SQLException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  /** Whether there was a commit since the last {@link #look}; false during one of the applier. */
  synchronized boolean hasNewCommit() {
    return !committing && !hasSeenAll();
  }

  synchronized boolean hasSeenAll() {
    try {
      return dataVersion.number(0) == lookedVersion;
    } catch (SQLException e) {
      return false; // the look reports the reason
    }
  }

  void beginOwnCommit() {
    committing = true;
    ownCommit = true;
  }

  /** Counts the present state as seen if the condition, which is tested afterwards, holds. */
  synchronized void skipIf(Waiting.Action<Boolean> condition) throws SQLException {
    long version = dataVersion.number(0);
    if (condition.run()) {
      lookedVersion = version;
    }
  }

  void endOwnCommit() {
    committing = false;
  }

  /** Whether the applier has committed since the last call. Call on one thread only. */
  boolean takeOwnCommit() {
    boolean any = ownCommit;
    ownCommit = committing;
    return any;
  }

  /**
   * Checks the file, and returns whether there was a commit since the last look.
   *
   * @param again also checks a state that has passed before
   */
  boolean look(boolean again) throws SQLException {
    long version = check(again);
    synchronized (this) {
      boolean committed = version != lookedVersion;
      lookedVersion = version;
      long seq = memory.checked().seq();
      long cookie = memory.checkedCookie();
      if (committed) {
        boolean keyless = seq == lookedSeq && cookie == lookedCookie && !committing;
        commits = new Commits(commits.all() + 1, commits.keyless() + (keyless ? 1 : 0));
      }
      lookedSeq = seq;
      lookedCookie = cookie;
      return committed;
    }
  }

  Commits commits() {
    return commits;
  }

  /** Checks the file if it has changed, and returns its {@code data_version}. */
  long version() throws SQLException {
    return check(false);
  }

  private long check(boolean again) throws SQLException {
    while (true) {
      synchronized (this) {
        long version = dataVersion.number(0);
        if ((version == checkedVersion && !again) || !isEmptied()) {
          checkedVersion = version;
          return version;
        }
      }
      // Outside the monitor, because this waits for the write lock.
      try (Connection writing = file.connect()) {
        memory.refill(writing);
      }
    }
  }

  @GuardedBy("this")
  private boolean isEmptied() throws SQLException {
    try {
      return setBack.findsEmptied();
    } catch (SQLException e) {
      if (SqliteError.isStatementFault(e)) {
        return false; // a table was dropped: the next capture or apply creates it, and checks
      }
      throw e;
    }
  }

  @Override
  public synchronized void close() throws SQLException {
    connection.close();
  }
}
