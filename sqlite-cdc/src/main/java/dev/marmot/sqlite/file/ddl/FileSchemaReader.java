package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.SchemaObject.Kind;
import dev.marmot.sqlite.schema.Autoincrement;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Reads what a file's schema says, to the letter. Marmot's own objects, tables that do not
 * replicate and what stands on them are left out. Confined to one call of {@link #read}.
 */
public final class FileSchemaReader {
  private final Connection connection;
  private final TablePatterns excluded;
  private final ColumnFills fills;
  private final Map<String, TableSchema> replicated = new HashMap<>();
  private final Map<String, List<Column>> columns = new HashMap<>();
  private final Set<String> virtual = new HashSet<>();
  private final Map<Long, MigratedTable> tables = new LinkedHashMap<>();
  private final List<SchemaObject> objects = new ArrayList<>();

  private FileSchemaReader(Connection connection, TablePatterns excluded, ColumnFills fills) {
    this.fills = fills;
    this.connection = connection;
    this.excluded = excluded;
  }

  /**
   * Reads the schema with the ids of a first schema: a table or column has the same one in every
   * file where it has the same name.
   *
   * @param connection in the read transaction in which {@code schema} was read
   */
  public static FileSchema read(
      Connection connection, DatabaseSchema schema, TablePatterns excluded) throws SQLException {
    try (ColumnFills fills = new ColumnFills()) {
      FileSchemaReader reader = new FileSchemaReader(connection, excluded, fills);
      schema.tables().values().forEach(t -> reader.replicated.put(Sql.fold(t.name()), t));
      return reader.read();
    }
  }

  private FileSchema read() throws SQLException {
    readColumns();
    try (Query texts =
        new Query(
            connection,
            "SELECT type,name,tbl_name,sql FROM main.sqlite_schema WHERE sql IS NOT NULL"
                + " ORDER BY type<>'table', rowid")) {
      texts.forEach(row -> add(row.text(0), row.text(1), row.text(2), row.text(3)));
    }
    return new FileSchema(
        tables,
        objects,
        (int) Statements.number(connection, "PRAGMA main.user_version"),
        (int) Statements.number(connection, "PRAGMA main.application_id"),
        Set.of(),
        Set.of(),
        0);
  }

  private void readColumns() throws SQLException {
    try (Query query =
            new Query(
                connection,
                "SELECT t.name,c.name,c.type,c.\"notnull\",ifnull(c.dflt_value,'NULL')"
                    + " FROM pragma_table_list AS t, pragma_table_xinfo(t.name,'main') AS c"
                    + " WHERE t.schema='main' AND t.type='table' AND c.hidden=0 ORDER BY c.cid");
        // Their columns only the application may know, which has the module.
        Query others =
            new Query(
                connection,
                "SELECT name FROM pragma_table_list WHERE schema='main' AND type='virtual'")) {
      query.forEach(
          row ->
              columns
                  .computeIfAbsent(Sql.fold(row.text(0)), t -> new ArrayList<>())
                  .add(new Column(row.text(1), row.text(2), row.number(3) != 0, row.text(4))));
      others.forEach(row -> virtual.add(Sql.fold(row.text(0))));
    }
  }

  private void add(String type, String name, String on, String sql) throws SQLException {
    if (Sql.isOwn(name)) {
      return;
    }
    TableSchema table = replicated.get(Sql.fold(on));
    long id = table == null ? 0 : FileSchema.EMPTY.newTableId(table.name());
    switch (type) {
      case "table" -> {
        if (table != null) {
          tables.put(id, table(id, table, Autoincrement.unmarked(sql)));
        } else if (virtual.contains(Sql.fold(name)) && !excluded.match(name)) {
          objects.add(new SchemaObject(Kind.VIRTUAL_TABLE, name, 0, sql));
        }
      }
      case "index" -> addIf(table != null, new SchemaObject(Kind.INDEX, name, id, sql));
      case "view" -> addIf(!excluded.match(name), new SchemaObject(Kind.VIEW, name, 0, sql));
      default -> {
        boolean onView = !columns.containsKey(Sql.fold(on)) && !excluded.match(on);
        addIf(table != null || onView, new SchemaObject(Kind.TRIGGER, name, id, sql));
      }
    }
  }

  private void addIf(boolean replicates, SchemaObject object) {
    if (replicates) {
      objects.add(object);
    }
  }

  private MigratedTable table(long id, TableSchema table, String sql) throws SQLException {
    List<MigratedColumn> migrated = new ArrayList<>();
    Map<String, Long> ids = new HashMap<>();
    for (Column column : columns.getOrDefault(Sql.fold(table.name()), List.of())) {
      long columnId = FileSchema.EMPTY.newColumnId(id, column.name());
      ids.put(column.name(), columnId);
      migrated.add(
          new MigratedColumn(
              columnId,
              column.name(),
              fills.fill(column.type(), column.notNull(), column.defaultSql())));
    }
    List<Long> key =
        table.key().stream()
            .map(part -> Optional.ofNullable(ids.get(part.name())).orElseThrow())
            .toList();
    return new MigratedTable(id, table.name(), sql, migrated, key);
  }

  /** A stored column as the pragma tells it. */
  private record Column(String name, String type, boolean notNull, String defaultSql) {}
}
