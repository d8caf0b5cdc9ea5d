package dev.marmot.sqlite.migration.capture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.migration.apply.RowsWithoutRoom;
import dev.marmot.sqlite.migration.apply.SchemaConversion;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The file of another node, which hears of schema changes and takes rows. One thread. */
final class OtherFile implements AutoCloseable, RowsWithoutRoom {
  private final Connection connection;
  private final Hooks hooks = new Hooks(new SchemaReader());
  private FileSchema schema;

  /** Begins as a file that was made in the same way. */
  OtherFile(Path file, FileSchema schema, String... statements) throws SQLException {
    this.connection = DriverManager.getConnection("jdbc:sqlite:" + file);
    this.schema = schema;
    Statements.execute(connection, "PRAGMA synchronous=OFF");
    for (String sql : statements) {
      Statements.execute(connection, sql);
    }
    var unused = hooks.install(connection, false, 0);
  }

  /** Converts the file to another schema. */
  void become(FileSchema next) throws SQLException {
    Statements.execute(connection, "BEGIN IMMEDIATE");
    assertThat(SchemaConversion.convert(connection, hooks, schema, next, this).held()).isEmpty();
    Statements.execute(connection, "COMMIT");
    schema = next;
  }

  void run(String sql) throws SQLException {
    Statements.execute(connection, sql);
  }

  @Override
  public Claim claim(MigratedTable table, List<SqliteValue> key) {
    return new Claim(Standing.UNSEEN, 0, key.hashCode());
  }

  @Override
  public void removed(
      MigratedTable table, List<SqliteValue> key, List<SqliteValue> row, String reason) {
    throw new AssertionError("no room for " + row + " of " + table + ": " + reason);
  }

  /** Only where no key is declared, the rowid is the same in all files. */
  private static void insert(Connection to, MigratedTable table, long rowid, List<Object> values)
      throws SQLException {
    List<String> columns = new ArrayList<>();
    table.columns().forEach(column -> columns.add(Sql.quote(column.name())));
    List<Object> all = new ArrayList<>(values);
    if (table.rowidKey()) {
      columns.add("rowid");
      all.add(rowid);
    }
    String sql =
        "INSERT INTO %s(%s) VALUES(?%s)"
            .formatted(
                Sql.quote(table.name()), String.join(",", columns), ",?".repeat(all.size() - 1));
    try (PreparedStatement insert = to.prepareStatement(sql)) {
      for (int i = 0; i < all.size(); i++) {
        insert.setObject(i + 1, all.get(i));
      }
      insert.execute();
    }
  }

  /** Takes the row that the author's file has under a key, or that there is none. */
  void take(Connection author, String name, Object key) throws SQLException {
    MigratedTable table = schema.table(name).orElseThrow();
    String condition = " FROM %s WHERE %s=?".formatted(Sql.quote(name), key(table));
    try (PreparedStatement delete = connection.prepareStatement("DELETE" + condition);
        PreparedStatement find = author.prepareStatement("SELECT rowid,*" + condition)) {
      delete.setObject(1, key);
      delete.execute();
      find.setObject(1, key);
      try (ResultSet rows = find.executeQuery()) {
        if (rows.next()) {
          List<Object> values = new ArrayList<>();
          for (int i = 0; i < table.columns().size(); i++) {
            values.add(rows.getObject(i + 2));
          }
          insert(connection, table, rows.getLong(1), values);
        }
      }
    }
  }

  private static String key(MigratedTable table) {
    return table.rowidKey()
        ? "rowid"
        : Sql.quote(table.column(table.key().get(0)).orElseThrow().name());
  }

  /** All rows: table and key, then the values as SQL. */
  Map<String, String> rows() throws SQLException {
    return rows(connection, schema);
  }

  static Map<String, String> rows(Connection connection, FileSchema schema) throws SQLException {
    Map<String, String> rows = new TreeMap<>();
    for (MigratedTable table : schema.tables().values()) {
      String values =
          table.columns().stream()
              .map(column -> "quote(" + Sql.quote(column.name()) + ")")
              .collect(Collectors.joining("||','||"));
      try (Query query =
          new Query(
              connection,
              "SELECT %s,%s FROM %s".formatted(key(table), values, Sql.quote(table.name())))) {
        query.forEach(row -> rows.put(table.name() + ":" + row.text(0), row.text(1)));
      }
    }
    return rows;
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
