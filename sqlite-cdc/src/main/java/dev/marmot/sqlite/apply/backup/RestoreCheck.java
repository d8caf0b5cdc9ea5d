package dev.marmot.sqlite.apply.backup;

import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.bookkeeping.LaterWrites;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;

/** Finds the differences from a restored backup that no later write explains. Immutable. */
public final class RestoreCheck {
  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  private final Path database;
  private final SqliteSnapshot backup;
  private final TablePatterns excluded;
  private final LaterWrites later;
  private final DeclaredObjects restored;

  /** Call when the schema is restored, and the rows are not yet. */
  public RestoreCheck(
      Path database, SqliteSnapshot backup, TablePatterns excluded, LaterWrites later) {
    this.database = database;
    this.backup = backup;
    this.excluded = excluded;
    this.later = later;
    this.restored = declared();
  }

  private DeclaredObjects declared() {
    try (Connection live = new DatabaseFile(database, LOCK_WAIT).connect()) {
      Statements.execute(live, "BEGIN");
      return DeclaredObjects.read(live, excluded);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("read the schema of " + database, e);
    }
  }

  /** Whether an application has changed the schema since. */
  public boolean isMigrated() {
    return !declared().equals(restored);
  }

  /**
   * Counts the differing rows of tables that no application has written since. A later migration
   * explains the rows of its tables.
   *
   * @param catchUp returns when the later writes include all commits so far
   */
  public Map<String, Long> unexplained(Collection<String> tables, Runnable catchUp) {
    return BackupComparison.read(
        database,
        backup,
        excluded,
        comparison -> {
          catchUp.run();
          Map<String, Long> counts = new TreeMap<>();
          for (String table : tables) {
            String name = Sql.fold(table);
            if (comparison.isDeclaredAs(name, restored) && restored.replicates(name)) {
              counts.put(table, comparison.unexplained(restored.group(name).get(0), later));
            }
          }
          return counts;
        });
  }
}
