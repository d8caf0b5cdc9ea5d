package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.DatabaseSchema.RefusedTable;
import dev.marmot.sqlite.schema.TableReader.Refusal;
import dev.marmot.sqlite.schema.TableSchema.UserTrigger;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * Reads which tables of a file replicate, and how. Thread-safe; the connection is its caller's, in
 * a transaction or not. A table without hooks has the id 0.
 *
 * <p>All readers remember the tables that were read, each with the texts that define it, because a
 * change of the schema seldom concerns more than one.
 */
public final class SchemaReader {
  private static final Pattern FUNCTION = Pattern.compile("[a-z_][a-z0-9_]*");

  /** Beside those of the file's tables, with and without the AUTOINCREMENT that Marmot adds. */
  private static final int MOST_KNOWN = 1_000;

  /** The tables that definitions give, which is so in any file. */
  private static final Map<List<Catalog.Entry>, TableSchema> KNOWN = new ConcurrentHashMap<>();

  /** Those of these definitions that do not depend on SQLite's version. */
  private static final Set<List<Catalog.Entry>> INDEPENDENT = ConcurrentHashMap.newKeySet();

  /** What was read of one text without virtual tables, whose description depends on their rows. */
  private record Results(Map<Source, DatabaseSchema> schemas) {}

  /** All else that such a schema depends on. */
  private record Source(String encoding, boolean refusesVersions, TablePatterns excluded) {}

  private final TablePatterns excluded;

  public SchemaReader() {
    this(TablePatterns.NONE);
  }

  /**
   * Leaves out some tables as if they were not there.
   *
   * @param excluded ordinary and virtual ones
   */
  public SchemaReader(TablePatterns excluded) {
    this.excluded = excluded;
  }

  /** Reads the schema as of one moment. */
  public DatabaseSchema read(Connection connection) throws SQLException {
    // A savepoint is a read transaction of its own, or part of the one that is open.
    Statements.execute(connection, "SAVEPOINT __marmot_schema");
    try {
      return recall(connection);
    } finally {
      Statements.execute(connection, "RELEASE __marmot_schema");
    }
  }

  private DatabaseSchema recall(Connection connection) throws SQLException {
    boolean refusesVersions = VersionPolicy.isRefused(connection);
    Map<Source, DatabaseSchema> results =
        SchemaText.of(connection)
            .derived(Results.class, _ -> new Results(new ConcurrentHashMap<>()))
            .schemas();
    Source source = new Source(pragma(connection, "encoding"), refusesVersions, excluded);
    DatabaseSchema known = results.get(source);
    if (known != null) {
      long version = Long.parseLong(pragma(connection, "schema_version"));
      return new DatabaseSchema(version, known.encoding(), known.tables(), Map.of(), List.of());
    }
    Catalog catalog = Catalog.read(connection);
    DatabaseSchema schema = readAll(connection, catalog, refusesVersions);
    if (!catalog.hasVirtualTables()
        && schema.refused().isEmpty()) { // an extension can lift a refusal
      results.put(source, schema);
    }
    return schema;
  }

  private DatabaseSchema readAll(Connection connection, Catalog catalog, boolean refusesVersions)
      throws SQLException {
    TableReader reader = new TableReader(connection, catalog);
    Set<String> unknown = unknownModules(connection, catalog);
    Set<String> shadows = catalog.shadows(connection);
    Map<String, TableSchema> tables = new HashMap<>();
    List<RefusedTable> refused = new ArrayList<>();
    Set<String> maintained = new HashSet<>();
    for (String name : catalog.userTables()) {
      if (catalog.virtual(name) || shadows.contains(Sql.fold(name)) || excluded.match(name)) {
        continue;
      }
      try {
        checkNotReserved(name);
        checkNotLock(name, catalog);
        checkNotShadow(name, unknown);
        TableSchema table = table(name, catalog, reader);
        if (refusesVersions) {
          checkVersions(connection, name, catalog);
        }
        tables.put(name, withTriggers(connection, table, catalog, unknown, maintained));
      } catch (Refusal e) {
        refused.add(new RefusedTable(name, String.valueOf(e.getMessage())));
      }
    }
    ForeignKeys.read(connection)
        .link(
            tables,
            Set.copyOf(Autoincrement.tables(connection)),
            catalog.hasKeyBlocks() ? KeyChecks.withoutGaps(connection, tables) : Set.of(),
            catalog.hasKeyBlocks());
    Map<String, TableSchema> documents = documents(connection, catalog, maintained, refused);

    return new DatabaseSchema(
        Long.parseLong(pragma(connection, "schema_version")),
        pragma(connection, "encoding"),
        tables,
        documents,
        refused);
  }

  /** The table without its triggers. */
  private static TableSchema table(String name, Catalog catalog, TableReader reader)
      throws SQLException, Refusal {
    List<Catalog.Entry> definition = catalog.definition(name);
    TableSchema table = KNOWN.get(definition);
    if (table == null) {
      table = reader.read(name);
      if (KNOWN.size() >= MOST_KNOWN + 2 * catalog.userTables().size()) {
        KNOWN.clear();
        INDEPENDENT.clear();
      }
      KNOWN.put(definition, table);
    }
    return table.withId(catalog.hookId(name));
  }

  /** Folded names of the virtual tables whose module this library does not have. */
  private static Set<String> unknownModules(Connection connection, Catalog catalog) {
    Set<String> unknown = new HashSet<>();
    for (String name : catalog.userTables()) {
      if (catalog.virtual(name) && !usable(connection, name)) {
        unknown.add(Sql.fold(name));
      }
    }
    return unknown;
  }

  private static boolean usable(Connection connection, String table) {
    try (var prepared =
        connection.prepareStatement("SELECT 1 FROM " + Sql.quote(table) + " LIMIT 0")) {
      prepared.getMetaData();
      return true;
    } catch (SQLException e) {
      return false;
    }
  }

  private static void checkVersions(Connection connection, String name, Catalog catalog)
      throws SQLException, Refusal {
    List<Catalog.Entry> definition = catalog.definition(name);
    if (!INDEPENDENT.contains(definition)) {
      List<VersionDependence.Dependent> found =
          VersionDependence.declared(connection, name, definition);
      if (!found.isEmpty()) {
        throw new Refusal(found.get(0).refusal());
      }

      INDEPENDENT.add(definition);
    }
  }

  private static void checkNotReserved(String name) throws Refusal {
    if (Sql.isReserved(name)) {
      throw new Refusal(
          "its name begins with __marmot_, as only those of Marmot's own tables may; rename it");
    }
  }

  /** Refused rather than skipped, so that a schema that has the table does not capture a drop. */
  private static void checkNotLock(String name, Catalog catalog) throws Refusal {
    if (LockTables.contains(name) && catalog.hookId(name) == 0) {
      throw new Refusal("it is the lock of a migration tool");
    }
  }

  private static void checkNotShadow(String name, Set<String> unknown) throws Refusal {
    for (String virtual : unknown) {
      if (Sql.fold(name).startsWith(virtual + "_")) {
        throw new Refusal(
            "it looks like a part of the virtual table "
                + virtual
                + ", whose module Marmot does not have; rename it if it is an ordinary table");
      }
    }
  }

  private static TableSchema withTriggers(
      Connection connection,
      TableSchema table,
      Catalog catalog,
      Set<String> unknown,
      Set<String> maintained)
      throws Refusal {
    List<UserTrigger> triggers = new ArrayList<>();
    Set<String> written = new HashSet<>();
    for (Catalog.Entry entry : catalog.userTriggers(table.name())) {
      TriggerSql body = TriggerSql.parse(entry.sql());
      long virtual = body.writes().stream().filter(catalog::virtual).count();
      boolean keep = virtual > 0 && virtual == body.writes().size() && !body.raises();
      if (virtual > 0 && virtual < body.writes().size()) {
        throw new Refusal(
            "its trigger "
                + entry.name()
                + " writes a virtual table and an ordinary one, and only the first must happen"
                + " again on every node; split it into two triggers");
      }
      if (keep) {
        for (String target : body.writes()) {
          if (unknown.contains(target)) {
            throw new Refusal(
                "its trigger "
                    + entry.name()
                    + " writes the virtual table "
                    + target
                    + ", whose module Marmot does not have; exclude the table or drop the trigger");
          }
        }
        written.addAll(body.writes());
      }
      triggers.add(
          new UserTrigger(
              entry.name(),
              entry.sql(),
              body.event(),
              keep,
              keep ? lacks(connection, body) : List.of(),
              keep ? reads(catalog, table.name(), body) : List.of()));
    }
    maintained.addAll(written);
    return table.withTriggers(triggers);
  }

  /** Functions of a trigger that cannot be called here. */
  private static List<String> lacks(Connection connection, TriggerSql trigger) {
    return trigger.calls().stream()
        .filter(name -> FUNCTION.matcher(name).matches() && !callable(connection, name))
        .sorted()
        .toList();
  }

  /** What is no function at all, such as a keyword, fails otherwise than an unknown one. */
  private static boolean callable(Connection connection, String name) {
    try (var prepared = connection.prepareStatement("SELECT " + name + "()")) {
      prepared.getMetaData();
      return true;
    } catch (SQLException e) {
      return !String.valueOf(e.getMessage()).contains("no such function");
    }
  }

  private static List<String> reads(Catalog catalog, String own, TriggerSql trigger) {
    return catalog.userTables().stream()
        .filter(
            name ->
                !catalog.virtual(name)
                    && !Sql.fold(name).equals(Sql.fold(own))
                    && trigger.reads().contains(Sql.fold(name)))
        .toList();
  }

  /** The virtual tables that the application writes itself; adds the others to {@code refused}. */
  private Map<String, TableSchema> documents(
      Connection connection, Catalog catalog, Set<String> maintained, List<RefusedTable> refused)
      throws SQLException {
    Map<String, TableSchema> documents = new HashMap<>();
    for (String name : catalog.userTables()) {
      if (catalog.virtual(name) && !maintained.contains(Sql.fold(name)) && !excluded.match(name)) {
        try {
          checkNotReserved(name);
          documents.put(name, DocumentTables.read(connection, catalog, name));
        } catch (Refusal e) {
          refused.add(new RefusedTable(name, String.valueOf(e.getMessage())));
        }
      }
    }
    return documents;
  }

  private static String pragma(Connection connection, String name) throws SQLException {
    return Statements.text(connection, "PRAGMA main." + name).orElseThrow();
  }
}
