package dev.marmot.node.simulation.schema;

import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * Draws the statements of migrations as real projects write them, for the schema that a file has.
 * Some of them fail, as real ones do. {@code NOT INDEXED} and {@code id > -1} make an UPDATE visit
 * rows in key order, which otherwise depends on whether the table has triggers. Confined to the
 * test's thread.
 */
final class MigrationScripts {
  /** Cannot run in a transaction. */
  static final String VACUUM = "VACUUM";

  /** The trial commits here and lets everything replicate. */
  static final String SETTLE = "SETTLE";

  /** The statements after this one are one transaction in any case. */
  static final String TOGETHER = "TOGETHER";

  static final List<String> TYPES =
      List.of("", "INT", "TEXT", "REAL", "NUMERIC", "TEXT COLLATE NOCASE");
  private static final List<String> TABLES = List.of("p", "q", "r");
  private static final List<String> COLUMNS = List.of("a", "b", "c", "d", "e", "f");
  private static final List<String> VALUES =
      List.of(
          "NULL",
          "id",
          "id % 3",
          "'v' || id",
          "'V' || (id % 4)",
          "'00' || id",
          "id * 1.5",
          "'same'",
          "id || ' kg'",
          "json_object('x', id)",
          "CASE WHEN id % 2 THEN NULL ELSE 'even' END",
          "x'00ff'");

  private final Random random;
  private final SqlFile plain;
  private final SqlFile replicated;
  private int names;

  /**
   * @param replicated only asked which columns Marmot's triggers name
   */
  MigrationScripts(Random random, SqlFile plain, SqlFile replicated) {
    this.random = random;
    this.plain = plain;
    this.replicated = replicated;
  }

  <T> T one(List<T> of) {
    return of.get(random.nextInt(of.size()));
  }

  String value() {
    return one(VALUES);
  }

  /** Some tables are larger than a change set. */
  List<String> create(String table) {
    int rows =
        random.nextInt(5) == 0
            ? MigratingNode.MANY_ROWS * (1 + random.nextInt(3)) + 20
            : random.nextInt(25);
    return List.of(
        "CREATE TABLE "
            + table
            + one(RebuildScript.KEYS)
                .formatted(
                    "a " + one(TYPES) + ", b " + one(TYPES) + one(List.of("", " DEFAULT 'b'"))),
        "INSERT INTO %s(id, a, b) SELECT id, %s, %s FROM %s"
            .formatted(table, value(), value(), numbers(1, rows)));
  }

  private static String numbers(long first, int count) {
    return "(WITH RECURSIVE n(id) AS (SELECT %d UNION ALL SELECT id + 1 FROM n LIMIT %d) SELECT id FROM n)"
        .formatted(first, count);
  }

  private List<String> columns(String table) throws SQLException {
    return plain.query(
        "SELECT name FROM pragma_table_info('" + table + "') WHERE length(name) = 1 AND NOT pk");
  }

  private List<String> tables() throws SQLException {
    return plain.tables().stream().filter(TABLES::contains).toList();
  }

  /** What the application writes between its migrations. */
  List<String> write() throws SQLException {
    if (tables().isEmpty()) {
      return List.of();
    }
    String table = one(tables());
    String column = one(columns(table));
    // With a BEFORE trigger, SQLite reports a type error for a row that OR IGNORE would have
    // skipped.
    String type =
        plain
            .query(
                "SELECT iif(t.strict AND c.type <> 'ANY', c.type, '') FROM pragma_table_list('%1$s') t, pragma_table_info('%1$s') c WHERE c.name = '%2$s'"
                    .formatted(table, column))
            .get(0);
    String value = type.isEmpty() ? value() : "CAST(" + value() + " AS " + type + ")";
    String some = one(List.of("1", "id % 5 = 1", "id = 2", "id + 0 > 10"));
    return switch (random.nextInt(6)) {
      case 0 -> List.of("DELETE FROM %s WHERE id %% 7 = %d".formatted(table, random.nextInt(7)));
      case 1, 2 ->
          List.of(
              "UPDATE OR %s %s NOT INDEXED SET %s = %s WHERE id > -1 AND %s"
                  .formatted(one(List.of("ABORT", "IGNORE")), table, column, value, some));
      // Rows may take the values that their neighbours had.
      case 3 ->
          List.of(
              "UPDATE %s NOT INDEXED SET %s = -id WHERE id > -1".formatted(table, column),
              "UPDATE %s NOT INDEXED SET %s = id + %d WHERE id > -1"
                  .formatted(table, column, random.nextInt(3)));
      default ->
          List.of(
              "INSERT OR %s INTO %s(id, %s) SELECT id, %s FROM %s"
                  .formatted(
                      one(List.of("IGNORE", "REPLACE")),
                      table,
                      column,
                      value,
                      numbers(1000L + 3L * names++, 3)));
    };
  }

  List<String> migration() throws SQLException {
    List<String> tables = tables();
    List<String> unused = TABLES.stream().filter(name -> !tables.contains(name)).toList();
    if (tables.isEmpty() || (!unused.isEmpty() && random.nextInt(12) == 0)) {
      return create(one(unused));
    }
    String table = one(tables);
    List<String> columns = columns(table);
    List<String> free = COLUMNS.stream().filter(name -> !columns.contains(name)).toList();
    int kind = random.nextInt(20);
    if (kind < 7) {
      return new RebuildScript(this, random, plain, table).statements(columns, free);
    }
    if (kind < 11) {
      return tighten(table, one(columns), free);
    }
    return kind < 17 ? alter(table, columns, free) : other(table, one(columns), unused);
  }

  /**
   * Repairs, fills or deduplicates rows, and then adds an index that the old rows would violate.
   */
  private List<String> tighten(String table, String column, List<String> free) {
    String index = "i" + names++;
    String unique = "CREATE UNIQUE INDEX %s ON %s(%%s)".formatted(index, table);
    String duplicates =
        "id NOT IN (SELECT %s(id) FROM %s GROUP BY %s)"
            .formatted(one(List.of("min", "max")), table, column);
    return switch (random.nextInt(free.isEmpty() ? 4 : 6)) {
      case 0 -> List.of("DELETE FROM " + table + " WHERE " + duplicates, unique.formatted(column));
      case 1 ->
          List.of(
              "UPDATE %s NOT INDEXED SET %s = 'fixed' || id WHERE %s"
                  .formatted(table, column, duplicates),
              unique.formatted(column));
      case 2 ->
          List.of(
              "UPDATE %1$s NOT INDEXED SET %2$s = '{}' WHERE NOT json_valid(%2$s)"
                  .formatted(table, column),
              "CREATE INDEX %s ON %s(json_extract(%s, '$.x'))".formatted(index, table, column));
      case 3 ->
          List.of(
              "UPDATE %s NOT INDEXED SET %s = id WHERE id > -1".formatted(table, column),
              SETTLE,
              unique.formatted(column),
              "REPLACE INTO %s(id, %s) VALUES(%d, 1)".formatted(table, column, 700 + names),
              "UPDATE %s NOT INDEXED SET %s = id WHERE id = %d"
                  .formatted(table, column, 700 + names),
              one(List.of("SELECT 1", "DROP INDEX " + index)));
      default ->
          List.of(
              "ALTER TABLE %s ADD COLUMN %s TEXT NOT NULL DEFAULT ''".formatted(table, free.get(0)),
              "UPDATE %s NOT INDEXED SET %s = 's' || id".formatted(table, free.get(0)),
              unique.formatted(free.get(0)));
    };
  }

  private List<String> alter(String table, List<String> columns, List<String> free)
      throws SQLException {
    String alter = "ALTER TABLE " + table;
    String column = random.nextBoolean() ? columns.get(columns.size() - 1) : one(columns);
    String other = one(columns);
    String declared =
        one(TYPES) + one(List.of("", "", " DEFAULT 7", " DEFAULT 'b'", " NOT NULL DEFAULT 'x'"));
    String rename = alter + " RENAME COLUMN %s TO %s";
    int kind = random.nextInt(8);
    if (kind == 0 || free.isEmpty()) {
      return other.equals(column)
          ? List.of(rename.formatted(column, "tmp"), rename.formatted("tmp", column))
          : List.of(
              rename.formatted(column, "tmp"),
              rename.formatted(other, column),
              rename.formatted("tmp", other));
    }
    String add = "%s ADD COLUMN %s %s".formatted(alter, free.get(0), declared);
    String fill =
        "UPDATE %s NOT INDEXED SET %s = %s WHERE id > -1 AND id %% 4"
            .formatted(table, free.get(0), random.nextBoolean() ? column : value());
    String drop = alter + " DROP COLUMN " + column;
    List<String> unindex =
        plain.query(
            "SELECT DISTINCT 'DROP INDEX ' || l.name FROM pragma_index_list('%s') l, pragma_index_info(l.name) i WHERE l.origin = 'c' AND i.name = '%s'"
                .formatted(table, column));
    if (kind < 3 || isNamedByMarmot(table, column)) {
      return one(
          List.of(
              List.of(add), List.of(add, fill), List.of(rename.formatted(column, free.get(0)))));
    }
    if (!unindex.isEmpty()) {
      return Stream.concat(unindex.stream(), Stream.of(add, fill, drop)).toList();
    }
    String again = "%s ADD COLUMN %s %s".formatted(alter, column, declared);
    if (columns.size() > 1 && random.nextBoolean()) {
      return one(List.of(List.of(drop), List.of(drop, add), List.of(drop, again)));
    }
    return one(
        List.of(
            List.of(add, fill, drop),
            List.of(add, fill, drop, rename.formatted(free.get(0), column)),
            List.of(add, drop)));
  }

  /** A trigger for a UNIQUE index keeps a column that was just renamed from being dropped. */
  private boolean isNamedByMarmot(String table, String column) throws SQLException {
    return !replicated
        .query(
            "SELECT 1 FROM sqlite_schema WHERE name GLOB '__marmot_*_q*' AND tbl_name = '%s' AND sql GLOB '*NEW.\"%2$s\"*' AND sql NOT GLOB '*NULL AS \"%2$s\"*'"
                .formatted(table, column))
        .isEmpty();
  }

  private List<String> other(String table, String column, List<String> unused) throws SQLException {
    List<String> indexes = plain.query("SELECT name FROM sqlite_schema WHERE name GLOB 'i[0-9]*'");
    return switch (random.nextInt(9)) {
      case 0 ->
          List.of(
              unused.isEmpty()
                  ? "DROP TABLE " + table
                  : "ALTER TABLE " + table + " RENAME TO " + unused.get(0));
      case 1 ->
          List.of(
              "CREATE INDEX i%d ON %s(%s)".formatted(names++, table, column),
              "PRAGMA user_version=" + names);
      case 2 -> List.of("DROP VIEW IF EXISTS v", "CREATE VIEW v AS SELECT " + names++);
      case 3 -> List.of(VACUUM);
      case 4 ->
          List.of(
              "CREATE TRIGGER g%d AFTER DELETE ON %s BEGIN SELECT 1; END"
                  .formatted(names++, table));
      case 5, 6 ->
          List.of(
              TOGETHER,
              "PRAGMA writable_schema=ON",
              "UPDATE sqlite_schema SET sql = replace(replace(sql, 'DEFAULT 7', 'DEFAULT 8'), 'DEFAULT ''b''', 'DEFAULT ''c''') WHERE name = '"
                  + table
                  + "'",
              SqlFile.NEXT_SCHEMA_VERSION,
              "PRAGMA writable_schema=RESET");
      default -> List.of(indexes.isEmpty() ? "SELECT 1" : "DROP INDEX " + one(indexes));
    };
  }
}
