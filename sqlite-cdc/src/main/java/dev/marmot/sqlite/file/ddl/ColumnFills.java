package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.Extensions;
import dev.marmot.sqlite.file.db.Query;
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
 * What a column holds in rows that were written without knowing it. Confined to one thread.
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
   * A column that is new in a table, with the fill that its author chose. Migration tools write the
   * value for the rows that are there into no text when it is for these rows only (Django's one-off
   * default). So where the text has no constant for them, it is the most frequent value.
   *
   * @param unique a UNIQUE index uses the column, so a value that one row has alone is that row's
   *     own
   */
  public MigratedColumn chosen(
      Connection connection, MigratedTable table, MigratedColumn column, boolean unique)
      throws SQLException {
    boolean[] told = {true};
    try (Query declared =
        new Query(
            connection,
            "SELECT type,\"notnull\",ifnull(dflt_value,'NULL') FROM pragma_table_xinfo(?1,'main')"
                + " WHERE name=?2")) {
      declared
          .bind(1, table.name())
          .bind(2, column.name())
          .forEach(
              row -> {
                Optional<SqliteValue> constant = constant(row.text(0), row.text(2));
                boolean none = constant.equals(Optional.of(SqliteValue.Null.NULL));
                told[0] = constant.isPresent() && !(none && row.number(1) != 0);
              });
    }
    String name = Sql.quote(column.name());
    String most =
        ("SELECT %s COLLATE BINARY FROM %s GROUP BY 1 HAVING count(*)>%d"
                + " ORDER BY count(*) DESC, 1 LIMIT 1")
            .formatted(name, Sql.quote(table.name()), unique ? 1 : 0);
    SqliteValue value = told[0] ? SqliteValue.Null.NULL : first(connection, most);
    return value == SqliteValue.Null.NULL
        ? column
        : new MigratedColumn(column.id(), column.name(), value);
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
