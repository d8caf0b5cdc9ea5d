package dev.marmot.node.simulation.oracle;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.FormatMethod;
import dev.marmot.node.simulation.oracle.Commit.Action;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * Draws one transaction from what a file shows now.
 *
 * <p>{@link #commuting} transactions of different nodes give the same rows in any order, so a plain
 * file has exactly one result for them. {@link #contending} transactions do not.
 */
final class Generator {
  /** Tables stay about this small, so that nodes often write the same row. */
  private static final int FEW_ROWS = 8;

  private static final String EMPTY_FOLDERS = "folder WHERE id NOT IN (SELECT folder FROM project)";

  /** A fault can leave a label under two keys; its token then names no single row. */
  private static final String LABELS = "(SELECT token FROM label GROUP BY token HAVING count(*)=1)";

  private final int node;
  private final Workload workload;
  private final AppConnection file;
  private final RandomGenerator random;
  private final LongSupplier serial;
  private final List<String> statements = new ArrayList<>();
  private final Set<String> rows = new TreeSet<>();
  private final Set<String> values = new TreeSet<>();
  private final Set<Action> actions = EnumSet.noneOf(Action.class);
  private Optional<String> altered = Optional.empty();
  private OptionalInt hotRow = OptionalInt.empty();

  /**
   * @param serial never returns a number twice
   */
  Generator(
      int node,
      Workload workload,
      AppConnection file,
      RandomGenerator random,
      LongSupplier serial) {
    this.node = node;
    this.workload = workload;
    this.file = file;
    this.random = random;
    this.serial = serial;
  }

  /** An update of the node's own column, which also commutes with contending transactions. */
  Commit ownColumn() {
    update(any(workload.tables().stream().filter(it -> !ownColumns(it).isEmpty()).toList()));
    return commit();
  }

  Commit commuting() {
    for (int i = random.nextInt(4) / 2; i >= 0; i--) {
      switch (workload) {
        case COUNTERS -> count();
        case BULK_INSERTS -> batch("item", 2 + random.nextInt(30), 60);
        case LARGE_TRANSACTIONS -> batch("big", Workload.LARGE_ROWS, 0);
        case FOREIGN_KEYS -> parentsAndChildren();
        default -> oneRow(any(workload.tables()));
      }
    }
    return commit();
  }

  private void oneRow(String table) {
    if (random.nextInt(10) < 6) {
      update(table);
    } else if (random.nextInt(FEW_ROWS) + 2 < size(table)) {
      delete(table);
    } else if (table.equals("setting")) {
      insertSetting(value());
    } else if (workload == Workload.UNIQUE) {
      add(Action.INSERT, "INSERT INTO card(token, code) VALUES('%s', '%s')", newRow(), value());
    } else {
      add(Action.INSERT, "INSERT INTO %s(token) VALUES('%s')", table, newRow());
    }
  }

  private void insertSetting(String name) {
    add(Action.INSERT, "INSERT INTO setting(name, token) VALUES('%s', '%s')", name, newRow());
  }

  /** Half of the updates also assign the other nodes' columns, as an ORM does. */
  private void update(String table) {
    add(
        Action.UPDATE,
        "UPDATE %s SET %s%s='%s' WHERE token='%s'",
        table,
        random.nextBoolean() ? "c1=c1, c2=c2, c3=c3, " : "",
        any(ownColumns(table)),
        value(),
        pick(table));
  }

  private List<String> ownColumns(String table) {
    return file.column(
        "SELECT name FROM pragma_table_info('%s') WHERE name GLOB 'c%d*' ORDER BY name"
            .formatted(table, node));
  }

  private void delete(String table) {
    String row = pick(table);
    if (table.equals("project")) {
      rows.addAll(file.column("SELECT token FROM note WHERE project=" + key(table, row)));
    }
    add(Action.DELETE, "DELETE FROM %s WHERE token='%s'", table, row);
  }

  /** An increment, a transfer, or another write beside them. */
  private void count() {
    int amount = 1 + random.nextInt(1_000_000);
    if (random.nextInt(5) == 0) {
      oneRow("account");
      return;
    }
    add(Action.UPDATE, "UPDATE account SET n=n+%d WHERE token='%s'", amount, pick("account"));
    if (random.nextBoolean()) {
      add(Action.UPDATE, "UPDATE account SET n=n-%d WHERE token='%s'", amount, pick("account"));
    }
  }

  /** Inserts, updates or deletes many rows in one statement. */
  private void batch(String table, int count, int mostRows) {
    if (size(table) <= random.nextInt(mostRows + 1) && statements.isEmpty()) {
      add(
          Action.BULK_INSERT,
          "WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM s WHERE i<%d)"
              + " INSERT INTO %s(token) SELECT '%s.'||i FROM s",
          count,
          table,
          newRow());
      return;
    }
    String batch =
        pick(
            "(SELECT substr(token, 1, length(token)-2) token FROM %s WHERE token GLOB '*.1')"
                .formatted(table));
    if (random.nextInt(3) == 0) {
      add(Action.DELETE, "DELETE FROM %s WHERE token GLOB '%s.*'", table, batch);
    } else {
      add(
          Action.UPDATE,
          "UPDATE %s SET c%d='%s' WHERE token GLOB '%s.*'",
          table,
          node,
          value(),
          batch);
    }
  }

  private void parentsAndChildren() {
    String table = any(List.of("project", "task", "task", "note"));
    if (random.nextInt(3) == 0) {
      update(table);
    } else if (size(LABELS) == 0) {
      add(Action.INSERT, "INSERT INTO label VALUES('%s', '%s')", value(), newRow());
    } else if (size(EMPTY_FOLDERS) == 0) {
      add(Action.INSERT, "INSERT INTO folder(token) VALUES('%s')", newRow());
    } else if (random.nextInt(FEW_ROWS) + 1 < size(table)) {
      delete(table);
    } else if (table.equals("project")) {
      insertTask(insertChild("project", "folder", pick("folder")));
    } else if (table.equals("task")) {
      insertTask(pick("project"));
    } else {
      add(
          Action.INSERT,
          "INSERT INTO note(token, project) VALUES('%s', %s)",
          newRow(),
          key("project", pick("project")));
    }
  }

  /** Inserts nothing if the parent is gone. */
  @CanIgnoreReturnValue
  private String insertChild(String table, String parentTable, String parent) {
    String row = newRow();
    add(
        Action.INSERT,
        "INSERT INTO %1$s(token, %2$s) SELECT '%3$s', id FROM %2$s WHERE token='%4$s'",
        table,
        parentTable,
        row,
        parent);
    return row;
  }

  private void insertTask(String project) {
    String task = insertChild("task", "project", project);
    add(
        Action.INSERT,
        "INSERT INTO link(task, name, token) SELECT id, name, '%s' FROM task, label"
            + " WHERE task.token='%s' AND label.token='%s'",
        newRow(),
        task,
        pick(LABELS));
  }

  /** The workloads that have contending transactions. */
  static Set<Workload> contendingWorkloads() {
    return EnumSet.of(Workload.PATCHES, Workload.CHECKS, Workload.FOREIGN_KEYS, Workload.UNIQUE);
  }

  /**
   * @param topic two transactions with the same number concern the same rows and values
   */
  Commit contending(int topic) {
    hotRow = OptionalInt.of(topic / 6);
    switch (workload) {
      case PATCHES -> contendForRow(workload.tables().get(topic % 2), topic);
      case CHECKS -> contendForCheck(workload.tables().get(topic % 2));
      case FOREIGN_KEYS -> contendForParent(topic % 3);
      case UNIQUE -> contendForValue(topic);
      default -> throw new IllegalArgumentException(workload + " has no contending transactions");
    }
    return commit();
  }

  private void contendForCheck(String table) {
    List<String> changes =
        table.equals("stock")
            ? List.of("n=n-1", "n=n-1", "n=n+1")
            : List.of("low=6", "high=3", "low=0, high=9");
    add(Action.UPDATE, "UPDATE %s SET %s WHERE token='%s'", table, any(changes), pick(table));
  }

  private void contendForRow(String table, int topic) {
    if (topic % 6 == 1) {
      insertSetting("name" + topic);
    } else if (table.equals("setting") && random.nextInt(3) == 0) {
      List<String> names =
          file.column("SELECT name FROM setting WHERE token='" + pick(table) + "'");
      delete(table);
      names.forEach(this::insertSetting);
    } else if (random.nextInt(3) == 0) {
      delete(table);
    } else {
      add(Action.UPDATE, "UPDATE %s SET shared='%s' WHERE token='%s'", table, value(), pick(table));
    }
  }

  /** The parent is an empty folder, a project or a label. */
  private void contendForParent(int parent) {
    int choice = random.nextInt(5);
    if (parent == 0) {
      String folder = pick(EMPTY_FOLDERS);
      switch (choice) {
        case 0, 1 -> add(Action.DELETE, "DELETE FROM folder WHERE token='%s'", folder);
        case 2, 3 -> move("project", "folder", folder);
        default -> insertChild("project", "folder", folder);
      }
    } else if (parent == 1 && choice < 2) {
      delete("project");
    } else if (parent == 1 && choice < 4) {
      move(choice == 2 ? "task" : "note", "project", pick("project"));
    } else if (choice < 2 && size(LABELS) > 0) {
      // By its key, so that the second of two renames finds no row, as in an application.
      String label = pick(LABELS);
      rows.addAll(file.column("SELECT token FROM link"));
      add(
          Action.CHANGE_KEY,
          "UPDATE label SET name='%s' WHERE name='%s'",
          value(),
          any(file.column("SELECT name FROM label WHERE token='" + label + "' ORDER BY name")));
    } else {
      insertTask(pick("project"));
    }
  }

  private void move(String table, String parentTable, String parent) {
    add(
        Action.MOVE,
        "UPDATE %s SET %s=%s WHERE token='%s'",
        table,
        parentTable,
        key(parentTable, parent),
        pick(table));
  }

  private void contendForValue(int topic) {
    hotRow = OptionalInt.empty();
    if (topic % 2 == 0) {
      add(Action.UPDATE, "UPDATE card SET chosen=NULL WHERE token='%s'", pick("card WHERE chosen"));
      add(Action.UPDATE, "UPDATE card SET chosen=1 WHERE token='%s'", pick("card"));
    } else if (random.nextBoolean()) {
      add(Action.UPDATE, "UPDATE card SET code='code%d' WHERE token='%s'", topic, pick("card"));
    } else {
      add(Action.INSERT, "INSERT INTO card(token, code) VALUES('%s', 'code%d')", newRow(), topic);
    }
  }

  /**
   * A schema statement. A node changes only the columns, indexes and tables that it has created.
   *
   * @param alone no other node changes the schema meanwhile, so a rebuild commutes, too
   */
  Commit migration(boolean alone) {
    String table =
        any(
            file.tables().stream()
                .filter(Set.of("extra", "session", "account", "card")::contains)
                .toList());
    String suffix = node + "_" + serial.getAsLong();
    List<String> added = ownColumns(table).stream().skip(1).toList();
    int choice = random.nextInt(alone ? 7 : 6);
    if (choice < 2) {
      createOrDrop("index", "CREATE INDEX x%s ON %s(token)".formatted(suffix, table));
    } else if (choice == 2) {
      createOrDrop(
          "table",
          "CREATE TABLE x%1$s(id INTEGER PRIMARY KEY, token TEXT); INSERT INTO x%1$s(token) VALUES('%2$s')"
              .formatted(suffix, newRow()));
    } else if (choice == 6) {
      rebuild(table);
    } else {
      altered = Optional.of(table);
      add(
          Action.CHANGE_SCHEMA,
          "ALTER TABLE %s %s",
          table,
          added.isEmpty()
              ? "ADD COLUMN c%s DEFAULT 'new'".formatted(suffix)
              : choice == 3
                  ? "RENAME %s TO c%s".formatted(any(added), suffix)
                  : "DROP " + any(added));
    }
    return commit();
  }

  private void createOrDrop(String type, String create) {
    List<String> own =
        file.column(
            "SELECT name FROM sqlite_schema WHERE type='%s' AND name GLOB 'x%d_*'"
                .formatted(type, node));
    add(Action.CHANGE_SCHEMA, "%s", own.isEmpty() ? create : "DROP " + type + " " + own.get(0));
  }

  private void rebuild(String table) {
    List<String> objects =
        file.column(
            "SELECT sql FROM %s WHERE tbl_name='%s' ORDER BY type DESC, name"
                .formatted(AppConnection.OBJECTS, table));
    altered = Optional.of(table);
    add(
        Action.REBUILD,
        "CREATE TABLE rebuilt%2$s; INSERT INTO rebuilt SELECT * FROM %1$s; DROP TABLE %1$s;"
            + " ALTER TABLE rebuilt RENAME TO %1$s",
        table,
        objects.get(0).substring(objects.get(0).indexOf('(')));
    statements.addAll(objects.subList(1, objects.size()));
  }

  /** The token of one of these rows; if there is none, a token that matches no row. */
  private String pick(String from) {
    List<String> tokens = file.column("SELECT token FROM " + from + " ORDER BY token");
    if (tokens.isEmpty()) {
      return "none";
    }
    String token = hotRow.isPresent() ? tokens.get(hotRow.getAsInt() % tokens.size()) : any(tokens);
    rows.add(token);
    return token;
  }

  private static String key(String table, String token) {
    return "(SELECT id FROM %s WHERE token='%s')".formatted(table, token);
  }

  private long size(String from) {
    return file.number("SELECT count(*) FROM " + from);
  }

  private String any(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String value() {
    String value = "v" + serial.getAsLong();
    values.add(value);
    return value;
  }

  private String newRow() {
    String token = value();
    rows.add(token);
    return token;
  }

  @FormatMethod
  private void add(Action action, String format, Object... arguments) {
    actions.add(action);
    statements.add(format.formatted(arguments));
  }

  private Commit commit() {
    return new Commit(
        "t" + serial.getAsLong(),
        node,
        workload,
        actions,
        String.join("; ", statements),
        rows,
        values,
        altered);
  }
}
