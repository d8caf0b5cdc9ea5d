package dev.marmot.sqlite.control.sample;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;

/**
 * A file with 60 tables, each with one UNIQUE column, and three things that an application does
 * with it. Each returns the CPU time of one operation, in microseconds. Stateless.
 */
public record ManyTables(Path file) {
  public static final int TABLES = 60;
  private static final int CONNECTIONS = 20;

  /** One key block. With the next one, the table's counter would move to the front. */
  private static final int ROWS = 1_000;

  private static final String COLUMNS =
      "(id INTEGER PRIMARY KEY, email TEXT NOT NULL UNIQUE, name TEXT NOT NULL, body TEXT, visits INTEGER NOT NULL DEFAULT 0, price REAL, created TEXT, updated TEXT)";
  private static final String INSERT =
      "INSERT INTO table_%02d(email, name, body, visits) VALUES(%s, 'a name', 'some words of a text', 1)";

  /** Makes the file. */
  public void create() {
    try (Connection connection = connect()) {
      Statements.execute(connection, "PRAGMA journal_mode=WAL");
      Statements.execute(connection, "BEGIN");
      for (int i = 1; i <= TABLES; i++) {
        Statements.execute(connection, "CREATE TABLE table_%02d".formatted(i) + COLUMNS);
      }
      Statements.execute(connection, "COMMIT");
    } catch (SQLException e) {
      throw new SampleShopException("create " + file, e);
    }
  }

  /** Opens a connection, runs one query and closes it, while another connection stays open. */
  public double openAndQuery() {
    return measure(
        CONNECTIONS,
        open -> {
          for (int i = 0; i < CONNECTIONS; i++) {
            try (Connection connection = connect()) {
              var unused = Statements.number(connection, "SELECT visits FROM table_01 WHERE id=1");
            }
          }
        });
  }

  /** Inserts a row into a table, from 1, with a statement that SQLite has to compile. */
  public double unpreparedInsert(int table) {
    String sql = INSERT.formatted(table, "%s");
    return measure(
        ROWS,
        connection -> {
          for (int i = 0; i < ROWS; i++) {
            try (Query insert = new Query(connection, sql.replace("%s", "'" + email(i) + "'"))) {
              insert.update();
            }
          }
        });
  }

  /** The same with a cached statement. */
  public double preparedInsert(int table) {
    return measure(
        ROWS,
        connection -> {
          try (Query insert = new Query(connection, INSERT.formatted(table, "?1"))) {
            for (int i = 0; i < ROWS; i++) {
              insert.bind(1, email(i)).update();
            }
          }
        });
  }

  private static String email(int number) {
    return "user" + number * 7919 % 10_007 + "@example.com";
  }

  private interface Work {
    void run(Connection connection) throws SQLException;
  }

  /** In a transaction that is rolled back, so that each turn finds the same file. */
  private double measure(int operations, Work work) {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    try (Connection connection = connect()) {
      connection.setAutoCommit(false);
      var unused = Statements.number(connection, "SELECT count(*) FROM table_01");
      long begin = threads.getCurrentThreadCpuTime();
      work.run(connection);
      return (threads.getCurrentThreadCpuTime() - begin) / 1e3 / operations;
    } catch (SQLException e) {
      throw new SampleShopException("use " + file, e);
    }
  }

  private Connection connect() throws SQLException {
    return DriverManager.getConnection("jdbc:sqlite:" + file);
  }
}
