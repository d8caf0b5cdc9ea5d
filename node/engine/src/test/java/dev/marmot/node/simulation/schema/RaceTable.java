package dev.marmot.node.simulation.schema;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;

/**
 * A generated table and the statements that applications run on it. Column {@code born} never
 * changes, so it tells a row under any key. Immutable.
 *
 * @param parent the table that column {@code ref} references, which may be this one; or empty
 * @param target the column there
 * @param rich whether rows are also replaced, and references and indexes can be unusual
 * @param link how column {@code live} takes part in references
 * @param counts whether column {@code n} is a declared counter, which changes what triggers log
 */
record RaceTable(
    String name,
    Key key,
    String parent,
    String target,
    boolean uniqueCode,
    boolean rich,
    Link link,
    boolean counts,
    String sql) {
  enum Key {
    INTEGER,
    TEXT,
    /** The reference is part of the key. */
    COMPOSITE
  }

  /**
   * References of two columns.
   *
   * @param offered whether others can reference {@code (id, live)} of this table
   * @param used whether this table's reference is {@code (ref, live)}
   */
  record Link(boolean offered, boolean used) {}

  boolean restrictsDeletes() {
    return sql.matches("(?s).*ON DELETE (NO ACTION|RESTRICT).*");
  }

  static final String COLUMNS = "id, ref, code, place, live, n, note, born";

  /** It cannot be computed for one pair of values, which a merge can bring together. */
  private static final String PARTIAL_FUNCTION = "(abs(-9223372036854775807 - (live AND place=3)))";

  private static final List<String> ON_DELETE =
      List.of("NO ACTION", "RESTRICT", "CASCADE", "CASCADE", "SET NULL", "SET DEFAULT");
  private static final List<String> INDEXES =
      List.of(
          "(ref, place)",
          "(ref, place)",
          "(place)",
          "(place) WHERE live",
          "(ref) WHERE live",
          "(lower(code), live)",
          "(code, place)");
  private static final int VALUES = 8;
  private static final String PASSED = "(SELECT id FROM old)";

  static <T> T any(Random random, List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  static RaceTable generate(Random random, List<RaceTable> earlier, boolean rich) {
    String name = "t" + earlier.size();
    boolean uniqueCode = random.nextBoolean();
    List<RaceTable> parents =
        earlier.stream().filter(it -> it.key() != Key.COMPOSITE || it.uniqueCode()).toList();
    RaceTable other = parents.isEmpty() || random.nextInt(5) == 0 ? null : any(random, parents);
    Key key =
        any(
            random,
            List.of(
                Key.INTEGER, Key.INTEGER, Key.TEXT, other == null ? Key.INTEGER : Key.COMPOSITE));
    String parent = other != null ? other.name() : random.nextBoolean() ? name : "";
    boolean byValue =
        other == null
            ? uniqueCode && random.nextInt(4) == 0
            : other.uniqueCode() && (other.key() == Key.COMPOSITE || random.nextInt(3) == 0);
    String target = byValue ? "code" : "id";
    String type = byValue || (other == null ? key : other.key()) == Key.TEXT ? "TEXT" : "INT";
    Link link =
        new Link(
            rich && key != Key.COMPOSITE && random.nextInt(3) == 0,
            other != null && other.link().offered() && !byValue);
    String column = other != null && random.nextBoolean() ? "NOT NULL DEFAULT 1" : "DEFAULT 1";
    String actions =
        parent.isEmpty()
            ? ""
            : " ON DELETE %s ON UPDATE %s"
                .formatted(
                    any(random, ON_DELETE),
                    any(random, List.of("CASCADE", "CASCADE", "NO ACTION")));
    String reference =
        parent.isEmpty() || link.used()
            ? column
            : "%s REFERENCES %s(%s)%s".formatted(column, parent, target, actions);
    String constraints =
        (link.offered() ? ", UNIQUE(id, live)" : "")
            + (link.used()
                ? ", FOREIGN KEY(ref, live) REFERENCES %s(id, live)%s".formatted(parent, actions)
                : "");
    StringBuilder sql =
        new StringBuilder(
            "CREATE TABLE %s(id %s, ref %s %s, code TEXT %s, place INT, live INT, n INT, note, born INT%s%s"
                .formatted(
                    name,
                    key == Key.INTEGER
                        ? "INTEGER PRIMARY KEY"
                        : key == Key.TEXT ? "TEXT NOT NULL PRIMARY KEY" : "INT",
                    type,
                    reference,
                    uniqueCode ? "UNIQUE" : "",
                    constraints,
                    key == Key.COMPOSITE ? ", PRIMARY KEY(ref, id)) WITHOUT ROWID;\n" : ");\n"));
    sql.append(indexes(random, name, rich));
    return new RaceTable(
        name, key, parent, target, uniqueCode, rich, link, random.nextInt(4) > 0, sql.toString());
  }

  private static String indexes(Random random, String name, boolean rich) {
    StringBuilder sql = new StringBuilder();
    for (int i = random.nextInt(3); i > 0; i--) {
      sql.append(
          "CREATE UNIQUE INDEX %1$s_%2$d ON %1$s%3$s;\n".formatted(name, i, any(random, INDEXES)));
    }
    if (rich && random.nextInt(5) == 0) {
      sql.append("CREATE INDEX %1$s_f ON %1$s%2$s;\n".formatted(name, PARTIAL_FUNCTION));
    }
    return sql.toString();
  }

  /**
   * What a statement can choose from.
   *
   * @param rows the {@code born} of each row of this table
   * @param parents the values that a reference can have
   * @param freed ids that this file has had in this race, and has no longer
   * @param key one that this file has never had, but another node may use at the same time
   * @param born one that no row has had
   */
  record Choices(
      List<String> rows, List<String> parents, List<String> freed, long key, long born) {}

  String insert(Random random, Choices choices) {
    String id = random.nextInt(3) == 0 ? freeKey(random, choices) : String.valueOf(choices.born());
    return insert(random, choices, key == Key.INTEGER && random.nextBoolean() ? "NULL" : id);
  }

  private static String freeKey(Random random, Choices choices) {
    return choices.freed().isEmpty() || random.nextBoolean()
        ? String.valueOf(choices.key())
        : any(random, choices.freed());
  }

  private String insert(Random random, Choices choices, String id) {
    return insert(random, choices, id, () -> code(random));
  }

  private String insert(Random random, Choices choices, String id, Supplier<String> code) {
    return "INSERT INTO %s(%s) VALUES(%s, %s, %s, %d, %d, 0, NULL, %d)"
        .formatted(
            name,
            COLUMNS,
            id,
            reference(random, choices),
            code.get(),
            random.nextInt(VALUES),
            random.nextInt(2),
            choices.born());
  }

  private String reference(Random random, Choices choices) {
    if (parent.isEmpty()) {
      return String.valueOf(random.nextInt(2));
    }
    return choices.parents().isEmpty() || random.nextInt(parent.equals(name) ? 3 : 12) == 0
        ? "NULL"
        : any(random, choices.parents());
  }

  private static String code(Random random) {
    return "'%c'".formatted((random.nextInt(6) == 0 ? 'A' : 'a') + random.nextInt(VALUES));
  }

  /** A schema change, perhaps with a backfill. No two have the same number. */
  String migrate(Random random, long number) {
    String add = "ALTER TABLE %s ADD COLUMN c%d".formatted(name, number);
    return any(
        random,
        List.of(
            add,
            add + " INT NOT NULL DEFAULT 7",
            add + "; UPDATE %s SET c%d=born".formatted(name, number),
            "CREATE INDEX %1$s_%2$d ON %1$s(place)".formatted(name, number),
            "CREATE UNIQUE INDEX %1$s_%2$d ON %1$s%3$s"
                .formatted(name, number, any(random, INDEXES))));
  }

  /** Statements for one transaction, which a constraint may refuse. */
  String write(Random random, Choices choices) {
    if (choices.rows().isEmpty()) {
      return insert(random, choices);
    }
    String row = any(random, choices.rows());
    String set =
        switch (random.nextInt(20)) {
          case 0, 1 -> "note=" + choices.born();
          case 2 -> "code=" + code(random);
          case 3 -> "place=" + random.nextInt(VALUES);
          case 4 -> "live=1-live";
          case 5 -> "code=%s, place=%d".formatted(code(random), random.nextInt(VALUES));
          case 6, 7 -> "ref=" + reference(random, choices);
          case 8 ->
              "ref=%s, place=%d".formatted(reference(random, choices), random.nextInt(VALUES));
          case 9 -> "id=" + freeKey(random, choices);
          default -> "";
        };
    if (!set.isEmpty()) {
      return "UPDATE %s SET %s, n=n+1 WHERE born=%s".formatted(name, set, row);
    }
    return switch (random.nextInt(rich ? 14 : 12)) {
      case 0, 1, 2 -> rotate(random, choices, "place");
      case 3 -> rotate(random, choices, "code");
      case 4, 5, 6 -> insert(random, choices);
      case 7, 8 -> "DELETE FROM %s WHERE born=%s".formatted(name, row);
      case 9 -> rotate(random, choices, "id");
      case 12 ->
          "REPLACE INTO %1$s(%2$s) SELECT id, ref, code, place, live, n, %3$d, born FROM %1$s WHERE born=%4$s"
              .formatted(name, COLUMNS, choices.born(), row);
      case 13 ->
          passKey(
              row,
              "DELETE FROM " + name,
              insert(
                  random, choices, String.valueOf(choices.born()), () -> "(SELECT code FROM old)"));
      case 10 ->
          passKey(
              row,
              "UPDATE %s SET id=%s, n=n+1".formatted(name, freeKey(random, choices)),
              random.nextBoolean() ? takeKey(random, choices) : insert(random, choices, PASSED));
      default ->
          passKey(
              row,
              "DELETE FROM " + name,
              random.nextInt(4) == 0 ? takeKey(random, choices) : insert(random, choices, PASSED));
    };
  }

  /** A row gives up its key or its code, and another one gets that. */
  private String passKey(String row, String leave, String take) {
    return "CREATE TEMP TABLE old AS SELECT id, code FROM %1$s WHERE born=%2$s; %3$s WHERE born=%2$s; %4$s; DROP TABLE old"
        .formatted(name, row, leave, take);
  }

  private String takeKey(Random random, Choices choices) {
    return "UPDATE %s SET id=%s, n=n+1 WHERE born=%s"
        .formatted(name, PASSED, any(random, choices.rows()));
  }

  /** Two or three rows pass their values on, by way of a free one. */
  private String rotate(Random random, Choices choices, String column) {
    List<String> rows = new ArrayList<>(choices.rows());
    Collections.shuffle(rows, random);
    rows = rows.subList(0, Math.min(rows.size(), 2 + random.nextInt(2)));
    StringBuilder sql =
        new StringBuilder(
            "CREATE TEMP TABLE old AS SELECT born, %2$s AS v FROM %1$s; UPDATE %1$s SET %2$s=-1 WHERE born=%3$s; "
                .formatted(name, column, rows.get(0)));
    for (int i = 1; i <= rows.size(); i++) {
      sql.append(
          "UPDATE %s SET %s=(SELECT v FROM old WHERE born=%s) WHERE born=%s; "
              .formatted(name, column, rows.get(i - 1), rows.get(i % rows.size())));
    }
    return sql + "DROP TABLE old";
  }
}
