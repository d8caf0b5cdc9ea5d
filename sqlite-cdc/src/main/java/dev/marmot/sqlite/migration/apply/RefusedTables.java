package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tables of the common schema that no longer replicate in this file, for example because the
 * application gave one an index with its own collation. Marmot cannot copy their rows and their
 * text may not be the known one, so a conversion only renames them and appends columns. Confined to
 * one conversion.
 */
final class RefusedTables {
  private static final Logger log = LoggerFactory.getLogger(RefusedTables.class);

  private final FileSchema from;
  private final FileSchema to;
  private final Set<Long> ids;

  private RefusedTables(FileSchema from, FileSchema to, Set<Long> ids) {
    this.from = from;
    this.to = to;
    this.ids = ids;
  }

  /** Those that stay in the schema. Call before the file is changed. */
  static RefusedTables find(Connection connection, FileSchema from, FileSchema to)
      throws SQLException {
    Set<String> logged = Hooks.numbers(connection).keySet();
    Set<Long> ids = new HashSet<>();
    // A refused table loses Marmot's triggers, which is much cheaper to see.
    if (from.tables().values().stream().anyMatch(t -> !logged.contains(Sql.fold(t.name())))) {
      new SchemaReader()
          .read(connection)
          .refused()
          .forEach(refused -> from.table(refused.table()).ifPresent(table -> ids.add(table.id())));
    }
    ids.retainAll(to.tables().keySet());
    return new RefusedTables(from, to, ids);
  }

  boolean contains(long table) {
    return ids.contains(table);
  }

  /** Makes the changes that need neither the rows nor the indexes. */
  void follow(SchemaRows schema) throws SQLException {
    for (long id : ids) {
      MigratedTable old = Objects.requireNonNull(from.tables().get(id));
      MigratedTable table = Objects.requireNonNull(to.tables().get(id));
      if (old.equals(table)) {
        continue;
      }
      List<SchemaRows.SchemaRow> asKnown =
          schema.read().stream().filter(row -> row.sql().equals(old.sql())).toList();
      if (!Sql.fold(old.name()).equals(Sql.fold(table.name()))) {
        schema.renameTable(old.name(), table.name());
      }
      if (!asKnown.isEmpty()
          && TablePlan.of(from, to, table).editsText()
          && table.columns().containsAll(old.columns())) {
        long place = asKnown.get(0).place();
        schema.write(
            schema.read().stream()
                .filter(row -> row.place() == place)
                .map(row -> row.with(table.sql()))
                .toList());
      } else {
        log.atWarn()
            .addKeyValue("table", table.name())
            .addKeyValue("sql", table.sql())
            .log("table is not replicated here and keeps its columns; change it by hand");
      }
    }
  }
}
