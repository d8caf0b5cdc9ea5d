package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/**
 * Whether the tables that {@link VersionDependence} finds replicate. The file records it, so that
 * every reader of its schema agrees. Stateless.
 */
public final class VersionPolicy {
  /**
   * The key in {@code __marmot_meta}. Snapshots keep it, so copies and new nodes follow their
   * donor.
   */
  public static final String POLICY = "version_dependent_tables";

  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  private VersionPolicy() {}

  /** Whether such tables are refused in a file. */
  public static boolean isRefused(Connection connection) throws SQLException {
    return policy(connection).filter("refuse"::equals).isPresent();
  }

  /** Whether a file records the opposite of the operator's choice. */
  public static boolean contradicts(Path database, boolean replicate) {
    DatabaseFile file = new DatabaseFile(database, LOCK_WAIT);
    try (Connection connection = file.connect()) {
      return policy(connection).isPresent() && isRefused(connection) == replicate;
    } catch (SQLException e) {
      throw file.explained("open", e);
    }
  }

  private static Optional<String> policy(Connection connection) throws SQLException {
    String columns =
        "SELECT count(*) FROM pragma_table_info('__marmot_meta','main') WHERE name IN ('key','value')";
    return Statements.number(connection, columns) == 2
        ? Statements.text(
            connection, "SELECT value FROM main.__marmot_meta WHERE key='" + POLICY + "'")
        : Optional.empty();
  }

  /**
   * The policy that a file has or gets by default: refusal, unless such a table replicates already.
   */
  public static boolean refusesByDefault(Connection connection) throws SQLException {
    if (policy(connection).isPresent()) {
      return isRefused(connection);
    }
    for (TableSchema table : new SchemaReader().read(connection).tables().values()) {
      if (table.id() > 0 && !VersionDependence.declared(connection, table.name()).isEmpty()) {
        return false;
      }
    }
    return true;
  }

  /**
   * Records the policy in a file that no store has open.
   *
   * @param replicate the operator's choice, if any
   */
  public static void choose(Path database, Optional<Boolean> replicate) {
    DatabaseFile file = new DatabaseFile(database, LOCK_WAIT);
    try (Connection connection = file.connect()) {
      choose(connection, replicate);
    } catch (SQLException e) {
      throw file.explained("open", e);
    }
  }

  private static void choose(Connection connection, Optional<Boolean> replicate)
      throws SQLException {
    boolean refuse = replicate.isPresent() ? !replicate.get() : refusesByDefault(connection);
    String chosen = refuse ? "refuse" : "replicate";
    if (policy(connection).filter(chosen::equals).isEmpty()) {
      var unused =
          Waiting.immediately(
              connection,
              "record an option",
              () -> {
                OwnTable.META.create(connection);
                Statements.execute(
                    connection,
                    "REPLACE INTO main.__marmot_meta VALUES('%s','%s')".formatted(POLICY, chosen));
                return true;
              });
    }
  }
}
