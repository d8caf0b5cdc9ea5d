package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.ddl.TableText.Definition;
import dev.marmot.sqlite.schema.Sql;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One table that two nodes changed at the same time. Confined to one call of {@link #merge}.
 *
 * <p>One of the two texts is taken and adapted to the other: columns that were dropped there go,
 * columns that were added there are appended, and what was only renamed there gets that name. It is
 * the later text, unless its author changed nothing but which columns there are.
 */
final class TableMerge {
  private final @Nullable MigratedTable before;
  private final MigratedTable base;
  private final MigratedTable other;
  private final Consumer<SchemaConflict> conflicts;

  private TableMerge(
      @Nullable MigratedTable before,
      MigratedTable base,
      MigratedTable other,
      Consumer<SchemaConflict> conflicts) {
    this.before = before;
    this.base = base;
    this.other = other;
    this.conflicts = conflicts;
  }

  /**
   * The table for everybody. Where the two do not go together, it is the later one.
   *
   * @param before what the author of the later change had; null when the author created the table
   * @param after what the author made of it
   * @param current what others had made of it
   */
  static MigratedTable merge(
      @Nullable MigratedTable before,
      MigratedTable after,
      MigratedTable current,
      Consumer<SchemaConflict> conflicts) {
    try {
      if (before != null && sameDefinitions(before, after)) {
        return new TableMerge(before, current, after, conflicts).merged();
      }
      boolean same = after.sql().equals(current.sql());
      if (before != null && !same && !sameDefinitions(before, current)) {
        conflicts.accept(
            new SchemaConflict(current.name(), current.sql(), "the table was changed once more"));
      }
      return new TableMerge(before, after, current, conflicts).merged();
    } catch (SQLException e) {
      conflicts.accept(
          new SchemaConflict(
              current.name(),
              current.sql(),
              "a later text does not go together with it: " + SqliteError.reason(e)));
      return after;
    }
  }

  /**
   * Whether two changes leave the same rows in either order: each only adds, drops or renames
   * columns, they add different ones, and the merged table has both changes.
   */
  static boolean commute(MigratedTable before, MigratedTable after, MigratedTable current) {
    if (!sameDefinitions(before, after)
        || !sameDefinitions(before, current)
        || after.columns().stream()
            .anyMatch(
                it -> before.column(it.id()).isEmpty() && current.column(it.id()).isPresent())) {
      return false;
    }
    List<SchemaConflict> conflicts = new ArrayList<>();
    var unused = merge(before, after, current, conflicts::add);
    return conflicts.isEmpty();
  }

  /** Whether the second differs only in which columns there are, and in what they are called. */
  static boolean sameDefinitions(MigratedTable one, MigratedTable two) {
    TableText first = TableText.parse(one.sql());
    TableText second = TableText.parse(two.sql());
    return first.rest().equals(second.rest())
        && second.columns().stream()
            .allMatch(
                column -> {
                  Optional<String> former = formerName(column.name(), one, two);
                  return first.columns().stream()
                      .filter(was -> former.filter(was::is).isPresent())
                      .allMatch(was -> declared(one, was).equals(declared(two, column)));
                });
  }

  /** Empty for a new column; generated ones are known by their names only. */
  private static Optional<String> formerName(String name, MigratedTable one, MigratedTable two) {
    Optional<MigratedColumn> column = two.column(name);
    return column.isEmpty()
        ? Optional.of(name)
        : one.column(column.get().id()).map(MigratedColumn::name);
  }

  private static List<String> declared(MigratedTable table, Definition column) {
    return CanonicalText.of(table.sql(), column.tokens().subList(1, column.tokens().size()));
  }

  private MigratedTable merged() throws SQLException {
    Map<Long, MigratedColumn> columns = keptColumns();
    List<String> changes = new ArrayList<>();
    String table = Sql.quote(base.name());
    for (MigratedColumn column : base.columns()) {
      MigratedColumn kept = columns.get(column.id());
      if (kept == null) {
        changes.add("ALTER TABLE " + table + " DROP COLUMN " + Sql.quote(column.name()));
      } else if (!kept.name().equals(column.name())) {
        changes.add(
            "ALTER TABLE %s RENAME COLUMN %s TO %s"
                .formatted(table, Sql.quote(column.name()), Sql.quote(kept.name())));
      }
    }
    String name = renamed() ? base.name() : other.name();
    if (!name.equals(base.name())) {
      changes.add("ALTER TABLE " + table + " RENAME TO " + Sql.quote(name));
    }
    String sql = changes.isEmpty() ? base.sql() : altered(base.sql(), name, changes);
    List<String> definitions = addedColumns(columns, TableText.parse(sql).strict());
    if (!definitions.isEmpty()) {
      sql = altered(TableText.parse(sql).with(definitions), name, List.of());
    }
    return new MigratedTable(base.id(), name, sql, List.copyOf(columns.values()), base.key());
  }

  private static String altered(String sql, String name, List<String> changes) throws SQLException {
    try (ScratchDatabase scratch = new ScratchDatabase()) {
      return scratch.altered(name, sql, changes);
    }
  }

  private boolean renamed() {
    return before != null && !before.name().equals(base.name());
  }

  /** The columns of the text that nobody dropped, with the names that they have now. */
  private Map<Long, MigratedColumn> keptColumns() {
    Map<Long, MigratedColumn> columns = new LinkedHashMap<>();
    for (MigratedColumn column : base.columns()) {
      if (other.column(column.id()).isPresent() || !had(column.id())) {
        columns.put(column.id(), column);
      }
    }
    for (MigratedColumn column : List.copyOf(columns.values())) {
      Optional<MigratedColumn> now = other.column(column.id());
      boolean renamedHere =
          before != null
              && !before
                  .column(column.id())
                  .map(MigratedColumn::name)
                  .equals(Optional.of(column.name()));
      if (now.isPresent() && !renamedHere && base.column(now.get().name()).isEmpty()) {
        columns.put(column.id(), column.named(now.get().name()));
      }
    }
    return columns;
  }

  private boolean had(long column) {
    return before != null && before.column(column).isPresent();
  }

  /** Adds the columns that only the other text has; returns their definitions. */
  private List<String> addedColumns(Map<Long, MigratedColumn> columns, boolean strict) {
    TableText text = TableText.parse(other.sql());
    List<String> definitions = new ArrayList<>();
    for (MigratedColumn column : other.columns()) {
      if (columns.containsKey(column.id()) || had(column.id())) {
        continue;
      }
      if (columns.values().stream()
          .noneMatch(other -> Sql.fold(other.name()).equals(Sql.fold(column.name())))) {
        columns.put(column.id(), column);
        definitions.add(text.definition(column.name()).orElseThrow());
      } else {
        MigratedColumn aside = column.named(aside(column.name(), column.id()));
        columns.put(column.id(), aside);
        // Without its constraints: the application writes rows that do not know this column.
        definitions.add(Sql.quote(aside.name()) + (strict ? " ANY" : ""));
        conflicts.accept(
            new SchemaConflict(
                other.name(),
                text.definition(column.name()).orElseThrow(),
                "another column took the name " + column.name() + ": it is " + aside.name()));
      }
    }
    definitions.addAll(generated(text));
    return definitions;
  }

  /** Generated columns that only the other text has; they have no identity. */
  private List<String> generated(TableText text) {
    TableText here = TableText.parse(base.sql());
    Optional<TableText> earlier = Optional.ofNullable(before).map(b -> TableText.parse(b.sql()));
    return text.columns().stream()
        .map(Definition::name)
        .filter(name -> other.column(name).isEmpty() && here.definition(name).isEmpty())
        .filter(name -> earlier.flatMap(known -> known.definition(name)).isEmpty())
        .map(name -> text.definition(name).orElseThrow())
        .toList();
  }

  /** What something is called whose name was taken. */
  static String aside(String name, long id) {
    return "%s__marmot_%08x".formatted(name, id >>> 32);
  }
}
