package dev.marmot.sqlite.file.db;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Optional;

/** Statements without parameters that are run once. Pure functions of a connection. */
public final class Statements {
  private Statements() {}

  public static void execute(Connection connection, String sql) throws SQLException {
    try (PreparedStatement statement = prepare(connection, sql)) {
      statement.execute();
    }
  }

  private static PreparedStatement prepare(Connection connection, String sql) throws SQLException {
    StatementCount.add();
    return StatementCount.prepare(connection, sql);
  }

  /** What one node accepted, all nodes store: the checks were made where the row was written. */
  public static void trustRows(Connection connection) throws SQLException {
    execute(connection, "PRAGMA foreign_keys=OFF");
    execute(connection, "PRAGMA ignore_check_constraints=ON");
    execute(connection, "PRAGMA recursive_triggers=OFF");
  }

  /** Makes their modules write what they have buffered to their shadow tables. */
  public static void flushVirtualTables(Connection connection) throws SQLException {
    execute(connection, "SAVEPOINT __marmot_flush");
    execute(connection, "RELEASE __marmot_flush");
  }

  /** The first column of the first row; 0 when there is none, or it is NULL. */
  public static long number(Connection connection, String sql) throws SQLException {
    try (PreparedStatement statement = prepare(connection, sql);
        ResultSet rows = statement.executeQuery()) {
      return rows.next() ? rows.getLong(1) : 0;
    }
  }

  /** The first column of the first row; empty when there is none, or it is NULL. */
  public static Optional<String> text(Connection connection, String sql) throws SQLException {
    try (PreparedStatement statement = prepare(connection, sql);
        ResultSet rows = statement.executeQuery()) {
      return rows.next() ? Optional.ofNullable(rows.getString(1)) : Optional.empty();
    }
  }
}
