package dev.marmot.sqlite.control.sample;

import dev.marmot.sqlite.file.db.Statements;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;

/**
 * A connection with a cache of 128 MiB to a table with four indexes on random values. Confined to
 * one thread.
 */
public final class IndexedTable implements AutoCloseable {
  private static final String NAME = "marmot_large";

  private final Connection connection;

  private IndexedTable(Connection connection) {
    this.connection = connection;
  }

  public static IndexedTable open(Path file) {
    try {
      return new IndexedTable(
          DriverManager.getConnection(
              "jdbc:sqlite:" + file + "?busy_timeout=60000&cache_size=-131072"));
    } catch (SQLException e) {
      throw new SampleShopException("open " + file, e);
    }
  }

  public void create() {
    execute("PRAGMA journal_mode=WAL");
    execute("BEGIN IMMEDIATE");
    execute(
        "CREATE TABLE " + NAME + "(id INTEGER PRIMARY KEY, a INTEGER, b INTEGER, c TEXT, d TEXT)");
    for (String column : List.of("a", "b", "c", "d")) {
      execute("CREATE INDEX %1$s_%2$s ON %1$s(%2$s)".formatted(NAME, column));
    }
    execute("COMMIT");
  }

  /** Inserts so many rows in one transaction. */
  public void fill(int rows) {
    execute(
        "INSERT INTO "
            + NAME
            + "(a, b, c, d) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n)"
            + " SELECT random(), random(), hex(randomblob(8)), hex(randomblob(8)) FROM n LIMIT "
            + rows);
  }

  /** The largest key; 0 while the table is empty. */
  public long largestKey() {
    try {
      return Statements.number(connection, "SELECT max(id) FROM " + NAME);
    } catch (SQLException e) {
      throw new SampleShopException("read the newest row", e);
    }
  }

  private void execute(String sql) {
    try {
      Statements.execute(connection, sql);
    } catch (SQLException e) {
      throw new SampleShopException("write the table " + NAME, e);
    }
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException e) {
      throw new SampleShopException("close the connection", e);
    }
  }
}
