package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.ddl.ColumnDeclarations;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.TableText;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens.Kind;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/** What a conversion does with one table. Pure. */
enum TablePlan {
  /** Nothing: its text is the same to the letter. */
  KEEP,
  /** No name changes, and perhaps columns come behind the last one. Its triggers stay. */
  EXTEND,
  /** Its rows stay where they are; names change, and perhaps columns come behind the last one. */
  RENAME,
  /** All rows are copied into a new table. */
  REBUILD,
  /** There is no such table yet. */
  CREATE;

  private static final Set<String> WRITTEN = Set.of("primary", "unique", "stored", "generated");

  static TablePlan of(FileSchema from, FileSchema to, MigratedTable table) {
    MigratedTable old = from.tables().get(table.id());
    if (old == null) {
      return CREATE;
    }
    if (old.name().equals(table.name())
        && old.sql().equals(table.sql())
        && ids(old).equals(ids(table))) {
      return KEEP;
    }
    if (!storedAlike(from, to, old, table)) {
      return REBUILD;
    }
    boolean sameNames =
        old.name().equals(table.name())
            && Collections.indexOfSubList(names(table), names(old)) == 0;
    return sameNames ? EXTEND : RENAME;
  }

  /** Whether only the table's text changes. */
  boolean editsText() {
    return this == EXTEND || this == RENAME;
  }

  /** With those of generated columns. */
  private static List<String> names(MigratedTable table) {
    return TableText.parse(table.sql()).columns().stream()
        .map(it -> it.tokens().getFirst().value())
        .toList();
  }

  /** Whether SQLite reads the rows of the old table as rows of the new one. */
  private static boolean storedAlike(
      FileSchema from, FileSchema to, MigratedTable old, MigratedTable table) {
    TableText one = TableText.parse(old.sql()).withoutChecks();
    TableText two = TableText.parse(table.sql()).withoutChecks();
    int columns = one.columns().size();
    return two.columns().size() >= columns
        && ids(table).size() >= ids(old).size()
        && ids(table).subList(0, ids(old).size()).equals(ids(old))
        && identified(from, old, one.columns())
            .equals(identified(to, table, two.columns().subList(0, columns)))
        && identified(from, old, one.constraints()).equals(identified(to, table, two.constraints()))
        && identified(from, old, List.of(new TableText.Definition(one.options())))
            .equals(identified(to, table, List.of(new TableText.Definition(two.options()))))
        && two.columns().subList(columns, two.columns().size()).stream()
            .allMatch(TablePlan::canBeAdded)
        && table.columns().stream()
            .skip(old.columns().size())
            .allMatch(column -> ColumnDeclarations.of(table).defaultsToFill(column));
  }

  /**
   * Whether rows that are there get the column without being written: it may be NULL or has a
   * constant default, and nothing about the rows needs to be checked.
   */
  private static boolean canBeAdded(TableText.Definition column) {
    boolean constant = false;
    boolean notNull = false;
    for (int i = 1; i < column.tokens().size(); i++) {
      Token token = column.tokens().get(i);
      Token before = column.tokens().get(i - 1);
      if (WRITTEN.contains(Sql.fold(token.value())) && token.kind() == Kind.WORD) {
        return false;
      }
      if (before.is("DEFAULT")) {
        constant = !token.is("NULL");
        if (token.symbol('(') || Sql.fold(token.value()).startsWith("current_")) {
          return false;
        }
      }
      notNull |= before.is("NOT") && token.is("NULL");
    }
    return constant || !notNull;
  }

  private static List<List<String>> identified(
      FileSchema schema, MigratedTable table, List<TableText.Definition> definitions) {
    return definitions.stream()
        .map(definition -> IdentifiedText.ofDefinition(schema, table, definition.tokens()))
        .toList();
  }

  private static List<Long> ids(MigratedTable table) {
    return table.columns().stream().map(MigratedColumn::id).toList();
  }
}
