package dev.marmot.sqlite.apply.backup;

import dev.marmot.sqlite.file.db.Extensions;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.Autoincrement;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.LockTables;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.UserTrigger;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The application's part of a file's {@code sqlite_schema}, without excluded tables. Immutable.
 *
 * @param groups each table, virtual table or view, followed by its indexes and triggers in the
 *     order of the file; by the folded name of the first
 * @param header the values of {@code user_version} and {@code application_id}
 * @param unreplicated folded names of the tables whose rows stay on their node
 * @param indexed folded names of the tables whose triggers maintain a virtual table
 */
record DeclaredObjects(
    Map<String, List<Declared>> groups,
    Map<String, Long> header,
    Set<String> unreplicated,
    Set<String> indexed) {

  /** A row of {@code sqlite_schema}. Immutable. */
  record Declared(String type, String name, String sql) {
    boolean isVirtual() {
      return sql.startsWith("CREATE VIRTUAL TABLE");
    }

    boolean isOrdinaryTable() {
      return type.equals("table") && !isVirtual();
    }

    boolean isUniqueIndex() {
      return sql.startsWith("CREATE UNIQUE INDEX");
    }

    boolean isTrigger() {
      return type.equals("trigger");
    }
  }

  static DeclaredObjects read(Connection file, TablePatterns excluded) throws SQLException {
    Set<String> shadows = Extensions.shadowTables(file);
    Map<String, List<Declared>> groups = new LinkedHashMap<>();
    try (Query objects =
        new Query(
            file,
            """
            SELECT type, name, sql, tbl_name FROM main.sqlite_schema
            WHERE sql IS NOT NULL AND name NOT GLOB 'sqlite_*' AND tbl_name NOT IN
              (SELECT name FROM pragma_table_list WHERE schema='main' AND type='shadow')
            ORDER BY type NOT IN ('table','view'), rowid
            """)) {
      objects.forEach(
          row -> {
            String table = row.text(3);
            boolean local = excluded.match(table) || LockTables.contains(table);
            if (!Sql.isOwn(row.text(1))
                && !Sql.isOwn(table)
                && !local
                && !shadows.contains(table)) {
              groups
                  .computeIfAbsent(Sql.fold(table), name -> new ArrayList<>())
                  .add(new Declared(row.text(0), row.text(1), Autoincrement.unmarked(row.text(2))));
            }
          });
    }
    Map<String, Long> header = new TreeMap<>();
    for (String pragma : List.of("user_version", "application_id")) {
      header.put(pragma, Statements.number(file, "PRAGMA main." + pragma));
    }
    DatabaseSchema schema = new SchemaReader(excluded).read(file);
    return new DeclaredObjects(
        groups,
        header,
        schema.refusedNames(),
        schema.tables().values().stream()
            .filter(table -> table.userTriggers().stream().anyMatch(UserTrigger::runsOnReplicas))
            .map(TableSchema::name)
            .map(Sql::fold)
            .collect(Collectors.toSet()));
  }

  /** Empty when the file has no table or view of this name. */
  List<Declared> group(String name) {
    return groups.getOrDefault(name, List.of());
  }

  boolean isVirtual(String name) {
    return group(name).stream().anyMatch(Declared::isVirtual);
  }

  /** Whether the schema that nodes share has an object of this name. */
  boolean replicates(String name) {
    return groups.containsKey(name) && (isVirtual(name) || !unreplicated.contains(name));
  }
}
