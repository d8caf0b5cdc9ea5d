package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteConnection;

/**
 * Keeps one connection from planning with statistics that call a large table tiny. Confined to the
 * thread of that connection.
 *
 * <p>If {@code ANALYZE} has found one row in a table, SQLite scans that table for each lookup,
 * however large it has become. No hint can force a search by rowid, and no connection can ignore
 * {@code sqlite_stat1}. So such statistics are deleted. The table is then planned as if it had been
 * empty, for which {@code ANALYZE} stores nothing.
 */
public final class OutgrownStatistics {
  private static final Logger log = LoggerFactory.getLogger(OutgrownStatistics.class);

  /** From so many rows on, no statistics make a query of Marmot's read a whole table. */
  public static final int TRUSTED_ROWS = 100;

  /** A table with fewer rows is read quickly enough. */
  private static final int MANY_ROWS = 1_000;

  private static final String TINY =
      "SELECT DISTINCT name FROM main.sqlite_stat1 JOIN main.sqlite_schema ON name=tbl AND type='table'"
          + " WHERE CAST(stat AS INTEGER)<"
          + TRUSTED_ROWS;

  private final Connection connection;
  private long due;

  /** What SQLite has read, as far as is known; it reads the statistics with the schema. */
  private State loaded = new State(-1, List.of());

  public OutgrownStatistics(Connection connection) {
    this.connection = connection;
  }

  /**
   * Call outside a transaction. It looks only once in a while.
   *
   * @param logged the newest row of the change log
   */
  public void check(long logged) throws SQLException {
    long written = logged + ((SQLiteConnection) connection).getDatabase().total_changes();
    if (written >= due && (!exist() || correct())) {
      due = written + MANY_ROWS;
    }
  }

  private boolean exist() throws SQLException {
    return Statements.number(
            connection, "SELECT 1 FROM main.sqlite_schema WHERE name='sqlite_stat1'")
        != 0;
  }

  /** False if that is not possible now, as while the application holds the write lock. */
  private boolean correct() throws SQLException {
    List<String> tiny = new ArrayList<>();
    try (Query tables = new Query(connection, TINY);
        Query delete = new Query(connection, "DELETE FROM main.sqlite_stat1 WHERE tbl=?1")) {
      tables.forEach(row -> tiny.add(row.text(0)));
      for (String table : List.copyOf(tiny)) {
        String rows =
            "SELECT 1 FROM main.%s LIMIT 1 OFFSET %d".formatted(Sql.quote(table), MANY_ROWS - 1);
        if (Statements.number(connection, rows) != 0) {
          delete.bind(1, table).update();
          tiny.remove(table);
        }
      }
    } catch (SQLException e) {
      log.atDebug().setCause(e).log("statistics not corrected"); // replication is only slower
      return false;
    }
    State now = new State(Statements.number(connection, "PRAGMA main.schema_version"), tiny);
    if (!now.equals(loaded)) {
      Statements.execute(connection, "PRAGMA writable_schema=RESET");
      loaded = now;
    }
    return true;
  }

  private record State(long schemaVersion, List<String> tiny) {}
}
