package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.triggers.StandbyTrigger;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Makes the application's writes fail in the file of a node that cannot do so. Stateless. */
public final class StoppedWrites {
  /** SQLite's busy handler would pause for longer and longer, and miss a busy writer's gaps. */
  private static final Duration LOCK_WAIT = Duration.ofMillis(3);

  private static final Duration OPEN_WAIT = Duration.ofMinutes(1);

  private StoppedWrites() {}

  /**
   * Waits for the application's write transaction, however long that is. Leaves a file alone that
   * refuses writes already, or has no change log.
   *
   * @param due asked under the write lock; nothing changes unless it holds
   * @throws dev.marmot.sqlite.file.db.DatabaseFileException if the file cannot be written
   */
  public static void refuse(Path database, String message, BooleanSupplier due) {
    DatabaseFile file = new DatabaseFile(database, OPEN_WAIT);
    try (Connection connection = file.connect()) {
      Statements.execute(connection, "PRAGMA busy_timeout=" + LOCK_WAIT.toMillis());
      var unused =
          Waiting.immediately(
              connection, "refuse writes", () -> due.getAsBoolean() && refuse(connection, message));
    } catch (SQLException e) {
      throw file.explained("refuse writes to", e);
    }
  }

  private static boolean refuse(Connection connection, String message) throws SQLException {
    if (!OwnTable.CHANGE_LOG.exists(connection) || StandbyTrigger.message(connection).isPresent()) {
      return false;
    }
    Header before = Header.read(connection);
    StandbyTrigger.set(connection, Optional.of(message), List.of());
    if (SchemaMemory.load(connection).filter(known -> known.header().equals(before)).isPresent()) {
      SchemaMemory.keepKnown(connection);
    }
    return true;
  }
}
