package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.db.Query;
import dev.marmot.sqlite.db.Waiting;
import java.sql.Connection;
import java.sql.SQLException;

/** Begins the transactions of the write connection. Confined to the applier thread. */
public final class WriteLock {
  private final Query begin;
  private Meanwhile meanwhile = () -> {};

  WriteLock(Connection connection) throws SQLException {
    this.begin = new Query(connection, "BEGIN IMMEDIATE");
  }

  /** What may help whoever has the lock to get done. */
  public interface Meanwhile {
    void run() throws SQLException;
  }

  /** Has it done each time that the connection's busy timeout was not enough. */
  public void whileWaiting(Meanwhile help) {
    meanwhile = help;
  }

  /** Waits as long as it takes. */
  void take() throws SQLException {
    while (true) {
      try {
        begin.update();
        return;
      } catch (SQLException e) {
        Waiting.orThrow(e, "begin the apply transaction");
      }
      meanwhile.run();
    }
  }
}
