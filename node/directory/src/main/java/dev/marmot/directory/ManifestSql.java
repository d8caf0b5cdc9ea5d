package dev.marmot.directory;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.sqlite.SQLiteConfig;

/** The connection to a manifest, with its prepared statements. A write begins a transaction. */
final class ManifestSql implements AutoCloseable {
  private final UnaryOperator<String> explained;
  private final Connection connection;
  private final Map<String, PreparedStatement> statements = new HashMap<>();
  private boolean writing;

  /** Turns the current row into a value. */
  @FunctionalInterface
  interface RowReader<T> {
    T read(ResultSet row) throws SQLException, InvalidProtocolBufferException;
  }

  /** To a node's own manifest. */
  ManifestSql(Path file) {
    this(
        file,
        withWal(),
        why ->
            "cannot use the manifest %s: %s; free space on its disk, or if it is damaged, stop this node and delete it"
                .formatted(file, why));
  }

  /**
   * @param explained turns SQLite's message into one for the operator
   */
  ManifestSql(Path file, SQLiteConfig config, UnaryOperator<String> explained) {
    this.explained = explained;
    config.setGetGeneratedKeys(false);
    try {
      this.connection = config.createConnection(DatabaseFiles.url(file));
    } catch (SQLException e) {
      throw failure(e);
    }
  }

  private static SQLiteConfig withWal() {
    SQLiteConfig config = new SQLiteConfig();
    config.setJournalMode(SQLiteConfig.JournalMode.WAL);
    config.setSynchronous(SQLiteConfig.SynchronousMode.NORMAL);
    return config;
  }

  private ManifestException failure(Exception cause) {
    return new ManifestException(explained.apply(String.valueOf(cause.getMessage())), cause);
  }

  void execute(String sql) {
    try (Statement statement = connection.createStatement()) {
      statement.executeUpdate(sql);
    } catch (SQLException e) {
      throw failure(e);
    }
  }

  private PreparedStatement prepare(String sql, Object... values) throws SQLException {
    PreparedStatement statement = statements.get(sql);
    if (statement == null) {
      statement = connection.prepareStatement(sql);
      statements.put(sql, statement);
    }
    for (int i = 0; i < values.length; i++) {
      statement.setObject(
          i + 1, values[i] instanceof ByteString bytes ? bytes.toByteArray() : values[i]);
    }
    return statement;
  }

  /** Returns how many rows it changed. */
  int update(String sql, Object... values) {
    try {
      if (!writing) {
        // Without this the driver ends the transaction of each statement.
        connection.setAutoCommit(false);
        writing = true;
      }
      return prepare(sql, values).executeUpdate();
    } catch (SQLException e) {
      throw failure(e);
    }
  }

  <T> List<T> query(String sql, RowReader<T> reader, Object... values) {
    try (ResultSet rows = prepare(sql, values).executeQuery()) {
      List<T> found = new ArrayList<>();
      while (rows.next()) {
        found.add(reader.read(rows));
      }
      return found;
    } catch (SQLException | InvalidProtocolBufferException e) {
      throw failure(e);
    }
  }

  long number(String sql, Object... values) {
    return query(sql, row -> row.getLong(1), values).get(0);
  }

  boolean isWriting() {
    return writing;
  }

  void commit() {
    try {
      connection.setAutoCommit(true);
      writing = false;
    } catch (SQLException e) {
      throw failure(e);
    }
  }

  /** Rolls back what is not committed. */
  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException e) {
      throw failure(e);
    }
  }
}
