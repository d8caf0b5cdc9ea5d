package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What SQLite makes of a value when it is stored in a column of another type: it is asked, in a
 * temporary table. Confined to the thread of the connection.
 */
final class StoredValues implements AutoCloseable {
  private static final String TABLE = "temp.__marmot_stored";

  private final Connection connection;
  private final Map<String, Cell> cells = new HashMap<>();

  StoredValues(Connection connection) {
    this.connection = connection;
  }

  /** The value as it is read from a column with the affinity. */
  SqliteValue in(String affinity, SqliteValue value) throws SQLException {
    if (isStoredAsItIs(affinity, value)) {
      return value;
    }
    if (affinity.equals("REAL")
        && value instanceof SqliteValue.Int number
        && number.value() == (int) number.value()) {
      return new SqliteValue.Real((double) number.value());
    }
    Cell cell = cells.get(affinity);
    if (cell == null) {
      cell = new Cell(connection, affinity);
      cells.put(affinity, cell);
    }
    return cell.store(value);
  }

  /** The cases of sqlite.org/datatype3.html, section 3, in which nothing is converted. */
  private static boolean isStoredAsItIs(String affinity, SqliteValue value) {
    return value == SqliteValue.Null.NULL
        || value instanceof SqliteValue.Blob
        || value instanceof LargeValue
        || affinity.equals("BLOB")
        || (value instanceof SqliteValue.Text && affinity.equals("TEXT"))
        || (value instanceof SqliteValue.Int
            && (affinity.equals("INTEGER") || affinity.equals("NUMERIC")));
  }

  @Override
  public void close() throws SQLException {
    for (Cell cell : cells.values()) {
      cell.close();
    }
  }

  /** A table of one value. */
  private static final class Cell {
    private final Connection connection;
    private final String table;
    private final CastQuery write;
    private final Query read;

    Cell(Connection connection, String affinity) throws SQLException {
      this.connection = connection;
      this.table = TABLE + "_" + affinity;
      Statements.execute(connection, "CREATE TABLE %s(v %s)".formatted(table, affinity));
      Statements.execute(connection, "INSERT INTO " + table + " VALUES(NULL)");
      this.write = new CastQuery(connection, p -> "UPDATE " + table + " SET v=" + p.at(1));
      this.read = new Query(connection, "SELECT v FROM " + table);
    }

    SqliteValue store(SqliteValue value) throws SQLException {
      SqliteValue[] stored = {value};
      write.bind(List.of(value)).update();
      read.forEach(row -> stored[0] = row.values(0, 1).get(0));
      return stored[0];
    }

    void close() throws SQLException {
      write.close();
      read.close();
      Statements.execute(connection, "DROP TABLE " + table);
    }
  }
}
