package dev.marmot.sqlite.file.triggers;

import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.Catalog;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Brings the hooks of a file in step with its schema. Thread-safe; the connection is its caller's.
 *
 * <p>A table is known by the number in the names of the triggers on it, never by its own name:
 * triggers follow a renamed table and die with a dropped one. The number is kept while at least one
 * trigger on the table still logs the same key; otherwise the table counts as new, and what is left
 * in the change log under the old number belongs to no table.
 */
public final class Hooks {
  /** Number in the change log that never belongs to a table. */
  public static final long NO_TABLE = 0;

  /** End of the name of the one hook that is an index. */
  private static final String KEEP = "_keep";

  private final SchemaReader reader;
  private final Moment first;
  private final Gaps gaps;
  private final KeyBlocks blocks;
  private final Map<TableSchema, Map<String, String>> texts = new ConcurrentHashMap<>();

  public Hooks(SchemaReader reader) {
    this(reader, () -> {}, Gaps.LOGGED);
  }

  /**
   * @param first told at the very first install, while nobody else can write: every write before it
   *     is unlogged, every later one is logged. Perhaps told again, when that install was undone
   */
  public Hooks(SchemaReader reader, Moment first, Gaps gaps) {
    this(reader, first, gaps, KeyBlocks.UNCHANGED);
  }

  /** The same for a node's own file. */
  public Hooks(SchemaReader reader, Moment first, Gaps gaps, KeyBlocks blocks) {
    this.blocks = blocks;
    this.reader = reader;
    this.first = first;
    this.gaps = gaps;
  }

  /** What becomes of the rows of a table that changed while nobody logged them. */
  public enum Gaps {
    /** All keys of the table are logged, since any row may have changed. */
    LOGGED,
    /**
     * Nothing: somebody else finds out which rows changed. The table gets another number, by which
     * he knows that he has to.
     */
    COMPARED
  }

  /** The moment from which on a file's writes are logged. */
  @FunctionalInterface
  public interface Moment {
    void reached() throws SQLException;
  }

  /**
   * Installs what is missing, replaces what is outdated, removes what no longer belongs, in one
   * transaction. Does nothing when all is as it should be.
   *
   * @param connection outside a transaction
   * @param replicating the file has been replicated before: the keys of tables whose writes nobody
   *     logged so far are logged now. False at the very first install, when the files are equal
   * @param seqFloor newest change log row that was ever used; a change log that the application
   *     dropped begins behind it
   */
  public Installed install(Connection connection, boolean replicating, long seqFloor)
      throws SQLException {
    return install(connection, replicating, seqFloor, (before, after) -> {});
  }

  /** Notes a new schema version under which all tables are logged as they were before. */
  @FunctionalInterface
  public interface Renewal {
    /** Runs in the installation's transaction. */
    void note(long versionBefore, long versionAfter) throws SQLException;
  }

  /** The same, and tells of an installation that has given no table another number. */
  public Installed install(
      Connection connection, boolean replicating, long seqFloor, Renewal renewal)
      throws SQLException {
    Installed seen = read(connection);
    if (current(connection, seen.schema())) {
      return seen; // without taking the write lock
    }
    Run run = new Run(connection, replicating, Map.of());
    run.execute("BEGIN IMMEDIATE");
    boolean done = false;
    try {
      long version = version(connection);
      Map<String, Long> numbers = numbers(connection);
      Installed installed =
          run.install(
              seqFloor, replicating ? KeyBlocks.Cause.APPLICATION : KeyBlocks.Cause.FIRST_START);
      if (installed.changed() && numbers.equals(numbers(connection))) {
        renewal.note(version, version(connection));
      }
      if (installed.changed() && !replicating) {
        first.reached();
      }
      run.execute(installed.changed() ? "COMMIT" : "ROLLBACK");
      done = true;
      return installed;
    } finally {
      if (!done) {
        run.rollback();
      }
    }
  }

  private static long version(Connection connection) throws SQLException {
    return Statements.number(connection, "PRAGMA main.schema_version");
  }

  /** The schema as it is, without installing anything. */
  public Installed read(Connection connection) throws SQLException {
    return new Installed(reader.read(connection), List.of(), List.of(), 0, false);
  }

  /** The numbers of all tables with hooks, by their names in lower case (ASCII). */
  public static Map<String, Long> numbers(Connection connection) throws SQLException {
    return Catalog.read(connection).hookIds();
  }

  /**
   * Completes the hooks after Marmot itself changed the schema, in the same transaction. No key is
   * logged.
   *
   * @param numbers of tables that were logged before, by their present names in lower case (ASCII):
   *     they keep them, and with them what is in the change log
   */
  public Installed renew(Connection connection, Map<String, Long> numbers) throws SQLException {
    return new Run(connection, false, numbers).install(0, KeyBlocks.Cause.REPLICATION);
  }

  /** The same after the application changed the schema. */
  public Installed adopt(Connection connection) throws SQLException {
    return new Run(connection, false, Map.of()).install(0, KeyBlocks.Cause.APPLICATION);
  }

  public KeyBlocks blocks() {
    return blocks;
  }

  /**
   * Whether the schema is the file's present one and all its hooks are in place. Cheap enough for
   * every change of the schema, not for every wake: compare the schema version first.
   */
  public boolean current(Connection connection, DatabaseSchema schema) throws SQLException {
    if (version(connection) != schema.version()) {
      return false;
    }
    int widest = schema.tables().values().stream().mapToInt(HookSql::keySize).max().orElse(1);
    Census census = Census.read(connection);
    return HookTables.keyColumns(connection) >= widest
        && folded(schema).containsAll(census.tables())
        && schema.tables().values().stream()
            .allMatch(t -> t.id() > 0 && census.matches(t.name(), text(t)))
        && blocks.current(connection, schema);
  }

  /** The texts of a table's hooks; most tables are as they were when they were last asked for. */
  private Map<String, String> text(TableSchema table) {
    return texts.computeIfAbsent(table, t -> Collections.unmodifiableMap(HookSql.of(t)));
  }

  private static Set<String> folded(DatabaseSchema schema) {
    return schema.tables().keySet().stream().map(Sql::fold).collect(Collectors.toSet());
  }

  /**
   * What an installation did. Immutable.
   *
   * @param schema the schema as it is now, with the number of each table
   * @param hooked tables whose hooks were created or replaced
   * @param unhooked tables whose hooks were removed because they are not replicated any more
   * @param loggedRows keys of existing rows that were logged
   * @param changed whether the file was written at all
   */
  public record Installed(
      DatabaseSchema schema,
      List<String> hooked,
      List<String> unhooked,
      long loggedRows,
      boolean changed) {
    public Installed {
      hooked = List.copyOf(hooked);
      unhooked = List.copyOf(unhooked);
    }
  }

  /** One installation. Confined to one call. */
  private final class Run {
    private final Connection connection;
    private final boolean replicating;
    private final Map<String, Long> numbers;
    private final List<String> hooked = new ArrayList<>();
    private final List<String> unhooked = new ArrayList<>();
    private final NewTriggers triggers = new NewTriggers();
    private long loggedRows;

    Run(Connection connection, boolean replicating, Map<String, Long> numbers) {
      this.connection = connection;
      this.numbers = numbers;
      this.replicating = replicating;
    }

    Installed install(long seqFloor, KeyBlocks.Cause cause) throws SQLException {
      DatabaseSchema schema = reader.read(connection);
      texts.keySet().retainAll(Set.copyOf(schema.tables().values()));
      if (current(connection, schema)) {
        return new Installed(schema, List.of(), List.of(), 0, false);
      }
      int widest = schema.tables().values().stream().mapToInt(HookSql::keySize).max().orElse(1);
      HookTables own = new HookTables(connection);
      boolean logLost = own.create(widest) && replicating;
      if (logLost && seqFloor > 0) {
        execute(
            "INSERT INTO %s(seq,mark,tbl) VALUES(%d,%s,%d)"
                .formatted(HookSql.LOG, seqFloor + 1, HookSql.MARK, NO_TABLE));
      }
      boolean vouched = TriggerMarker.recreated(connection).isEmpty();
      blocks.declare(connection, schema);
      DatabaseSchema declared = reader.read(connection);
      Census census = Census.read(connection);
      unhook(census, declared);
      for (TableSchema table : byName(declared)) {
        hook(table, census, own, logLost);
      }
      triggers.create(connection);
      if (vouched) {
        TriggerMarker.advance(connection);
      }
      DatabaseSchema now = reader.read(connection);
      blocks.place(connection, schema, now, cause);
      return new Installed(now, hooked, unhooked, loggedRows, true);
    }

    private void unhook(Census census, DatabaseSchema schema) throws SQLException {
      Set<String> gone = new HashSet<>(census.tables());
      gone.removeAll(folded(schema));
      for (String table : gone) {
        drop(census.of(table).keySet());
        unhooked.add(table);
      }
    }

    private void hook(TableSchema table, Census census, HookTables own, boolean logLost)
        throws SQLException {
      Map<String, String> have = census.of(table.name());
      Map<String, String> wanted = table.id() > 0 ? text(table) : Map.of();
      List<String> keyHooks = HookSql.keyHookNames(table.id());
      boolean known = keyHooks.stream().anyMatch(name -> Census.same(have, wanted, name));
      boolean gap = !known || !logEverything(keyHooks, have, table);
      boolean same = known && !(gap && gaps == Gaps.COMPARED);
      TableSchema numbered = same ? table : table.withId(number(table, own));
      change(numbered, have, census.isLate(table.name()));
      if (logLost || (replicating && gap && gaps == Gaps.LOGGED)) {
        loggedRows += update(HookSql.logAllKeys(numbered));
      }
    }

    private long number(TableSchema table, HookTables own) throws SQLException {
      Long number = numbers.get(Sql.fold(table.name()));
      return number == null ? own.nextId() : number;
    }

    /** Whether the hooks log every change; those of other options for keys do, too. */
    private boolean logEverything(
        List<String> keyHooks, Map<String, String> have, TableSchema table) {
      return keyHooks.stream()
          .allMatch(
              name ->
                  Census.same(have, text(table), name)
                      || Stream.of(TableSchema.Numbering.values())
                          .anyMatch(
                              other ->
                                  Census.same(
                                      have,
                                      text(table.withKeys(other, table.references())),
                                      name)));
    }

    /** All triggers are made anew when one of the application's has come behind them. */
    private void change(TableSchema table, Map<String, String> have, boolean late)
        throws SQLException {
      Map<String, String> wanted = text(table);
      Predicate<String> stays =
          name -> Census.same(have, wanted, name) && (!late || name.endsWith(KEEP));
      Map<String, String> create = new LinkedHashMap<>(wanted);
      create.keySet().removeIf(stays);
      Set<String> drop = new HashSet<>(have.keySet());
      drop.removeIf(stays);
      drop(drop);
      for (Map.Entry<String, String> hook : create.entrySet()) {
        if (hook.getKey().endsWith(KEEP)) {
          execute(hook.getValue());
        } else {
          triggers.add(hook.getKey(), table.name(), hook.getValue());
        }
      }
      if (!drop.isEmpty() || !create.isEmpty()) {
        hooked.add(table.name());
      }
    }

    private void drop(Set<String> names) throws SQLException {
      for (String name : names) {
        String kind = name.endsWith(KEEP) ? "INDEX" : "TRIGGER";
        execute("DROP " + kind + " main." + Sql.quote(name));
      }
    }

    private List<TableSchema> byName(DatabaseSchema schema) {
      Function<TableSchema, String> name = TableSchema::name;
      return schema.tables().values().stream().sorted(Comparator.comparing(name)).toList();
    }

    void execute(String sql) throws SQLException {
      try (Statement statement = connection.createStatement()) {
        statement.execute(sql);
      }
    }

    private long update(String sql) throws SQLException {
      try (Statement statement = connection.createStatement()) {
        statement.execute(sql);
        return Statements.number(connection, "SELECT changes()");
      }
    }

    void rollback() {
      try {
        execute("ROLLBACK");
      } catch (SQLException e) {
        // SQLite has rolled back by itself after some errors; the first error is already thrown.
        return;
      }
    }
  }
}
