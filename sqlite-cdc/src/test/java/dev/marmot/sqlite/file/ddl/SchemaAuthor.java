package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.SchemaChange.HeaderNumber;
import dev.marmot.sqlite.file.ddl.SchemaChange.Step;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An application that changes its schema in real SQLite, and what Marmot makes of that when nothing
 * but names is known. Renames are told it. Confined to its test.
 */
public final class SchemaAuthor implements AutoCloseable {
  private final Connection connection;
  private long nextChange;
  FileSchema schema;

  /** Begins with this schema. */
  public SchemaAuthor(int number, String sql) throws SQLException {
    connection = DriverManager.getConnection("jdbc:sqlite::memory:");
    nextChange = number * 1000L;
    run(sql);
    schema = read(connection);
  }

  public static FileSchema read(Connection connection) throws SQLException {
    return FileSchemaReader.read(
        connection, new SchemaReader().read(connection), TablePatterns.NONE);
  }

  /**
   * Runs SQL and says what it changed.
   *
   * @param renames {@code new name, old name} of tables, and of columns as {@code table.column}
   */
  public SchemaChange change(String sql, String... renames) throws SQLException {
    run(sql);
    Map<String, String> before = new HashMap<>();
    for (int i = 0; i < renames.length; i += 2) {
      before.put(renames[i], renames[i + 1]);
    }
    FileSchema now = read(connection);
    List<Step> steps = new ArrayList<>();
    List<Long> known = new ArrayList<>();
    Map<Long, Long> ids = new HashMap<>();
    List<Step> tables = new ArrayList<>();
    for (MigratedTable table : now.tables().values()) {
      Optional<MigratedTable> old = schema.table(before.getOrDefault(table.name(), table.name()));
      MigratedTable named = identified(table, old, before);
      ids.put(table.id(), named.id());
      old.ifPresent(o -> known.add(o.id()));
      if (old.isEmpty()) {
        tables.add(new SchemaChange.TableCreated(named));
      } else if (!old.get().equals(named)) {
        tables.add(new SchemaChange.TableAltered(old.get(), named));
      }
    }
    for (long id : schema.tables().keySet()) {
      if (!known.contains(id)) {
        steps.add(new SchemaChange.TableDropped(id));
      }
    }
    steps.addAll(tables);
    List<SchemaObject> objects =
        now.objects().stream()
            .map(
                o -> new SchemaObject(o.kind(), o.name(), ids.getOrDefault(o.table(), 0L), o.sql()))
            .toList();
    steps.addAll(SchemaChange.steps(schema.objects(), objects));
    if (now.userVersion() != schema.userVersion()) {
      steps.add(new SchemaChange.NumberSet(HeaderNumber.USER_VERSION, now.userVersion()));
    }
    if (now.applicationId() != schema.applicationId()) {
      steps.add(new SchemaChange.NumberSet(HeaderNumber.APPLICATION_ID, now.applicationId()));
    }
    SchemaChange change = new SchemaChange(++nextChange, schema.version(), 0, steps);
    schema = SchemaMerge.apply(change, schema).schema();
    return change;
  }

  private MigratedTable identified(
      MigratedTable table, Optional<MigratedTable> old, Map<String, String> before)
      throws SQLException {
    long id = old.map(MigratedTable::id).orElseGet(() -> schema.newTableId(table.name()));
    Map<Long, Long> ids = new HashMap<>();
    List<MigratedColumn> columns = new ArrayList<>();
    for (MigratedColumn column : table.columns()) {
      String name = before.getOrDefault(table.name() + "." + column.name(), column.name());
      boolean isNew = before.containsValue(table.name() + ".+" + column.name());
      long columnId =
          old.filter(o -> !isNew)
              .flatMap(o -> o.column(name))
              .map(MigratedColumn::id)
              .orElseGet(() -> schema.newColumnId(id, column.name()));
      ids.put(column.id(), columnId);
      MigratedColumn named = new MigratedColumn(columnId, column.name(), column.fill());
      boolean added = old.isPresent() && old.get().column(columnId).isEmpty();
      columns.add(added ? ColumnFills.chosen(connection, table, named, false) : named);
    }
    return new MigratedTable(
        id, table.name(), table.sql(), columns, table.key().stream().map(ids::get).toList());
  }

  private void run(String sql) throws SQLException {
    for (String statement : sql.split(";;", -1)) {
      if (!statement.isBlank()) {
        Statements.execute(connection, statement);
      }
    }
  }

  /** The schema that it has now. */
  public FileSchema schema() {
    return schema;
  }

  /** Names of a table's columns, to be read in a test. */
  static String columns(FileSchema schema, String table) {
    return schema
        .table(table)
        .map(t -> String.join(",", t.columns().stream().map(MigratedColumn::name).toList()))
        .orElse("no table " + Sql.quote(table));
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
