package dev.marmot.sqlite.migration.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaAuthor;
import dev.marmot.sqlite.file.ddl.SchemaChange;
import dev.marmot.sqlite.file.ddl.SchemaMerge;
import dev.marmot.sqlite.schema.Sql;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two applications change their schemas at random, each before it knows of the other. Whatever they
 * do, the file of each ends with the schema of the common order, and no row changes on the way. Run
 * one seed with {@code -Dseed=N}, others with {@code -Dseeds=FROM-TO}.
 */
@Tag("ci")
class ConcurrentMigrationsTest {
  private static final String FIRST =
      "CREATE TABLE t(id INTEGER PRIMARY KEY, a, b);;CREATE TABLE u(id INTEGER PRIMARY KEY, c)";

  @TempDir private Path directory;

  @Test
  void filesEndWithTheSchemaOfTheOrder_andKeepTheirRows() throws Exception {
    String[] range = System.getProperty("seeds", "0-40").split("-", -1);
    String one = System.getProperty("seed");
    int from = Integer.parseInt(one == null ? range[0] : one);
    int to = one == null ? Integer.parseInt(range[1]) : from + 1;
    int conversions = 0;
    for (int seed = from; seed < to; seed++) {
      try {
        boolean prepared = seed % 2 == 1;
        conversions += run(new SplittableRandom(seed), Files.createDirectory(at(seed)), prepared);
      } catch (Exception | AssertionError e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
    }
    assertThat(conversions).isGreaterThanOrEqualTo(to - from);
  }

  private Path at(int seed) {
    return directory.resolve("seed" + seed);
  }

  private static int run(SplittableRandom random, Path directory, boolean prepared)
      throws Exception {
    int conversions = 0;
    try (ConvertedFile file = new ConvertedFile(directory, FIRST);
        SchemaAuthor other = new SchemaAuthor(2, FIRST)) {
      if (prepared) {
        file.prepare("");
      }
      RandomMigration migration = new RandomMigration(random);
      Deque<SchemaChange> own = new ArrayDeque<>();
      Deque<SchemaChange> foreign = new ArrayDeque<>();
      FileSchema order = file.author.schema();
      for (int i = 0; i < 6; i++) {
        migration.change(file.author).ifPresent(own::add);
        migration.change(other).ifPresent(foreign::add);
      }
      while (!own.isEmpty() || !foreign.isEmpty()) {
        boolean mine = foreign.isEmpty() || (!own.isEmpty() && random.nextBoolean());
        order = SchemaMerge.apply(mine ? own.remove() : foreign.remove(), order).schema();
        FileSchema next = SchemaMerge.fold(order, List.copyOf(own)).schema();
        fill(file, random);
        convert(file, next);
        conversions++;
      }
      assertThat(file.schema()).isEqualTo(order);
    }
    return conversions;
  }

  private static void fill(ConvertedFile file, SplittableRandom random) throws SQLException {
    for (MigratedTable table : file.schema().tables().values()) {
      Statements.execute(
          file.connection,
          "INSERT OR IGNORE INTO %s(rowid) VALUES(%d)"
              .formatted(Sql.quote(table.name()), random.nextInt(1, 99)));
    }
  }

  private static void convert(ConvertedFile file, FileSchema next) throws SQLException {
    FileSchema before = file.schema();
    Map<String, String> had = values(file, before);
    file.convert(next);
    Map<String, String> has = values(file, next);
    assertThat(file.removed).isEmpty();
    for (MigratedTable table : next.tables().values()) {
      MigratedTable old = before.tables().get(table.id());
      if (old != null) {
        compare(old, table, had, has);
      }
    }
  }

  private static void compare(
      MigratedTable old, MigratedTable table, Map<String, String> had, Map<String, String> has) {
    for (MigratedColumn column : table.columns()) {
      boolean becameKey = table.key().contains(column.id());
      if (old.column(column.id()).isPresent() && !becameKey) {
        String cell = table.id() + " " + column.id() + " ";
        List<String> values = new ArrayList<>(cells(had, cell));
        assertThat(cells(has, cell)).as(table.sql()).hasSameSizeAs(values);
        values.removeIf(value -> value.endsWith("=NULL")); // it may not be NULL any more
        assertThat(cells(has, cell)).as(table.sql()).containsAll(values);
      }
    }
  }

  private static List<String> cells(Map<String, String> values, String cell) {
    List<String> cells = new ArrayList<>();
    values.forEach((name, value) -> cells.add(name.startsWith(cell) ? name + "=" + value : ""));
    return cells.stream().filter(value -> !value.isEmpty()).sorted().toList();
  }

  /** All values, by the identities of table and column and the row's key. */
  private static Map<String, String> values(ConvertedFile file, FileSchema schema)
      throws SQLException {
    Map<String, String> values = new HashMap<>();
    for (MigratedTable table : schema.tables().values()) {
      for (MigratedColumn column : table.columns()) {
        for (String row :
            file.query(
                "SELECT rowid||' '||quote(%s) FROM %s"
                    .formatted(Sql.quote(column.name()), Sql.quote(table.name())))) {
          String[] parts = row.split(" ", 2);
          values.put(table.id() + " " + column.id() + " " + parts[0], parts[1]);
        }
      }
    }
    return values;
  }
}
