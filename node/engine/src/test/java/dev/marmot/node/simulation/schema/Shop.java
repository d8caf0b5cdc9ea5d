package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * An application with random parent, child and join tables whose keys SQLite chooses. Each row has
 * a name, and each reference has beside it the name of the row that its writer meant. Confined to
 * the test's thread.
 */
final class Shop {
  /** Does not replicate. */
  static final String LOCAL = "visit";

  private static final List<String> KEYS =
      List.of(
          "id INTEGER PRIMARY KEY, %s",
          "id INTEGER PRIMARY KEY AUTOINCREMENT, %s",
          "id INTEGER NOT NULL, %s, PRIMARY KEY (id)",
          "id integer primary key asc on conflict abort /* key */, %s");

  record Reference(String column, Table parent) {}

  /**
   * @param numbered SQLite chooses its key; otherwise that consists of its references
   */
  record Table(
      String name, String body, List<Reference> references, boolean numbered, boolean searched) {}

  /** Where a row was inserted, and the key that the application was told. */
  record Told(Table table, long key) {}

  final List<Table> tables = new ArrayList<>();
  final Map<String, Told> told = new TreeMap<>();

  /** Rows of join tables, by the names of their parents. */
  final Set<String> linked = new TreeSet<>();

  final Set<String> unlinked = new TreeSet<>();
  private final Random random;
  private int names;

  Shop(Random random) {
    this.random = random;
    for (int i = 0; i < 3; i++) {
      List<Reference> references =
          i == 0 ? List.of() : List.of(new Reference("a", tables.get(random.nextInt(i))));
      String columns =
          "name TEXT"
              + pick(List.of("", " UNIQUE"))
              + ", n DEFAULT 0"
              + declare(references, pick(List.of("INTEGER", "", "TEXT")));
      tables.add(
          new Table(
              "t" + i,
              "(" + pick(KEYS).formatted(columns) + ")",
              references,
              true,
              random.nextInt(3) == 0));
    }
    List<Reference> pair =
        List.of(
            new Reference("a", tables.get(0)),
            new Reference("b", tables.get(1 + random.nextInt(2))));
    tables.add(
        new Table(
            "link",
            "(name"
                + declare(pair, "INTEGER NOT NULL")
                + ", PRIMARY KEY(a,b))"
                + pick(List.of("", " WITHOUT ROWID")),
            pair,
            false,
            false));
    List<Reference> one = List.of(new Reference("a", tables.get(1)));
    tables.add(
        new Table(
            "detail", "(name" + declare(one, "INTEGER PRIMARY KEY") + ")", one, false, false));
    tables.add(new Table(LOCAL, "(name" + declare(one, "INTEGER") + ")", one, false, false));
  }

  private static String declare(List<Reference> references, String type) {
    return references.stream()
        .map(
            it ->
                ", %1$s %2$s REFERENCES %3$s, %1$s_name"
                    .formatted(it.column(), type, it.parent().name()))
        .collect(Collectors.joining());
  }

  private <V> V pick(List<V> some) {
    return some.get(random.nextInt(some.size()));
  }

  void create(Connection file) throws SQLException {
    for (Table table : tables) {
      execute(file, "CREATE TABLE " + table.name() + table.body());
      if (table.searched()) {
        execute(
            file,
            """
            CREATE VIRTUAL TABLE %1$s_words USING fts5(name);
            CREATE TRIGGER %1$s_i AFTER INSERT ON %1$s BEGIN INSERT INTO %1$s_words(rowid,name) VALUES(NEW.id,NEW.name); END;
            CREATE TRIGGER %1$s_d AFTER DELETE ON %1$s BEGIN DELETE FROM %1$s_words WHERE rowid=OLD.id; END;
            CREATE TRIGGER %1$s_u AFTER UPDATE OF name ON %1$s BEGIN UPDATE %1$s_words SET name=NEW.name WHERE rowid=OLD.id; END
            """
                .formatted(table.name()));
      }
    }
  }

  /**
   * One transaction.
   *
   * @param mostRows that one statement inserts
   */
  void write(Connection file, int mostRows) throws SQLException {
    execute(file, "BEGIN IMMEDIATE");
    for (int steps = 1 + random.nextInt(random.nextInt(8) == 0 ? 90 : 8); steps > 0; steps--) {
      Table table = pick(tables);
      int choice = random.nextInt(8);
      if (table.numbered() && choice < 2) {
        change(file, table, choice == 0);
      } else if (table.numbered()) {
        insert(file, table, random.nextBoolean() ? 1 : 1 + random.nextInt(mostRows));
      } else {
        link(file, table, choice < 2);
      }
    }
    execute(file, "COMMIT");
  }

  /** An update, or an upsert that takes a key and inserts nothing. */
  private void change(Connection file, Table table, boolean upsert) throws SQLException {
    for (List<String> row : recent(file, table)) {
      execute(
          file,
          upsert && table.body().contains("UNIQUE")
              ? "INSERT INTO %s(name) VALUES('%s') ON CONFLICT(name) DO UPDATE SET n=n+1"
                  .formatted(table.name(), row.get(1))
              : "UPDATE %s SET n=n+1 WHERE id=%s".formatted(table.name(), row.get(0)));
    }
  }

  private List<List<String>> recent(Connection file, Table table) throws SQLException {
    return read(
        file,
        "SELECT id,name FROM %s ORDER BY id DESC LIMIT 1 OFFSET %d"
            .formatted(table.name(), random.nextInt(5)));
  }

  void insert(Connection file, Table table, int rows) throws SQLException {
    List<String> values = new ArrayList<>();
    for (int i = 0; i < rows; i++) {
      parents(file, table).ifPresent(parents -> values.add("('r" + ++names + "'" + parents + ")"));
    }
    if (!values.isEmpty()) {
      read(
              file,
              "INSERT INTO %s(%s) VALUES%s RETURNING name,id"
                  .formatted(table.name(), columns(table), String.join(",", values)))
          .forEach(row -> told.put(row.get(0), new Told(table, Long.parseLong(row.get(1)))));
    }
  }

  private void link(Connection file, Table table, boolean removes) throws SQLException {
    Optional<String> parents = parents(file, table);
    if (removes) {
      read(
              file,
              "DELETE FROM %1$s WHERE a=(SELECT max(a) FROM %1$s) RETURNING name"
                  .formatted(table.name()))
          .forEach(row -> unlinked.add(row.get(0)));
    } else if (parents.isPresent()) {
      String name = table.name() + parents.get().replaceAll(",\\d+,|'", " ");
      execute(
          file,
          "INSERT OR IGNORE INTO %s(%s) VALUES('%s'%s)"
              .formatted(table.name(), columns(table), name, parents.get()));
      if (!table.name().equals(LOCAL)) {
        linked.add(name);
      }
    }
  }

  private static String columns(Table table) {
    return "name"
        + table.references().stream()
            .map(it -> ",%1$s,%1$s_name".formatted(it.column()))
            .collect(Collectors.joining());
  }

  private Optional<String> parents(Connection file, Table table) throws SQLException {
    StringBuilder values = new StringBuilder();
    for (Reference reference : table.references()) {
      List<List<String>> found = recent(file, reference.parent());
      if (found.isEmpty()) {
        return Optional.empty();
      }
      values.append(",%s,'%s'".formatted(found.get(0).get(0), found.get(0).get(1)));
    }
    return Optional.of(values.toString());
  }

  /** Rebuilds a table as tools do, and inserts before Marmot has seen that. */
  void rebuild(Connection file) throws SQLException {
    Table table = tables.get(random.nextInt(3));
    if (!table.searched()) {
      execute(
          file,
          "BEGIN IMMEDIATE; CREATE TABLE copy%2$s; INSERT INTO copy SELECT * FROM %1$s; DROP TABLE %1$s; ALTER TABLE copy RENAME TO %1$s; COMMIT"
              .formatted(table.name(), table.body()));
      for (int i = random.nextInt(12); i > 0; i--) {
        insert(file, table, 1);
      }
    }
  }

  /**
   * No row references another row than was meant, and no search finds another.
   *
   * @param complete every referenced row is there, too
   */
  void check(Connection file, boolean complete) throws SQLException {
    for (Table table : tables) {
      for (Reference reference : table.references()) {
        assertThat(
                read(
                    file,
                    "SELECT c.name,c.%2$s,c.%2$s_name,p.name FROM %1$s c %4$s JOIN %3$s p ON p.id=c.%2$s WHERE p.name IS NOT c.%2$s_name"
                        .formatted(
                            table.name(),
                            reference.column(),
                            reference.parent().name(),
                            complete ? "LEFT" : "")))
            .as("rows of %s under another parent", table.name())
            .isEmpty();
      }
      if (table.searched()) {
        assertThat(read(file, "SELECT rowid,name FROM %s_words ORDER BY 1".formatted(table.name())))
            .isEqualTo(read(file, "SELECT id,name FROM %s ORDER BY 1".formatted(table.name())));
      }
    }
  }

  static void execute(Connection file, String script) throws SQLException {
    try (Statement statement = file.createStatement()) {
      statement.executeUpdate(script);
    }
  }

  static List<List<String>> read(Connection file, String query) throws SQLException {
    List<List<String>> rows = new ArrayList<>();
    try (Statement statement = file.createStatement();
        ResultSet found = statement.executeQuery(query)) {
      while (found.next()) {
        List<String> row = new ArrayList<>();
        for (int i = 1; i <= found.getMetaData().getColumnCount(); i++) {
          row.add(found.getString(i));
        }
        rows.add(row);
      }
    }
    return rows;
  }
}
