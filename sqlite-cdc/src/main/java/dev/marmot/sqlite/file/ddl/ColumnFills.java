package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.Extensions;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * What a conversion gives to the rows that lack a column. Confined to one thread.
 *
 * <p>It is the constant that ALTER TABLE ADD COLUMN gives to the rows that are there; SQLite itself
 * says, in a database in memory, which defaults are constants, and what the column's type makes of
 * them. A default that is computed would be another one on each node.
 */
public final class ColumnFills implements AutoCloseable {
  private final Connection scratch;
  private final Map<String, Optional<SqliteValue>> constants = new HashMap<>();

  public ColumnFills() {
    try {
      scratch = Extensions.connect(":memory:");
      Statements.execute(scratch, "CREATE TABLE t(a)");
      Statements.execute(scratch, "INSERT INTO t VALUES(1)");
    } catch (SQLException e) {
      throw new SqliteReplicationException("cannot open a database in memory", e);
    }
  }

  /** The constant default, else NULL, else the smallest value of the type, which is not NULL. */
  SqliteValue fill(String type, boolean notNull, String defaultSql) throws SQLException {
    SqliteValue constant = constant(type, defaultSql).orElse(SqliteValue.Null.NULL);
    return constant == SqliteValue.Null.NULL && notNull ? smallest(type) : constant;
  }

  /** Whether a default is constant and gives this value. */
  boolean isDefault(SqliteValue value, String type, String defaultSql) throws SQLException {
    return constant(type, defaultSql).filter(value::equals).isPresent();
  }

  /** The value of the default in a column of this type; empty when it is computed. */
  private Optional<SqliteValue> constant(String type, String defaultSql) throws SQLException {
    // A quoted empty type would be a numeric one.
    String definition = (type.isEmpty() ? "" : Sql.quote(type)) + " DEFAULT " + defaultSql;
    Optional<SqliteValue> known = constants.get(definition);
    if (known != null) {
      return known;
    }
    Optional<SqliteValue> value = Optional.empty();
    if (canBeAdded(definition)) {
      value = Optional.of(first(scratch, "SELECT c FROM t"));
      Statements.execute(scratch, "ALTER TABLE t DROP COLUMN c");
    }
    constants.put(definition, value);
    return value;
  }

  private boolean canBeAdded(String definition) {
    try {
      Statements.execute(scratch, "ALTER TABLE t ADD COLUMN c " + definition);
      return true;
    } catch (SQLException e) {
      return false;
    }
  }

  private static SqliteValue smallest(String type) {
    String upper = type.toUpperCase(Locale.ROOT);
    if (upper.contains("INT")) {
      return new SqliteValue.Int(0);
    }
    if (upper.contains("CHAR") || upper.contains("CLOB") || upper.contains("TEXT")) {
      return new SqliteValue.Text(new byte[0]);
    }
    return upper.isEmpty() || upper.contains("BLOB")
        ? new SqliteValue.Blob(new byte[0])
        : new SqliteValue.Int(0);
  }

  /**
   * A column that is new in a table, with the fill that its author chose. Migration tools leave a
   * value for the existing rows out of the table's text (Django's one-off default). So without a
   * constant default, the fill is the most frequent value, which saves the most rows from being
   * sent.
   *
   * @param column with the fill of its declaration
   * @param unique a UNIQUE index uses the column, so a value that one row has alone is that row's
   *     own
   */
  public static MigratedColumn chosen(
      Connection connection, MigratedTable table, MigratedColumn column, boolean unique)
      throws SQLException {
    if (ColumnDeclarations.of(table).defaultsToFill(column)) {
      return column;
    }
    String most =
        """
        SELECT %1$s COLLATE BINARY, count(*)>1 AND count(*)=(SELECT count(*) FROM %2$s) FROM %2$s
        GROUP BY 1 HAVING count(*)>%3$d ORDER BY count(*) DESC, 1 LIMIT 1
        """
            .formatted(Sql.quote(column.name()), Sql.quote(table.name()), unique ? 1 : 0);
    List<MigratedColumn> found = new ArrayList<>(1);
    try (Query query = new Query(connection, most)) {
      query.forEach(
          row ->
              found.add(
                  new MigratedColumn(
                      column.id(),
                      column.name(),
                      row.values(0, 1).getFirst(),
                      row.number(1) != 0,
                      column.seed())));
    }
    return found.stream().filter(it -> it.fill() != SqliteValue.Null.NULL).findAny().orElse(column);
  }

  /**
   * The declared default for one row, the same on all nodes. SQLite refuses a generated column that
   * could differ, as by a time zone or a function of the application; the result is then empty.
   *
   * @param row tells the row from all others of its table
   * @param millis the time for a default that reads the clock
   */
  public Optional<SqliteValue> computed(
      ColumnDeclarations table, MigratedColumn column, String row, long millis)
      throws SQLException {
    String sql = table.defaultSql(column.name()).orElse("NULL");
    Statements.execute(scratch, "DROP TABLE IF EXISTS computed");
    try {
      Statements.execute(
          scratch,
          "CREATE TABLE computed(a, c %s AS (%s) STORED)"
              .formatted(
                  table.affinity(column.name()),
                  ComputedDefault.forRow(sql, column.seed(), row, millis)));
      Statements.execute(scratch, "INSERT INTO computed VALUES(1)");
    } catch (SQLException e) {
      if (!SqliteError.isStatementFault(e) && !SqliteError.refusesRow(e)) {
        throw e;
      }
      return Optional.empty();
    }
    return Optional.of(first(scratch, "SELECT c FROM computed"));
  }

  private static SqliteValue first(Connection connection, String sql) throws SQLException {
    List<SqliteValue> found = new ArrayList<>();
    try (Query query = new Query(connection, sql)) {
      query.forEach(row -> found.addAll(row.values(0, 1)));
    }
    return found.isEmpty() ? SqliteValue.Null.NULL : found.get(0);
  }

  @Override
  public void close() {
    try {
      scratch.close();
    } catch (SQLException e) {
      throw new SqliteReplicationException("cannot close a database in memory", e);
    }
  }
}
