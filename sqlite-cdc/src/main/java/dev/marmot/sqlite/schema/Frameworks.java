package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * What the tables of a file tell about its application. Immutable.
 *
 * @param queuesAndLocks each names a table, and what only one node may decide in it
 * @param caches the tables that have the very columns of a framework's cache
 * @param wideKeys the framework, if it is known to read keys as 64-bit integers
 */
public record Frameworks(
    List<String> queuesAndLocks, List<String> caches, Optional<String> wideKeys) {
  private static final Duration LOCK_WAIT = Duration.ofSeconds(2);

  /** The first one that fits a table names it. A table's name may have a prefix. */
  private static final List<Sign> SIGNS =
      List.of(
          Sign.of("Solid Queue", "solid_queue_.+"),
          Sign.of("Delayed Job", "delayed_jobs"),
          Sign.of("GoodJob", "good_jobs"),
          Sign.of("Django Q", "django_q_(ormq|schedule|task)"),
          Sign.of("Django Tasks", "dbtaskresult"),
          Sign.of("Django Background Tasks", "background_task"),
          Sign.of("Celery", "(dj)?kombu_message|django_celery_beat_periodictask"),
          Sign.of("Huey", "task", "queue", "data", "priority"),
          Sign.of("APScheduler", "apscheduler_jobs"),
          Sign.of("Laravel's queue", ".+", "queue", "payload", "reserved_at"),
          Sign.of("Laravel's locks", "cache_locks"),
          Sign.of("Symfony Messenger", "messenger_messages"),
          Sign.of("Symfony Lock", "lock_keys", "key_id"),
          Sign.of("Oban", "oban_jobs"),
          Sign.of("River", "river_job"),
          Sign.of("goqite", "goqite"),
          Sign.of("Quartz", "qrtz_locks"),
          Sign.of("JobRunr", "jobrunr_jobs"),
          Sign.of("ShedLock", "shedlock"),
          Sign.of("lock_version", ".+", "lock_version"),
          Sign.of("locked_by", ".+", "locked_by", "locked_at"));

  private static final List<Sign> CACHES =
      List.of(
          Sign.of("Django", ".+", "cache_key", "value", "expires"),
          Sign.of("Laravel", "cache", "key", "value", "expiration"),
          Sign.of(
              "Solid Cache",
              "solid_cache_entries",
              "id",
              "key",
              "value",
              "created_at",
              "key_hash",
              "byte_size"),
          Sign.of("Symfony", "cache_items", "item_id", "item_data", "item_lifetime", "item_time"));

  /**
   * Django declares every key as integer, but a reference to a BigAutoField as bigint. Its own
   * tables never have one.
   */
  private static final String DJANGO_HAS_WIDE_KEYS =
      """
      SELECT ifnull(max(c.type LIKE 'bigint'), 1)
      FROM sqlite_schema t, pragma_foreign_key_list(t.name) f, pragma_table_info(t.name) c
      WHERE t.type='table' AND t.rootpage>0 AND c.name=f."from" AND c.type LIKE '%int%'
        AND f."table" NOT GLOB 'auth_*' AND f."table" NOT GLOB 'django_*'
      """;

  /** Other tools have a table of that name, with other columns or types. */
  private static final String HAS_RAILS_VERSIONS =
      "SELECT count(*)=1 AND min(name='version' AND type LIKE 'varchar') FROM pragma_table_info('schema_migrations')";

  private record Sign(String name, Pattern table, List<String> columns) {
    static Sign of(String name, String table, String... columns) {
      return new Sign(name, Pattern.compile("(.+_)?(" + table + ")"), List.of(columns));
    }

    boolean fits(String candidate, Set<String> present) {
      return present.containsAll(columns) && table.matcher(Sql.fold(candidate)).matches();
    }
  }

  /**
   * Writes nothing to the file.
   *
   * @param replicated the tables in which to look for queues and locks
   */
  public static Frameworks of(Path database, List<String> replicated) {
    DatabaseFile file = new DatabaseFile(database, LOCK_WAIT);
    try (Connection connection = file.connectReadOnly()) {
      Map<String, String> found = new LinkedHashMap<>();
      List<String> caches = new ArrayList<>();
      for (String table : replicated) {
        Set<String> columns = columns(connection, table);
        if (CACHES.stream()
            .anyMatch(
                sign -> sign.fits(table, columns) && sign.columns().size() == columns.size())) {
          caches.add(table);
        }
        SIGNS.stream()
            .filter(sign -> sign.fits(table, columns))
            .findFirst()
            .ifPresent(sign -> found.putIfAbsent(sign.name(), table + " (" + sign.name() + ")"));
      }
      return new Frameworks(
          List.copyOf(found.values()),
          List.copyOf(caches),
          replicated.isEmpty() ? Optional.empty() : withWideKeys(connection));
    } catch (SQLException e) {
      throw file.explained("examine", e);
    }
  }

  /** Rails gives an integer column of SQLite eight bytes. */
  private static Optional<String> withWideKeys(Connection connection) throws SQLException {
    if (!columns(connection, "django_migrations").isEmpty()) {
      return Statements.number(connection, DJANGO_HAS_WIDE_KEYS) == 1
          ? Optional.of("Django")
          : Optional.empty();
    }
    return !columns(connection, "ar_internal_metadata").isEmpty()
            || Statements.number(connection, HAS_RAILS_VERSIONS) == 1
        ? Optional.of("Rails")
        : Optional.empty();
  }

  private static Set<String> columns(Connection connection, String table) throws SQLException {
    Set<String> names = new HashSet<>();
    try (Query query = new Query(connection, "SELECT name FROM pragma_table_info(?1)")) {
      query.bind(1, table).forEach(row -> names.add(Sql.fold(row.text(0))));
    }
    return names;
  }
}
