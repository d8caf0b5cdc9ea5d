package dev.marmot.sqlite.apply.backup;

import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.triggers.Cleanup;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import dev.marmot.sqlite.schema.VersionPolicy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * The tables of a node's database that Marmot refuses to replicate. Immutable.
 *
 * @param names folded
 * @param refusesVersions see {@link VersionPolicy}
 */
public record LocalTables(Set<String> names, boolean refusesVersions) {
  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  public static LocalTables of(Path database, TablePatterns excluded) {
    DatabaseFile file = new DatabaseFile(database, LOCK_WAIT);
    try (Connection live = file.connect()) {
      return new LocalTables(
          new SchemaReader(excluded).read(live).refusedNames(), VersionPolicy.isRefused(live));
    } catch (SQLException e) {
      throw file.explained("read", e);
    }
  }

  public boolean contains(String table) {
    return names.contains(Sql.fold(table));
  }

  /** Cleans up a scratch copy, and has a store that opens it refuse tables for the same reasons. */
  public void applyTo(Path copy) {
    new Cleanup(new DatabaseFile(copy, LOCK_WAIT)).run();
    VersionPolicy.choose(copy, Optional.of(!refusesVersions));
  }
}
