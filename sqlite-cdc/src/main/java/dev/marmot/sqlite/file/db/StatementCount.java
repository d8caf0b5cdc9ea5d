package dev.marmot.sqlite.file.db;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.function.BiConsumer;

/** What statements are run, so that tests can bound their number and their plans. Thread-safe. */
public final class StatementCount {
  private static final ThreadLocal<long[]> RUN = ThreadLocal.withInitial(() -> new long[1]);

  private static volatile BiConsumer<Connection, String> listener = (_, _) -> {};

  private StatementCount() {}

  /** It is told of each statement that was compiled, on the thread of its connection. */
  public static void listen(BiConsumer<Connection, String> compiled) {
    listener = compiled;
  }

  static PreparedStatement prepare(Connection connection, String sql) throws SQLException {
    PreparedStatement statement = connection.prepareStatement(sql);
    listener.accept(connection, sql);
    return statement;
  }

  static void add() {
    RUN.get()[0]++;
  }

  public static long ofThisThread() {
    return RUN.get()[0];
  }
}
