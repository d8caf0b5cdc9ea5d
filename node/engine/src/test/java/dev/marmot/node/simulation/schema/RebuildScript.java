package dev.marmot.node.simulation.schema;

import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;

/** Draws the statements of one table rebuild. Confined to the test's thread. */
final class RebuildScript {
  /** Declarations of a table around its other columns. */
  static final List<String> KEYS =
      List.of(
          "(id INTEGER PRIMARY KEY, %s)",
          "(id INTEGER PRIMARY KEY, %s)",
          "(id TEXT NOT NULL PRIMARY KEY, %s)",
          "(id INT PRIMARY KEY, %s) WITHOUT ROWID",
          "(id INT, %s)",
          "(id INT NOT NULL, w TEXT NOT NULL DEFAULT 'w', %s, PRIMARY KEY(id, w))");

  private final MigrationScripts scripts;
  private final Random random;
  private final SqlFile plain;
  private final String table;
  private final List<String> declared = new ArrayList<>();
  private final List<String> targets = new ArrayList<>(List.of("id"));
  private final List<String> sources = new ArrayList<>(List.of("id"));

  RebuildScript(MigrationScripts scripts, Random random, SqlFile plain, String table) {
    this.scripts = scripts;
    this.random = random;
    this.plain = plain;
    this.table = table;
  }

  /**
   * @param free names that no column has
   */
  List<String> statements(List<String> columns, List<String> free) throws SQLException {
    boolean strict = random.nextInt(5) == 0;
    boolean sameColumns = random.nextInt(4) == 0;
    Deque<String> names = new ArrayDeque<>(free);
    List<String> order = new ArrayList<>(columns);
    if (random.nextInt(5) == 0) {
      Collections.shuffle(order, random);
    }
    for (String column : order) {
      int what = sameColumns ? 2 + random.nextInt(6) : random.nextInt(8);
      if (what != 0 || targets.size() == 1) {
        column(
            what == 1 && !names.isEmpty() ? names.remove() : column,
            what == 2 ? scripts.one(List.of(scripts.value(), "upper(" + column + ")")) : column,
            strict);
      }
    }
    if (!names.isEmpty() && random.nextBoolean()) {
      column(names.remove(), scripts.value(), strict);
    }
    String old = plain.query("SELECT sql FROM sqlite_schema WHERE name = '" + table + "'").get(0);
    String key = sameColumns || random.nextInt(6) > 0 ? keyOf(old) : scripts.one(KEYS);
    String text =
        key.formatted(String.join(", ", declared))
            + (strict ? key.endsWith("ROWID") ? ", STRICT" : " STRICT" : "");
    return copy(text, sameColumns);
  }

  private static String keyOf(String sql) {
    return KEYS.stream()
        .filter(key -> sql.contains(key.substring(0, key.indexOf("%s"))))
        .findFirst()
        .orElseThrow();
  }

  private void column(String name, String source, boolean strict) {
    String type = scripts.one(strict ? List.of("INT", "TEXT", "ANY") : MigrationScripts.TYPES);
    String value = source;
    String constraint = "";
    switch (random.nextInt(12)) {
      case 0, 1 -> {
        constraint = " NOT NULL";
        value = "ifnull(" + source + ", " + scripts.one(List.of("0", "''", "id")) + ")";
      }
      case 2 -> {
        constraint = " UNIQUE";
        value = scripts.one(List.of("id", "id + 1"));
      }
      case 3 -> constraint = " UNIQUE" + scripts.one(List.of("", " ON CONFLICT IGNORE"));
      case 4 -> constraint = " DEFAULT 7";
      default -> {}
    }
    declared.add(name + " " + type + constraint);
    targets.add(name);
    sources.add(strict && !type.equals("ANY") ? "CAST(" + value + " AS " + type + ")" : value);
  }

  /**
   * In the ways of older tools, of Sequelize, of Django and Alembic, and of SQLite's twelve steps.
   */
  private List<String> copy(String text, boolean sameColumns) {
    String insert =
        "INSERT INTO %%s(%s) SELECT %s FROM %%s WHERE %s ORDER BY id"
            .formatted(
                String.join(", ", targets),
                String.join(", ", sources).replace("%", "%%"),
                scripts.one(List.of("1", "1", "id %% 6")));
    String spare = table + "_backup";
    List<String> statements = new ArrayList<>(List.of("DROP TABLE IF EXISTS " + spare));
    int way = random.nextInt(5);
    if (way == 0) {
      statements.addAll(
          List.of(
              "ALTER TABLE " + table + " RENAME TO " + spare,
              "CREATE TABLE " + table + text,
              insert.formatted(table, spare),
              "DROP TABLE " + spare));
    } else if (way == 1) {
      statements.addAll(
          List.of(
              "CREATE TABLE " + spare + text,
              insert.formatted(spare, table),
              "DROP TABLE " + table,
              "CREATE TABLE " + table + text,
              "INSERT INTO " + table + " SELECT * FROM " + spare,
              "DROP TABLE " + spare));
    } else {
      statements.addAll(List.of("CREATE TABLE " + spare + text, insert.formatted(spare, table)));
      statements.addAll(
          sameColumns
              ? List.of(
                  MigrationScripts.TOGETHER,
                  SqlFile.SAVE_TRIGGERS + table,
                  "DROP TABLE " + table,
                  "ALTER TABLE " + spare + " RENAME TO " + table,
                  SqlFile.RESTORE_TRIGGERS)
              : List.of("DROP TABLE " + table, "ALTER TABLE " + spare + " RENAME TO " + table));
    }
    return statements;
  }
}
