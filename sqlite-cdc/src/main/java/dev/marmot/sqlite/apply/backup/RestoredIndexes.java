package dev.marmot.sqlite.apply.backup;

import dev.marmot.sqlite.apply.backup.DeclaredObjects.Declared;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.TablePatterns;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.UserTrigger;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Search indexes whose triggers cannot follow a restore of their rows. Stateless. */
public final class RestoredIndexes {
  private static final Duration LOCK_WAIT = Duration.ofMillis(250);

  private RestoredIndexes() {}

  /**
   * Whether a table of a backup has triggers for this index, but not for both inserts and deletes.
   */
  public static boolean lacksTriggers(SqliteSnapshot backup, String index) {
    try (Connection file = backup.connect()) {
      for (TableSchema table : new SchemaReader().read(file).tables().values()) {
        Set<UserTrigger.Event> events =
            table.userTriggers().stream()
                .filter(trigger -> trigger.runsOnReplicas() && names(trigger.sql(), index))
                .map(UserTrigger::event)
                .collect(Collectors.toSet());
        if (!events.isEmpty()
            && !events.containsAll(List.of(UserTrigger.Event.INSERT, UserTrigger.Event.DELETE))) {
          return true;
        }
      }
      return false;
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("read the schema of " + backup.path(), e);
    }
  }

  /**
   * Drops them and the triggers that name them, so that a restore creates them anew on all nodes.
   */
  public static void drop(Path database, Set<String> indexes) {
    String what = "drop the search indexes " + indexes;
    try (Connection live = new DatabaseFile(database, LOCK_WAIT).connect()) {
      var unused =
          Waiting.immediately(
              live,
              what,
              () -> {
                for (List<Declared> group :
                    DeclaredObjects.read(live, TablePatterns.NONE).groups().values()) {
                  for (Declared object : group) {
                    if (indexes.stream().anyMatch(index -> isPartOf(object, index))) {
                      Statements.execute(
                          live,
                          "DROP %s main.%s".formatted(object.type(), Sql.quote(object.name())));
                    }
                  }
                }
                return true;
              });
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot(what, e);
    }
  }

  private static boolean isPartOf(Declared object, String index) {
    return object.isTrigger()
        ? names(object.sql(), index)
        : object.isVirtual() && Sql.fold(object.name()).equals(Sql.fold(index));
  }

  private static boolean names(String sql, String index) {
    return SqlTokens.of(sql).stream()
        .anyMatch(token -> token.name() && Sql.fold(token.value()).equals(Sql.fold(index)));
  }
}
