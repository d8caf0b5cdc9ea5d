package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaAuthor;
import dev.marmot.sqlite.file.ddl.SchemaChange;
import dev.marmot.sqlite.schema.Sql;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/** One random statement of an application that changes its schema. Confined to its test. */
final class RandomMigration {
  private static final List<String> TABLES = List.of("t", "u", "v", "New");
  private static final List<String> COLUMNS = List.of("a", "b", "c", "d", "order");

  private final SplittableRandom random;
  private int objects;

  RandomMigration(SplittableRandom random) {
    this.random = random;
  }

  /** What the author did; nothing when SQLite refused it. */
  Optional<SchemaChange> change(SchemaAuthor author) {
    FileSchema schema = author.schema();
    String free = pick(TABLES);
    String name = Sql.quote(free);
    List<MigratedTable> tables = List.copyOf(schema.tables().values());
    if (tables.isEmpty() || random.nextInt(8) == 0) {
      return run(author, "CREATE TABLE " + name + "(id INTEGER PRIMARY KEY, a, b DEFAULT 'new')");
    }
    MigratedTable table = pick(tables);
    String on = Sql.quote(table.name());
    String old = pick(table.columns()).name();
    String column = Sql.quote(old);
    String other = pick(COLUMNS);
    String quoted = Sql.quote(other);
    return switch (random.nextInt(12)) {
      case 0, 1 -> run(author, "ALTER TABLE " + on + " ADD COLUMN " + quoted + pick(definitions()));
      case 2 -> run(author, "ALTER TABLE " + on + " DROP COLUMN " + column);
      case 3, 4 ->
          run(
              author,
              "ALTER TABLE " + on + " RENAME COLUMN " + column + " TO " + quoted,
              table.name() + "." + other,
              old);
      case 5 -> run(author, "ALTER TABLE " + on + " RENAME TO " + name, free, table.name());
      case 6, 7 -> run(author, "DROP TABLE " + on + ";;" + rebuilt(table));
      case 8 -> run(author, "CREATE INDEX i" + objects++ % 3 + " ON " + on + "(" + column + ")");
      case 9 ->
          run(
              author,
              "CREATE TRIGGER g%d AFTER UPDATE OF %s ON %s BEGIN SELECT NEW.%s; END"
                  .formatted(objects++ % 3, column, on, column));
      case 10 ->
          run(author, "CREATE VIEW w" + objects++ % 3 + " AS SELECT " + column + " FROM " + on);
      default -> run(author, random.nextBoolean() ? "DROP TABLE " + on : "DROP INDEX i0");
    };
  }

  private static List<String> definitions() {
    return List.of("", " DEFAULT 7", " NOT NULL DEFAULT 'x'", " CHECK(id>0)");
  }

  /** The same columns in another order, with another constraint. */
  private String rebuilt(MigratedTable table) {
    List<String> columns =
        table.columns().stream()
            .map(MigratedColumn::name)
            .filter(name -> !name.equals("id"))
            .sorted()
            .map(Sql::quote)
            .toList();
    return "CREATE TABLE %s(%s%s id INTEGER PRIMARY KEY, CHECK(id<>%d))"
        .formatted(
            Sql.quote(table.name()),
            columns.stream().collect(Collectors.joining(",")),
            columns.isEmpty() ? "" : ",",
            -random.nextInt(1, 9));
  }

  private static Optional<SchemaChange> run(SchemaAuthor author, String sql, String... renames) {
    try {
      return Optional.of(author.change(sql, renames));
    } catch (SQLException e) {
      return Optional.empty();
    }
  }

  private <T> T pick(List<T> options) {
    return options.get(random.nextInt(options.size()));
  }
}
