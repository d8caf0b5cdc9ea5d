package dev.marmot.sqlite.schema;

import java.util.Map;
import java.util.Optional;

/**
 * Tables in which migration tools lock one file. They do not replicate: an asynchronous copy of a
 * lock excludes no other node, and Liquibase fails when a trigger adds to its update count. Each of
 * these tools creates its table and row where they are missing. Pure.
 *
 * <p>A lock table that has Marmot's triggers keeps replicating until it is dropped, because nodes
 * of the release that installed them send and compare its rows.
 */
public final class LockTables {
  private static final Map<String, String> TOOLS =
      Map.of(
          "databasechangeloglock", "Liquibase",
          "knex_migrations_lock", "Knex",
          "__efmigrationslock", "Entity Framework");

  private LockTables() {}

  /** The tool whose lock table has this name. */
  public static Optional<String> owner(String table) {
    return Optional.ofNullable(TOOLS.get(Sql.fold(table)));
  }

  public static boolean contains(String table) {
    return owner(table).isPresent();
  }
}
