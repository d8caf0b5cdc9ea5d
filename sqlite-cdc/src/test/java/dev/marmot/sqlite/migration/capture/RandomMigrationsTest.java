package dev.marmot.sqlite.migration.capture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Random migrations and writes: another file that only hears of schema changes and logged keys ends
 * with the same rows, and no key is logged of a row that it has already.
 *
 * <p>{@code -Dmarmot.migrations=5000 -Dmarmot.migrations.from=1} runs other seeds than those of
 * each build.
 */
@Tag("ci")
class RandomMigrationsTest {
  private static final List<String> TABLES = List.of("p", "q", "t");
  private static final List<String> COLUMNS = List.of("a", "b", "c", "d", "e");

  private static final List<String> TYPES = List.of("", "INT", "TEXT", "REAL", "NUMERIC");
  private static final List<String> KEYS =
      List.of("id INTEGER PRIMARY KEY,", "k INT PRIMARY KEY,", "");

  @TempDir Path directory;

  private Random random = new Random();

  /** Each seed opens one. */
  @SuppressWarnings("NullAway.Init")
  private WatchedFile file;

  private int values;

  /** Keys that the application wrote since the other file heard of this one. */
  private final Set<String> written = new HashSet<>();

  private final List<String> statements = new ArrayList<>();

  @Test
  void otherFiles_follow() throws Exception {
    int from = Integer.getInteger("marmot.migrations.from", 1);
    for (int seed = from; seed < from + Integer.getInteger("marmot.migrations", 15); seed++) {
      random = new Random(seed);
      statements.clear();
      written.clear();
      values = 0;
      Path place = Files.createDirectory(directory.resolve("s" + seed));
      try {
        follow(place);
      } catch (AssertionError | SQLException e) {
        throw new AssertionError("seed " + seed + "\n" + String.join(";\n", statements), e);
      }
    }
  }

  private void follow(Path place) throws SQLException {
    String begin = "CREATE TABLE p(id INTEGER PRIMARY KEY, a, b TEXT, c INT)";
    try (WatchedFile opened = new WatchedFile(place, begin);
        OtherFile other =
            new OtherFile(place.resolve("other.db"), opened.watch.known().schema(), begin)) {
      file = opened;
      for (int i = 0; i < 12; i++) {
        for (int j = random.nextInt(4); j > 0; j--) {
          if (random.nextInt(3) == 0) {
            migrate();
          } else {
            write();
          }
          if (random.nextInt(4) == 0) {
            file.looksSettledAfter(Duration.ofMillis(random.nextInt(700)));
          }
        }
        hear(other);
      }
    }
  }

  private void hear(OtherFile other) throws SQLException {
    List<String> news = file.settle();
    FileSchema schema = file.watch.known().schema();
    other.become(schema);
    int changes = file.watch.known().pending().size();
    file.order();
    Map<String, String> mine = OtherFile.rows(file.application, schema);
    Map<String, String> theirs = other.rows();
    for (String key : news) {
      String table = key.split(":", 2)[0];
      if (key.contains(":") && schema.table(table).isPresent()) {
        // Two changes that convert one column are followed at once, so its table is sent.
        assertThat(
                written.contains(key)
                    || (changes > 1 && file.wasResent(key))
                    || !String.valueOf(mine.get(key)).equals(theirs.get(key)))
            .as("%s is sent although nobody changed it", key)
            .isTrue();
        other.take(file.application, table, key.split(":", 2)[1]);
      }
    }
    written.clear();
    assertThat(other.rows()).isEqualTo(mine);
    if (random.nextBoolean() && !schema.tables().isEmpty()) {
      String table = one(List.copyOf(schema.tables().values())).name();
      String sql =
          (random.nextBoolean()
                  ? "INSERT OR IGNORE INTO %s(%s) VALUES(%d)"
                  : "DELETE FROM %s WHERE %s=%d")
              .formatted(table, key(table), random.nextInt(6));
      statements.add("/* from the other node */ " + sql);
      file.apply(sql);
      other.run(sql);
    }
  }

  private void run(String sql) throws SQLException {
    statements.add(sql);
    file.run(sql);
  }

  private <T> T one(List<T> of) {
    return of.get(random.nextInt(of.size()));
  }

  private List<String> names(String sql) throws SQLException {
    String names =
        Statements.text(file.application, "SELECT group_concat(name) FROM " + sql).orElse("");
    return names.isEmpty() ? List.of() : List.of(names.split(",", -1));
  }

  private List<String> tables() throws SQLException {
    return names("sqlite_schema WHERE type='table' AND name GLOB '?'");
  }

  /** Columns outside the key. */
  private List<String> columns(String table) throws SQLException {
    return names("pragma_table_info('" + table + "') WHERE pk=0");
  }

  private String key(String table) throws SQLException {
    return names("pragma_table_info('" + table + "') WHERE pk>0").stream()
        .findFirst()
        .orElse("rowid");
  }

  private String value() {
    return switch (random.nextInt(6)) {
      case 0 -> "0";
      case 1 -> "'x'";
      case 2 -> "NULL";
      case 3 -> "'" + ++values + "'";
      case 4 -> "'v" + ++values + "'";
      default -> String.valueOf(++values);
    };
  }

  private void write() throws SQLException {
    if (tables().isEmpty()) {
      return;
    }
    String table = one(tables());
    String key = key(table);
    long row = random.nextInt(6);
    written.add(table + ":" + row);
    List<String> columns = columns(table);
    if (random.nextInt(4) == 0) {
      run("DELETE FROM %s WHERE %s=%d".formatted(table, key, row));
    } else if (random.nextBoolean() && !columns.isEmpty()) {
      run(
          "UPDATE OR IGNORE %s SET %s=%s WHERE %s=%d"
              .formatted(table, one(columns), value(), key, row));
    } else {
      run("INSERT OR IGNORE INTO %s(%s) VALUES(%d)".formatted(table, key, row));
    }
  }

  private void migrate() throws SQLException {
    List<String> tables = tables();
    if (tables.isEmpty() || random.nextInt(6) == 0) {
      create();
      return;
    }
    String table = one(tables);
    List<String> columns = columns(table);
    List<String> free = COLUMNS.stream().filter(name -> !columns.contains(name)).toList();
    List<String> names = TABLES.stream().filter(name -> !tables.contains(name)).toList();
    switch (random.nextInt(7)) {
      case 0 -> add(table, free);
      case 1 -> {
        if (columns.size() > 1) {
          String column = one(columns);
          run("ALTER TABLE " + table + " DROP COLUMN " + column);
          if (random.nextBoolean()) {
            add(table, List.of(column));
          }
        }
      }
      case 2 -> {
        if (!columns.isEmpty() && !free.isEmpty()) {
          String column = one(columns);
          run("ALTER TABLE " + table + " RENAME COLUMN " + column + " TO " + one(free));
          if (random.nextBoolean()) {
            add(table, List.of(column));
          }
        }
      }
      case 3 -> {
        if (!names.isEmpty()) {
          rename(table, one(names));
        }
      }
      case 4 -> run("DROP TABLE " + table);
      default -> rebuild(table, columns, free);
    }
  }

  private void rename(String table, String to) throws SQLException {
    run("ALTER TABLE " + table + " RENAME TO " + to);
    for (int row = 0; row < 6; row++) {
      if (written.remove(table + ":" + row)) {
        written.add(to + ":" + row);
      }
    }
  }

  private void create() throws SQLException {
    List<String> tables = tables();
    List<String> names = TABLES.stream().filter(name -> !tables.contains(name)).toList();
    if (!names.isEmpty()) {
      String name = one(names);
      run("CREATE TABLE %s(%s a, b %s)".formatted(name, one(KEYS), one(TYPES)));
      run("INSERT INTO %s(%s,a) VALUES(1,%s),(2,%s)".formatted(name, key(name), value(), value()));
      for (int row = 0; row < 6; row++) {
        written.add(name + ":" + row);
      }
    }
  }

  private void add(String table, List<String> free) throws SQLException {
    if (!free.isEmpty()) {
      String name = one(free);
      String otherwise = one(List.of("", " DEFAULT 7", " NOT NULL DEFAULT 'x'", " DEFAULT '5'"));
      run("ALTER TABLE %s ADD COLUMN %s %s%s".formatted(table, name, one(TYPES), otherwise));
      if (random.nextBoolean()) {
        for (int row = 0; row < 6; row++) {
          written.add(table + ":" + row);
        }
        run("UPDATE OR IGNORE %s SET %s=%s".formatted(table, name, value()));
      }
    }
  }

  /** As tools do it, with a column that is dropped, renamed, computed, or new. */
  private void rebuild(String table, List<String> columns, List<String> free) throws SQLException {
    String key = key(table);
    String type =
        Statements.text(
                file.application,
                "SELECT type||' PRIMARY KEY' FROM pragma_table_info('" + table + "') WHERE pk>0")
            .orElse("");
    List<String> target = new ArrayList<>();
    List<String> source = new ArrayList<>();
    target.add(key);
    source.add(key);
    StringBuilder sql = new StringBuilder("CREATE TABLE n(");
    sql.append(key.equals("rowid") ? "" : key + " " + type + ",");
    for (String column : columns) {
      int what = random.nextInt(8);
      String name =
          what == 0 && !free.isEmpty() && !target.contains(free.get(0)) ? free.get(0) : column;
      if (what != 1 || target.size() == 1) {
        sql.append(name).append(" ").append(one(TYPES)).append(",");
        target.add(name);
        source.add(what == 2 ? value() : column);
      }
    }
    if (free.size() > 1 && random.nextBoolean()) {
      sql.append(free.get(1)).append(" INT NOT NULL,");
      target.add(free.get(1));
      source.add("5");
    }
    sql.setCharAt(sql.length() - 1, ')');
    boolean together = random.nextBoolean();
    for (String statement :
        List.of(
            together ? "BEGIN" : "SELECT 1",
            sql.toString(),
            "INSERT INTO n(%s) SELECT %s FROM %s WHERE %s<>%d"
                .formatted(
                    String.join(",", target),
                    String.join(",", source),
                    table,
                    key,
                    random.nextInt(9)),
            "DROP TABLE " + table,
            "ALTER TABLE n RENAME TO " + table,
            together ? "COMMIT" : "SELECT 1")) {
      run(statement);
      if (!together && random.nextInt(3) == 0) {
        file.looksSettledAfter(Duration.ofMillis(random.nextInt(1500)));
      }
    }
  }
}
