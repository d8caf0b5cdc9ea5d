package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.SchemaObject.Kind;
import dev.marmot.sqlite.schema.Autoincrement;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.SchemaText;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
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
  private final Map<String, List<StoredColumn>> columns;

  private final Map<Long, MigratedTable> tables = new LinkedHashMap<>();
  private final List<SchemaObject> objects = new ArrayList<>();

  private FileSchemaReader(Connection connection, TablePatterns excluded, ColumnFills fills)
      throws SQLException {
    this.columns = StoredColumn.read(connection);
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
    List<SchemaText.Row> rows =
        SchemaText.of(connection).rows().stream()
            .filter(row -> !row.own() && !row.sql().isEmpty())
            .sorted(Comparator.comparing(row -> !row.type().equals("table")))
            .toList();
    for (SchemaText.Row row : rows) {
      add(row);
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

  private void add(SchemaText.Row row) throws SQLException {
    String name = row.name();
    String on = row.table();
    String sql = row.sql();
    TableSchema table = replicated.get(Sql.fold(on));
    long id = table == null ? 0 : FileSchema.EMPTY.newTableId(table.name());
    switch (row.type()) {
      case "table" -> {
        if (table != null) {
          tables.put(id, table(id, table, Autoincrement.unmarked(sql)));
        } else if (row.kind() == SchemaText.Kind.VIRTUAL && !excluded.match(name)) {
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
    for (StoredColumn column : columns.getOrDefault(Sql.fold(table.name()), List.of())) {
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
}
