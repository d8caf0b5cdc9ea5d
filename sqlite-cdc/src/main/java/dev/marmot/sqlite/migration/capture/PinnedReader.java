package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.ddl.state.Header;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * A connection that reads one state of the file for a while. Its statements stay prepared, since it
 * moves on with every commit. Confined to the pin's lock.
 */
record PinnedReader(
    Connection connection,
    Query begins,
    Query cookie,
    Query userVersion,
    Query applicationId,
    Query ends,
    Query log)
    implements AutoCloseable {

  static PinnedReader open(DatabaseFile file) throws SQLException {
    Connection connection = file.connect();
    boolean done = false;
    try {
      PinnedReader reader =
          new PinnedReader(
              connection,
              new Query(connection, "BEGIN"),
              new Query(connection, "PRAGMA main.schema_version"),
              new Query(connection, "PRAGMA main.user_version"),
              new Query(connection, "PRAGMA main.application_id"),
              new Query(connection, "ROLLBACK"),
              new Query(connection, "PRAGMA main.wal_checkpoint(NOOP)"));
      done = true;
      return reader;
    } finally {
      if (!done) {
        connection.close();
      }
    }
  }

  /** Takes hold of the newest state, and says what its header tells. */
  Header begin() throws SQLException {
    begins.update();
    boolean done = false;
    try {
      Header now =
          new Header(cookie.number(0), (int) userVersion.number(0), (int) applicationId.number(0));
      done = true;
      return now;
    } finally {
      if (!done) {
        end();
      }
    }
  }

  /** Lets the state go. */
  void end() throws SQLException {
    ends.update();
  }

  /**
   * How many frames of the write-ahead log are in use: its file does not get smaller when it starts
   * anew. Outside a transaction.
   */
  long frames() throws SQLException {
    long[] found = {0};
    log.forEach(row -> found[0] = row.number(1));
    return found[0];
  }

  /** Whether checkpoints have copied every frame of the write-ahead log. Outside a transaction. */
  boolean isLogCopied() throws SQLException {
    boolean[] copied = {false};
    log.forEach(row -> copied[0] = row.number(1) == row.number(2));
    return copied[0];
  }

  /** How many frames checkpoints have copied. Outside a transaction. */
  long copiedFrames() throws SQLException {
    long[] found = {0};
    log.forEach(row -> found[0] = row.number(2));
    return found[0];
  }

  /** The connection closes its statements. */
  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
