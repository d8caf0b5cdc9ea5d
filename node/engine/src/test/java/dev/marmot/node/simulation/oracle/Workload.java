package dev.marmot.node.simulation.oracle;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * A kind of application, with its tables. Each row has a unique {@code token}, and node N alone
 * writes the column {@code cN}. A column that is named after a table references that table.
 */
public enum Workload {
  PATCHES(
      "session(id INTEGER PRIMARY KEY, token TEXT, shared, c1, c2, c3)",
      "setting(name TEXT PRIMARY KEY, token TEXT, shared, c1, c2, c3) WITHOUT ROWID"),
  COUNTERS("account(id INTEGER PRIMARY KEY, token TEXT, n INT NOT NULL DEFAULT 0, c1, c2, c3)"),
  CHECKS(
      "stock(id INTEGER PRIMARY KEY, token TEXT, n INT NOT NULL DEFAULT 1 CHECK(n >= 0), c1, c2, c3)",
      // Without a counter, so that only the column group keeps its CHECK.
      "span(id INTEGER PRIMARY KEY, token TEXT, low INT DEFAULT 0, high INT DEFAULT 9, c1, c2, c3,"
          + " CHECK(low <= high))"),
  BULK_INSERTS("item(id INTEGER PRIMARY KEY, token TEXT, c1, c2, c3)"),
  KEYLESS("event(token TEXT, c1, c2, c3)"),
  FOREIGN_KEYS(
      "folder(id INTEGER PRIMARY KEY, token TEXT, c1, c2, c3)",
      "label(name TEXT PRIMARY KEY NOT NULL, token TEXT)",
      "project(id INTEGER PRIMARY KEY, token TEXT,"
          + " folder INT NOT NULL DEFAULT 1 REFERENCES folder ON DELETE RESTRICT, c1, c2, c3)",
      "task(id INTEGER PRIMARY KEY, token TEXT,"
          + " project INT NOT NULL DEFAULT 1 REFERENCES project ON DELETE CASCADE, c1, c2, c3)",
      "note(id INTEGER PRIMARY KEY, token TEXT,"
          + " project INT REFERENCES project ON DELETE SET NULL, c1, c2, c3)",
      "link(task INT REFERENCES task ON DELETE CASCADE,"
          + " name TEXT REFERENCES label ON UPDATE CASCADE, token TEXT, PRIMARY KEY(task, name))"),
  UNIQUE("card(id INTEGER PRIMARY KEY, token TEXT, code TEXT UNIQUE, chosen INT, c1, c2, c3)"),
  /** Changes the other workloads' tables, too, and owns the tables that it creates. */
  SCHEMA("extra(id INTEGER PRIMARY KEY, token TEXT, c1, c2, c3)"),
  VACUUM,
  LARGE_TRANSACTIONS("big(token TEXT PRIMARY KEY, c1, c2, c3) WITHOUT ROWID"),
  /** The driver switches between all writers and a primary. */
  MODE_SWITCHES;

  /** The columns that the cluster must declare as counters. */
  public static final List<String> COUNTER_COLUMNS = List.of("account.n", "stock.n");

  /** Rows of a large transaction: more than a change set holds by default. */
  static final int LARGE_ROWS = 21_000;

  /** Every transaction inserts its token here, which tells whether it has survived. */
  static final String JOURNAL = "journal";

  @SuppressWarnings("ImmutableEnumChecker") // List.of
  private final List<String> declarations;

  Workload(String... declarations) {
    this.declarations = List.of(declarations);
  }

  List<String> tables() {
    return declarations.stream().map(it -> it.substring(0, it.indexOf('('))).toList();
  }

  static Workload of(String table) {
    return Stream.of(values()).filter(it -> it.tables().contains(table)).findAny().orElse(SCHEMA);
  }

  /** A random subset that writes rows. Large transactions are slow, so they are drawn rarely. */
  public static Set<Workload> draw(RandomGenerator random) {
    Set<Workload> drawn = EnumSet.noneOf(Workload.class);
    double share = random.nextDouble(0.2, 1);
    while (drawn.stream().allMatch(it -> it.tables().isEmpty())) {
      Stream.of(values())
          .filter(it -> random.nextDouble() < (it == LARGE_TRANSACTIONS ? share / 16 : share))
          .forEach(drawn::add);
    }
    return drawn;
  }

  /** Creates the tables and their first rows, which are the same in every file. */
  static void create(AppConnection file, Set<Workload> workloads) {
    file.execute("BEGIN; CREATE TABLE journal(token TEXT PRIMARY KEY) WITHOUT ROWID");
    workloads.forEach(workload -> workload.createTables(file));
    file.execute("COMMIT");
  }

  private void createTables(AppConnection file) {
    declarations.forEach(table -> file.execute("CREATE TABLE " + table));
    for (String table : tables()) {
      if (table.equals("label") || table.equals("setting")) {
        file.execute(
            "INSERT INTO %1$s(name, token) VALUES('a', '%1$s1'), ('b', '%1$s2')".formatted(table));
      } else if (!table.equals("link") && this != LARGE_TRANSACTIONS) {
        file.execute(
            "INSERT INTO %1$s(token) VALUES('%1$s1'), ('%1$s2'), ('%1$s3')".formatted(table));
      }
    }
    if (this == UNIQUE) {
      file.execute("CREATE UNIQUE INDEX one_chosen ON card(chosen) WHERE chosen");
    }
  }
}
