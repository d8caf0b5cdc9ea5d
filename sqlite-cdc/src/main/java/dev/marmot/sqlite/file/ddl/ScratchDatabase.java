package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.file.db.Extensions;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.SchemaObject.Kind;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.sqlite.Collation;

/**
 * An empty database in memory in which SQLite itself says what a schema means: it rewrites texts
 * when columns get other names, and tells what does not fit together. Confined to one thread.
 */
final class ScratchDatabase implements AutoCloseable {
  private final Connection connection;
  private final Set<String> collations = new HashSet<>();

  /** What SQLite says of the virtual tables that could not be created, in lower case. */
  private final Set<String> missingTables = new HashSet<>();

  ScratchDatabase() {
    try {
      connection = Extensions.connect(":memory:");
    } catch (SQLException e) {
      throw new SqliteReplicationException("cannot open a database in memory", e);
    }
  }

  /**
   * Creates a table, changes it, and returns the text that SQLite keeps of it.
   *
   * @throws SQLException when SQLite refuses one of the statements
   */
  String altered(String table, String create, List<String> changes) throws SQLException {
    declareCollations(create);
    Statements.execute(connection, create);
    for (String change : changes) {
      declareCollations(change);
      Statements.execute(connection, change);
    }
    try (PreparedStatement query =
        connection.prepareStatement("SELECT sql FROM sqlite_schema WHERE name=? COLLATE NOCASE")) {
      query.setString(1, table);
      try (ResultSet rows = query.executeQuery()) {
        rows.next();
        return rows.getString(1);
      }
    }
  }

  /**
   * Creates a whole schema.
   *
   * @return what cannot be created, or used, each with SQLite's reason. What only the application's
   *     own SQLite can judge, because it needs functions or modules that are missing here, is fine
   */
  Map<SchemaObject, String> misfits(FileSchema schema) throws SQLException {
    for (MigratedTable table : schema.tables().values()) {
      declareCollations(table.sql());
      Statements.execute(connection, TableText.parse(table.sql()).withoutChecks().sql());
    }
    Map<SchemaObject, String> misfits = new HashMap<>();
    for (SchemaObject object : schema.objects()) {
      declareCollations(object.sql());
      if (object.kind() != Kind.TRIGGER) {
        fits(object, object.sql(), misfits);
      }
    }
    for (SchemaObject object : schema.objects()) {
      MigratedTable table = schema.tables().get(object.table());
      if (object.kind() == Kind.VIEW) {
        fits(object, "EXPLAIN SELECT 1 FROM " + Sql.quote(object.name()), misfits);
      } else if (object.kind() == Kind.TRIGGER
          && fits(object, object.sql(), misfits)
          && table != null
          && !writes(table).stream().allMatch(write -> fits(object, write, misfits))) {
        // Otherwise every write of the table would fail, and so would all other triggers on it.
        Statements.execute(connection, "DROP TRIGGER " + Sql.quote(object.name()));
      }
    }
    return misfits;
  }

  /** No rows are compared here, so the application's collations only need to exist. */
  private void declareCollations(String sql) throws SQLException {
    List<Token> tokens = SqlTokens.of(sql);
    for (int i = 1; i < tokens.size(); i++) {
      String name = Sql.fold(tokens.get(i).value());
      if (tokens.get(i - 1).is("COLLATE")
          && !Sql.isBuiltInCollation(name)
          && collations.add(name)) {
        Collation.create(connection, name, new Placeholder());
      }
    }
  }

  private static final class Placeholder extends Collation {
    @Override
    protected int xCompare(String one, String other) {
      return one.compareTo(other);
    }
  }

  /** Statements that compile all triggers of a table. */
  private static List<String> writes(MigratedTable table) {
    String name = Sql.quote(table.name());
    String same =
        table.columns().stream()
            .map(column -> Sql.quote(column.name()))
            .map(column -> column + "=" + column)
            .collect(Collectors.joining(","));
    return List.of(
        "EXPLAIN INSERT INTO " + name + " DEFAULT VALUES",
        "EXPLAIN UPDATE " + name + " SET " + same,
        "EXPLAIN DELETE FROM " + name);
  }

  private boolean fits(SchemaObject object, String sql, Map<SchemaObject, String> misfits) {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
      return true;
    } catch (SQLException e) {
      String reason = SqliteError.reason(e);
      if (!SqliteError.lacksExtension(e) && !missingTables.contains(Sql.fold(reason))) {
        misfits.put(object, reason);
      } else if (object.kind() == Kind.VIRTUAL_TABLE) {
        missingTables.add("no such table: main." + Sql.fold(object.name()));
      }
      return false;
    }
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException e) {
      throw new SqliteReplicationException("cannot close a database in memory", e);
    }
  }
}
