package dev.marmot.sqlite.control.sample;

import dev.marmot.sqlite.file.db.Statements;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * One application's connection to a table that takes a load of rows. Confined to one thread.
 *
 * <p>Each writer numbers its rows from 1 on, and commits them in this order; since a transaction
 * arrives whole, the newest number tells which rows are there.
 */
public final class LoadTable implements AutoCloseable {

  /** The tables have this name, and a number from 0 on. */
  private static final String NAME = "marmot_bench_";

  /** More rows than any writer writes. */
  private static final long OF_EACH_WRITER = 1L << 40;

  private static final int TEXT = 1 << 16;

  private static final String COLUMNS = "(id INTEGER PRIMARY KEY, n INTEGER, body TEXT)";

  private final Connection connection;
  private final List<PreparedStatement> inserts = new ArrayList<>();
  private final PreparedStatement newest;
  private final SplittableRandom random = new SplittableRandom();
  private final int bytes;
  private final String text;

  private LoadTable(Connection connection, int bytes) throws SQLException {
    this.connection = connection;
    this.bytes = bytes;
    this.text = new String(random.ints(TEXT + bytes, 'a', 'z' + 1).toArray(), 0, TEXT + bytes);

    long tables =
        Statements.number(
            connection, "SELECT count(*) FROM sqlite_schema WHERE name GLOB '" + NAME + "[0-9]*'");

    for (int i = 0; i < tables; i++) {
      inserts.add(connection.prepareStatement("INSERT INTO " + NAME + i + " VALUES(?, ?, ?)"));
    }
    this.newest =
        connection.prepareStatement("SELECT max(id) FROM " + NAME + "0 WHERE id > ? AND id < ?");
  }

  /**
   * Makes a new file.
   *
   * @param tables over which the rows of each transaction are spread
   * @param rows that it has from the beginning, the same in every file
   */
  public static void create(Path file, int tables, int rows) {
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = connection.createStatement()) {
      statement.execute("PRAGMA journal_mode=WAL");
      for (int i = 0; i < tables; i++) {
        statement.execute("CREATE TABLE " + NAME + i + COLUMNS);
      }
      statement.execute(
          "INSERT INTO "
              + NAME
              + "0 WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c)"
              + " SELECT i, i, printf('%0100d', i) FROM c LIMIT "
              + rows);
    } catch (SQLException e) {
      throw new SampleShopException("create " + file, e);
    }
  }

  /** Gives a file that is in use one table; fails when it has that already. */
  public static void addTo(Path file) {
    execute(file, "CREATE TABLE " + NAME + 0 + COLUMNS);
  }

  /** Drops what {@link #addTo} made. */
  public static void removeFrom(Path file) {
    execute(file, "DROP TABLE " + NAME + 0);
  }

  private static void execute(Path file, String sql) {
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      Statements.execute(connection, "PRAGMA busy_timeout=60000");
      Statements.execute(connection, sql);
    } catch (SQLException e) {
      throw new SampleShopException("change the tables of " + file, e);
    }
  }

  /**
   * Connects as applications do.
   *
   * @param bytes of text in each row
   */
  public static LoadTable open(Path file, int bytes) {
    try {
      Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file);
      try (Statement statement = connection.createStatement()) {
        statement.execute("PRAGMA busy_timeout=60000");
        return new LoadTable(connection, bytes);
      } catch (SQLException e) {
        connection.close();
        throw e;
      }
    } catch (SQLException e) {
      throw new SampleShopException("open " + file, e);
    }
  }

  /** Commits no longer wait for the disk, as most applications have it in WAL mode. */
  public void stopSyncing() {
    try {
      Statements.execute(connection, "PRAGMA synchronous=NORMAL");
    } catch (SQLException e) {
      throw new SampleShopException("stop syncing", e);
    }
  }

  /** Inserts rows in one transaction, the first under this number. */
  public void insert(int writer, long first, int rows) {
    try {
      connection.setAutoCommit(false);
      for (long number = first; number < first + rows; number++) {
        // The last row goes into the first table, where readers look.
        PreparedStatement insert =
            inserts.get((int) ((first + rows - 1 - number) % inserts.size()));
        int begin = random.nextInt(TEXT);
        insert.setLong(1, key(writer, number));
        insert.setLong(2, number);
        insert.setString(3, text.substring(begin, begin + bytes));
        insert.executeUpdate();
      }
      connection.commit();
      connection.setAutoCommit(true);
    } catch (SQLException e) {
      throw new SampleShopException("insert rows", e);
    }
  }

  private static long key(int writer, long number) {
    return writer * OF_EACH_WRITER + number;
  }

  /** The number of the newest row of a writer; 0 when there is none. */
  public long newest(int writer) {
    try {
      newest.setLong(1, key(writer, 0));
      newest.setLong(2, key(writer + 1, 0));
      try (ResultSet row = newest.executeQuery()) {
        long id = row.next() ? row.getLong(1) : 0;
        return id == 0 ? 0 : id - key(writer, 0);
      }
    } catch (SQLException e) {
      throw new SampleShopException("read the newest row", e);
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
