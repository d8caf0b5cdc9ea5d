package dev.marmot.node.simulation.schema;

import dev.marmot.node.simulation.DurableCopy;
import dev.marmot.node.simulation.oracle.ApplicationClock;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An application that writes rows and migrates at random. All keys that it gives are its own.
 * Confined to the test's thread.
 */
final class RandomApplication implements AutoCloseable {
  private static final List<String> TABLES = List.of("p", "q", "r");
  private static final List<String> COLUMNS = List.of("a", "b", "c", "d");
  private static final List<String> TYPES = List.of("", "INT", "TEXT", "REAL");
  private static final String APPLICATIONS =
      "SELECT name FROM sqlite_schema WHERE type='table' AND name GLOB '?'";

  private final int node;
  private final Path file;

  /** Each application has its own, so the clocks of a cluster differ. */
  private final ApplicationClock clock = new ApplicationClock(1);

  private final RandomGenerator random;
  private final boolean backfills;
  private final Consumer<String> trace;
  private Connection connection;
  private int keys;
  private int values;
  private Supplier<List<String>> prefix = List::of;

  /** What is left of a migration in several transactions. */
  private final Queue<String> begun = new ArrayDeque<>();

  /** Keys that it inserted, and keys that it deleted or dropped with their table, knowing them. */
  final Set<Long> inserted = new TreeSet<>();

  final Set<Long> removed = new HashSet<>();
  private Set<Long> durableInserted = Set.of();
  private Set<Long> durableRemoved = Set.of();

  /**
   * @param backfills whether it fills some of the columns that it adds
   * @param trace is told what is run
   */
  RandomApplication(
      int node, Path file, RandomGenerator random, boolean backfills, Consumer<String> trace)
      throws SQLException {
    this.node = node;
    this.file = file;

    this.random = random;
    this.backfills = backfills;
    this.trace = trace;
    this.connection = connect();
  }

  private Connection connect() throws SQLException {
    Connection opened = clock.install(0, DriverManager.getConnection("jdbc:sqlite:" + file));
    try (Statement statement = opened.createStatement()) {
      statement.execute("PRAGMA journal_mode=WAL");
      statement.execute("PRAGMA synchronous=OFF");
    }
    return opened;
  }

  /** Gives a new file its first table. */
  void create() throws SQLException {
    execute("CREATE TABLE p(id INTEGER PRIMARY KEY, a, b TEXT DEFAULT 'b')");
  }

  /** What is committed now survives a power loss. */
  void synced() {
    new DurableCopy(file).keep();
    durableInserted = Set.copyOf(inserted);
    durableRemoved = Set.copyOf(removed);
  }

  /** The server loses its power, with all that was not synced, and comes back. */
  void losePower() throws SQLException {
    connection.close();
    new DurableCopy(file).restore();
    inserted.retainAll(durableInserted);
    removed.retainAll(durableRemoved);
    begun.clear();
    connection = connect();
  }

  private void execute(String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  /** Each transaction begins with these statements. */
  void prefix(Supplier<List<String>> statements) {
    prefix = statements;
  }

  /** Runs statements in one transaction; all or none. */
  void run(List<String> transaction) throws SQLException {
    trace.accept("n" + node + ": " + String.join("; ", transaction));
    Set<Long> before = visible();
    execute("BEGIN IMMEDIATE");
    try {
      for (String sql : Stream.concat(prefix.get().stream(), transaction.stream()).toList()) {
        execute(sql);
      }
      execute("COMMIT");
    } catch (SQLException e) {
      trace.accept("  refused: " + e.getMessage());
      execute("ROLLBACK");
      begun.clear();
    }
    Set<Long> after = visible();
    after.stream().filter(key -> !before.contains(key)).forEach(inserted::add);
    before.stream().filter(key -> !after.contains(key)).forEach(removed::add);
  }

  /** Drops all triggers, runs a statement, and creates them again, in one transaction. */
  void runWithoutTriggers(String sql) throws SQLException {
    String triggers = " FROM sqlite_schema WHERE type='trigger'";
    List<String> transaction = query("SELECT 'DROP TRIGGER ' || name" + triggers);
    transaction.add(sql);
    transaction.addAll(query("SELECT sql" + triggers));
    run(transaction);
  }

  List<String> query(String sql) throws SQLException {
    List<String> rows = new ArrayList<>();
    try (Statement statement = connection.createStatement();
        ResultSet found = statement.executeQuery(sql)) {
      while (found.next()) {
        rows.add(found.getString(1));
      }
    }
    return rows;
  }

  private <T> T one(List<T> of) {
    return of.get(random.nextInt(of.size()));
  }

  private List<String> columns(String table) throws SQLException {
    return query("SELECT name FROM pragma_table_info('" + table + "') WHERE pk=0");
  }

  private Set<Long> keys(String table) throws SQLException {
    return query("SELECT id FROM \"" + table + "\"").stream()
        .map(Long::valueOf)
        .collect(Collectors.toSet());
  }

  private String value() {
    return random.nextInt(5) == 0 ? "NULL" : "'" + node + "v" + ++values + "'";
  }

  /** A few rows in one transaction. */
  void write() throws SQLException {
    List<String> tables = query(APPLICATIONS);
    if (tables.isEmpty()) {
      return;
    }
    List<String> transaction = new ArrayList<>();
    for (int i = 1 + random.nextInt(3); i > 0; i--) {
      String table = one(tables);
      List<String> columns = columns(table);
      List<Long> known = List.copyOf(new TreeSet<>(keys(table)));
      int what = random.nextInt(6);
      if (what == 0 && !known.isEmpty()) {
        transaction.add("DELETE FROM " + table + " WHERE id=" + one(known));
      } else if (what < 3 && !known.isEmpty() && !columns.isEmpty()) {
        transaction.add(
            "UPDATE OR IGNORE %s SET %s=%s WHERE id=%d"
                .formatted(table, one(columns), value(), one(known)));
      } else {
        long key = ++keys * 10L + node;
        String column = columns.isEmpty() ? "" : "," + one(columns);
        transaction.add(
            "INSERT OR IGNORE INTO %s(id%s) VALUES(%d%s)"
                .formatted(table, column, key, column.isEmpty() ? "" : "," + value()));
      }
    }
    run(transaction);
  }

  private void addColumn(String table, List<String> free) throws SQLException {
    String rest = one(List.of("", " DEFAULT 7", " NOT NULL DEFAULT 'x'"));
    String column = one(free);
    String add = "ALTER TABLE %s ADD COLUMN %s %s%s".formatted(table, column, one(TYPES), rest);
    String fill = "UPDATE %s SET %s=id+%d".formatted(table, column, node);
    run(backfills && random.nextBoolean() ? List.of(add, fill) : List.of(add));
  }

  boolean isMigrating() {
    return !begun.isEmpty();
  }

  /** A migration, mostly in one transaction, or the next step of one that has begun. */
  void migrate() throws SQLException {
    if (isMigrating()) {
      run(List.of(begun.remove()));
      return;
    }
    List<String> tables = query(APPLICATIONS);
    List<String> names = TABLES.stream().filter(name -> !tables.contains(name)).toList();
    if (tables.isEmpty() || (!names.isEmpty() && random.nextInt(6) == 0)) {
      run(List.of("CREATE TABLE " + one(names) + "(id INTEGER PRIMARY KEY, a, b)"));
      return;
    }
    String table = one(tables);
    List<String> columns = columns(table);
    List<String> free = free(columns);
    String alter = "ALTER TABLE " + table;
    switch (random.nextInt(9)) {
      case 0, 1 -> {
        if (!free.isEmpty()) {
          addColumn(table, free);
        }
      }
      case 2 -> {
        if (columns.size() > 1) {
          run(List.of(alter + " DROP COLUMN " + one(columns)));
        }
      }
      case 3 -> {
        if (!columns.isEmpty() && !free.isEmpty()) {
          run(List.of(alter + " RENAME COLUMN " + one(columns) + " TO " + one(free)));
        }
      }
      case 4 -> {
        if (!names.isEmpty()) {
          run(List.of(alter + " RENAME TO " + one(names)));
        }
      }
      case 5 -> {
        if (random.nextInt(3) == 0) {
          run(List.of("DROP TABLE " + table));
        }
      }
      case 6 -> {
        if (!columns.isEmpty()) {
          String index = "i_" + table;
          run(
              query("SELECT name FROM sqlite_schema WHERE name='" + index + "'").isEmpty()
                  ? List.of(
                      "CREATE %s INDEX %s ON %s(%s)"
                          .formatted(
                              random.nextBoolean() ? "UNIQUE" : "", index, table, one(columns)))
                  : List.of("DROP INDEX " + index));
        }
      }
      default -> rebuild(table, columns, free);
    }
  }

  private static List<String> free(List<String> columns) {
    return COLUMNS.stream().filter(name -> !columns.contains(name)).toList();
  }

  /** Begins to make a table anew, unless a migration is under way. */
  void rebuild() throws SQLException {
    List<String> tables = query(APPLICATIONS);
    if (!isMigrating() && !tables.isEmpty()) {
      String table = one(tables);
      rebuild(table, columns(table), free(columns(table)));
    }
  }

  /** As tools do it, with a column that is dropped, renamed, computed, or new. */
  private void rebuild(String table, List<String> columns, List<String> free) throws SQLException {
    List<String> target = new ArrayList<>(List.of("id"));
    List<String> source = new ArrayList<>(List.of("id"));
    List<String> declared = new ArrayList<>(List.of("id INTEGER PRIMARY KEY"));
    for (String column : columns) {
      int what = random.nextInt(8);
      String name =
          what == 0 && !free.isEmpty() && !target.contains(free.get(0)) ? free.get(0) : column;
      if (what != 1) {
        declared.add(name + " " + one(TYPES));
        target.add(name);
        source.add(what == 2 ? value() : column);
      }
    }
    if (free.size() > 1 && random.nextBoolean()) {
      declared.add(free.get(1) + " INT NOT NULL");
      target.add(free.get(1));
      source.add("5");
    }
    List<String> statements =
        List.of(
            "CREATE TABLE new__t(" + String.join(", ", declared) + ")",
            "INSERT INTO new__t(%s) SELECT %s FROM %s WHERE id/10<>%d"
                .formatted(
                    String.join(",", target),
                    String.join(",", source),
                    table,
                    random.nextInt(2 * keys + 2)),
            "DROP TABLE " + table,
            "ALTER TABLE new__t RENAME TO " + table);
    if (random.nextInt(4) == 0) {
      begun.addAll(statements.subList(1, 4)); // some tools commit each statement
      run(statements.subList(0, 1));
    } else {
      run(statements);
    }
  }

  List<String> schema() throws SQLException {
    return query(
        "SELECT "
            + SqlFile.DECLARED
            + " FROM sqlite_schema WHERE sql NOT NULL AND name NOT GLOB '*__marmot_*'"
            + " AND name NOT GLOB 'sqlite_*' ORDER BY type,name");
  }

  List<String> position() throws SQLException {
    return query("SELECT position FROM __marmot_state");
  }

  /** What the application declared, then all its rows. */
  List<String> content() throws SQLException {
    List<String> content = schema();
    for (String table : tables()) {
      String values =
          query("SELECT name FROM pragma_table_info('" + table + "')").stream()
              .map(column -> "quote(\"" + column + "\")")
              .collect(Collectors.joining("||','||"));
      content.addAll(
          query("SELECT '%s: '||%s FROM \"%s\" ORDER BY id".formatted(table, values, table)));
    }
    return content;
  }

  /** All, those included that a merge gave another name. */
  private List<String> tables() throws SQLException {
    return query(
        "SELECT name FROM sqlite_schema WHERE type='table' AND name NOT GLOB '__marmot_*'"
            + " AND name NOT GLOB 'sqlite_*' ORDER BY name");
  }

  /** Tables that are to be exchanged for others, or were. */
  List<String> leftovers() throws SQLException {
    return query(
        "SELECT name FROM sqlite_schema"
            + " WHERE name GLOB '__marmot_new_*' OR name GLOB '__marmot_old_*'");
  }

  Set<Long> visible() throws SQLException {
    Set<Long> keys = new HashSet<>();
    for (String table : tables()) {
      keys.addAll(keys(table));
    }
    return keys;
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
