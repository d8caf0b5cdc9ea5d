package dev.marmot.sqlite.apply;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.sqlite.RowRefusedException;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import java.sql.SQLException;

/**
 * Runs the parts of one transaction of the write connection. Confined to the applier thread.
 *
 * <p>What SQLite refuses besides a single row ends the transaction: everything is rolled back, the
 * pending keys included, and the exception says so. In each method {@code what} completes "cannot
 * ...".
 */
public final class OpenTransaction {
  private final WriteSide side;
  private boolean open = true;

  OpenTransaction(WriteSide side) {
    this.side = side;
  }

  public void run(String what, Action action) {
    get(
        what,
        () -> {
          action.run();
          return true;
        });
  }

  @CanIgnoreReturnValue
  <T> T get(String what, Source<T> source) {
    check(what);
    try {
      return source.get();
    } catch (SQLException e) {
      throw failed(SqliteReplicationException.cannot(what, e));
    } catch (RowRefusedException e) {
      throw e;
    } catch (RuntimeException e) {
      throw failed(e);
    }
  }

  void check(String what) {
    if (!open) {
      throw new IllegalStateException(
          "cannot " + what + ": the transaction is over; begin a new one");
    }
  }

  /** Runs what may be refused for one row only: the transaction goes on without it. */
  void judge(String what, Action action) {
    judge(
        what,
        () -> {
          action.run();
          return true;
        });
  }

  @CanIgnoreReturnValue
  <T> T judge(String what, Source<T> source) {
    return get(
        what,
        () -> {
          try {
            return source.get();
          } catch (SQLException e) {
            if (!SqliteError.refusesRow(e)) {
              throw e;
            }
            throw new RowRefusedException(what, SqliteError.reason(e), e);
          }
        });
  }

  /** Ends the transaction; throw what is returned. */
  RuntimeException failed(RuntimeException failure) {
    try {
      rollback();
    } catch (SqliteReplicationException e) {
      failure.addSuppressed(e);
    }
    return failure;
  }

  void committed() {
    open = false;
    side.merging().end();
  }

  /** Undoes everything, unless the transaction is over. */
  void rollback() {
    if (open) {
      open = false;
      try {
        side.rollback();
      } catch (SQLException e) {
        throw SqliteReplicationException.cannot("roll back the apply transaction", e);
      } finally {
        side.merging().end();
      }
    }
  }

  /** A part that gives nothing back. */
  public interface Action {
    void run() throws SQLException;
  }

  /** A part that gives something back. */
  public interface Source<T> {
    T get() throws SQLException;
  }
}
