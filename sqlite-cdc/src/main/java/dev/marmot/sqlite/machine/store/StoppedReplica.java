package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.apply.snapshot.Adoption;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.DatabaseFileException;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Statements;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/**
 * What the database of a stopped node records. Unlike {@link SqliteReplicaStore#open}, reading it
 * creates and changes nothing. Immutable.
 *
 * @param cluster id of the cluster that the file belongs to
 * @param mustInstall whether the file waits for a snapshot
 * @param pending changes in the file that are not yet replicated
 */
public record StoppedReplica(
    ReplicaState state, Optional<String> cluster, boolean mustInstall, long pending) {
  /** Why a command cannot use a file or directory of another format, and what to do. */
  public static final String OTHER_FORMAT =
      "it has another format; start the node once with `marmot run`, which upgrades it without"
          + " a quorum, then stop the node and repeat this command";

  private static final Duration LOCK_WAIT = Duration.ofSeconds(2);

  /**
   * Reads a database.
   *
   * @return empty if the file was never replicated
   * @throws DatabaseFileException if it cannot be read, or has storage format 1
   */
  public static Optional<StoppedReplica> read(Path database) {
    DatabaseFile file = new DatabaseFile(database, LOCK_WAIT);
    try (Connection connection = file.connectReadOnly()) {
      Statements.execute(connection, "BEGIN");
      if (!Bookkeeping.exists(connection)) {
        return Optional.empty();
      }
      if (hasFormatOne(connection)) {
        throw new DatabaseFileException("cannot read " + database + ": " + OTHER_FORMAT);
      }
      ReplicaState state = Bookkeeping.load(connection);
      return Optional.of(
          new StoppedReplica(
              state,
              meta(connection, "cluster"),
              meta(connection, Adoption.MUST_INSTALL).isPresent(),
              pending(connection, state)));
    } catch (SQLException e) {
      throw file.explained("read", e);
    }
  }

  private static boolean hasFormatOne(Connection connection) throws SQLException {
    return OwnTable.LAST.exists(connection)
        && Statements.number(
                connection,
                "SELECT count(*) FROM pragma_table_info('__marmot_last') WHERE name='newest_seq'")
            == 0;
  }

  private static Optional<String> meta(Connection connection, String key) throws SQLException {
    return Statements.text(
        connection, "SELECT value FROM main.__marmot_meta WHERE key='" + key + "'");
  }

  private static long pending(Connection connection, ReplicaState state) throws SQLException {
    return Statements.number(
        connection,
        "SELECT count(*) FROM main.__marmot_change_log WHERE seq>" + state.newestOwnSeq());
  }
}
