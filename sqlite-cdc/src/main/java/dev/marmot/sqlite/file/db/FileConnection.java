package dev.marmot.sqlite.file.db;

import java.sql.SQLException;
import java.util.Properties;
import org.sqlite.jdbc4.JDBC4Connection;

/** A connection with what all connections of its {@link DatabaseFile} share. */
final class FileConnection extends JDBC4Connection {
  final ApplicationTransactions transactions;
  final RestartGuard guard;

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
  public void close() throws SQLException {
    if (!isClosed()) {
      super.close();
      afterClose.run();
    }
  }
}
