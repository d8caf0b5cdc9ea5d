package dev.marmot.sqlite.shell;

import dev.marmot.sqlite.db.Extensions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HexFormat;
import java.util.StringJoiner;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Runs statements as an application would, and prints rows as sqlite3 does. One thread. */
public final class SqlShell implements AutoCloseable {
  /** The body of a trigger has statements of its own. */
  private static final Pattern TRIGGER =
      Pattern.compile("(?is)\\s*CREATE\\s+(TEMP(ORARY)?\\s+)?TRIGGER\\b.*");

  private static final Pattern TRIGGER_END = Pattern.compile("(?is).*\\bEND\\s*;\\s*");

  private final Connection connection;
  private final PrintWriter out;

  private SqlShell(Connection connection, PrintWriter out) {
    this.connection = connection;
    this.out = out;
  }

  /** Opens a file that is there. */
  public static SqlShell open(Path file, PrintWriter out) throws SQLException {
    Connection connection = Extensions.connect(file.toString());
    try (Statement statement = connection.createStatement()) {
      statement.execute("PRAGMA busy_timeout=5000");
      return new SqlShell(connection, out);
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  /** Runs one statement; values are separated by bars. */
  public void run(String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      if (statement.execute(sql)) {
        try (ResultSet rows = statement.getResultSet()) {
          while (rows.next()) {
            StringJoiner line = new StringJoiner("|");
            for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
              line.add(text(rows.getObject(i)));
            }
            out.println(line);
          }
        }
      }
    }
  }

  private static String text(@Nullable Object value) {
    if (value instanceof byte[] bytes) {
      return "x'" + HexFormat.of().formatHex(bytes) + "'";
    }
    return value == null ? "" : value.toString();
  }

  /**
   * Runs statements that each end with a semicolon at the end of a line, until there is no more.
   */
  public void run(BufferedReader statements) throws IOException, SQLException {
    StringBuilder sql = new StringBuilder();
    for (String line = statements.readLine(); line != null; line = statements.readLine()) {
      sql.append(line).append('\n');
      boolean ends = line.stripTrailing().endsWith(";");
      if (ends && (!TRIGGER.matcher(sql).matches() || TRIGGER_END.matcher(sql).matches())) {
        run(sql.toString());
        sql.setLength(0);
      }
    }
    if (!sql.toString().isBlank()) {
      run(sql.toString());
    }
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
