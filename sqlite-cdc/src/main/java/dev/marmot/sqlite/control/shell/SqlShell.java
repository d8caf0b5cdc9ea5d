package dev.marmot.sqlite.control.shell;

import dev.marmot.sqlite.file.db.Extensions;
import dev.marmot.sqlite.file.db.SqliteError;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.sqlite.ExtendedCommand;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteLimits;
import org.sqlite.core.DB;

/** Runs statements as an application would, byte for byte. Confined to one thread. */
public final class SqlShell implements AutoCloseable {
  private static final int LONGEST_DRIVER_COMMAND = 8192;

  private final Connection connection;
  private final DB db;
  private final RowOutput out;

  /** Takes the results. */
  public interface RowOutput {
    /** Text is as it is stored, a blob is a literal, and NULL is empty. */
    void row(List<byte[]> values) throws IOException;

    /** A statement has ended. */
    void flush() throws IOException;
  }

  private SqlShell(Connection connection, RowOutput out) {
    this.connection = connection;
    this.db = ((SQLiteConnection) connection).getDatabase();
    this.out = out;
  }

  /** Opens a file that is there. */
  public static SqlShell open(Path file, RowOutput out) throws SQLException {
    Connection connection = Extensions.connect(file.toUri().toString());
    try (Statement statement = connection.createStatement()) {
      statement.execute("PRAGMA busy_timeout=5000");
      // The driver's default is one megabyte.
      ((SQLiteConnection) connection)
          .setLimit(SQLiteLimits.SQLITE_LIMIT_SQL_LENGTH, SqlScript.MOST_MEBIBYTES << 20);
      return new SqlShell(connection, out);
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  /**
   * Runs all statements of a stream, and stops at the first that fails.
   *
   * @param source names the stream in errors
   */
  public void run(InputStream statements, String source) throws IOException, SQLException {
    SqlScript script = new SqlScript(statements);
    try {
      for (Optional<byte[]> sql = script.next(); sql.isPresent(); sql = script.next()) {
        run(sql.get());
      }
    } catch (SQLException | IllegalArgumentException e) {
      throw new SQLException(
          "cannot run the statement in line %d of %s: %s; the statements after it did not run"
              .formatted(
                  script.line(),
                  source,
                  e instanceof SQLException refused ? SqliteError.reason(refused) : e.getMessage()),
          e);
    }
  }

  private void run(byte[] sql) throws IOException, SQLException {
    if (sql[0] == '.') {
      throw new IllegalArgumentException("only the sqlite3 tool has dot commands");
    }
    // The driver adds `backup to FILE` and `restore from FILE` to SQL.
    ExtendedCommand.SQLExtension command =
        sql.length > LONGEST_DRIVER_COMMAND
            ? null
            : ExtendedCommand.parse(new String(sql, StandardCharsets.UTF_8));
    if (command != null) {
      command.execute(db);
      return;
    }
    try (ByteStatement statement = new ByteStatement(db, sql)) {
      while (statement.step()) {
        List<byte[]> values = new ArrayList<>();
        for (int column = 0; column < statement.columns(); column++) {
          values.add(statement.value(column));
        }
        out.row(values);
      }
    } finally {
      out.flush();
    }
  }

  /** Rolls back a transaction that the statements left open; returns whether there was one. */
  public boolean rollBack() throws SQLException {
    try {
      db._exec("ROLLBACK");
      return true;
    } catch (SQLException e) {
      if (!SqliteError.reason(e).contains("no transaction is active")) {
        throw e;
      }
      return false;
    }
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
