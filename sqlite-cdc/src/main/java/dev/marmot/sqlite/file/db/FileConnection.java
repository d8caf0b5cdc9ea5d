package dev.marmot.sqlite.file.db;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Properties;
import org.jspecify.annotations.Nullable;
import org.sqlite.jdbc4.JDBC4Connection;

/** A connection with what all connections of its {@link DatabaseFile} share. */
final class FileConnection extends JDBC4Connection {
  final ApplicationTransactions transactions;
  final RestartGuard guard;

  @Nullable HiddenTriggers hidden;

  private final Runnable afterClose;

  FileConnection(
      String uri,
      Properties settings,
      ApplicationTransactions transactions,
      RestartGuard guard,
      Runnable afterClose)
      throws SQLException {
    super("jdbc:sqlite:" + uri, uri, settings);
    this.transactions = transactions;
    this.guard = guard;
    this.afterClose = afterClose;
  }

  @Override
  public PreparedStatement prepareStatement(String sql, int type, int concurrency, int holdability)
      throws SQLException {
    if (hidden != null) {
      hidden.before(sql);
    }
    return super.prepareStatement(sql, type, concurrency, holdability);
  }

  @Override
  public Statement createStatement(int type, int concurrency, int holdability) throws SQLException {
    if (hidden != null) {
      hidden.reveal(); // it may run anything
    }
    return super.createStatement(type, concurrency, holdability);
  }

  @Override
  public void close() throws SQLException {
    if (!isClosed()) {
      super.close();
      afterClose.run();
    }
  }
}
