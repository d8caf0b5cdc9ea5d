package dev.marmot.node.simulation.oracle;

import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.file.kept.ConflictLog;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** An application's connection, with foreign keys enforced. Values are read as text. */
final class AppConnection implements AutoCloseable {
  /** The application's own objects, without what key blocks add to their text. */
  static final String OBJECTS =
      "(SELECT type, name, tbl_name, replace(sql, ' AuToInCrEmEnT', '') sql FROM sqlite_schema"
          + " WHERE name NOT GLOB '__marmot*' AND name NOT GLOB 'sqlite_*')";

  private static final int SQLITE_CONSTRAINT = 19;

  private final String file;
  private final Connection connection;

  AppConnection(String file) {
    this.file = file;
    try {
      connection =
          DriverManager.getConnection(
              "jdbc:sqlite:" + file + "?synchronous=NORMAL&foreign_keys=ON&busy_timeout=120000");
    } catch (SQLException e) {
      throw failed("open", e);
    }
  }

  /** Its triggers read a simulated clock from now on. */
  void use(ApplicationClock clock, int node) {
    try {
      var unused = clock.install(node, connection);
    } catch (SQLException e) {
      throw failed("set the clock", e);
    }
  }

  /** A database in memory with this one's schema and rows, and nothing of Marmot's. */
  AppConnection plainCopy() {
    AppConnection copy = new AppConnection(":memory:");
    column("SELECT sql FROM " + OBJECTS + " ORDER BY type DESC, name").forEach(copy::execute);
    // Rows that violate a constraint were reported in the round that produced them.
    copy.execute("PRAGMA foreign_keys=OFF; PRAGMA ignore_check_constraints=ON");
    copy.execute("ATTACH '" + file.replace("'", "''") + "' AS node");
    tables().forEach(it -> copy.execute("INSERT INTO %1$s SELECT * FROM node.%1$s".formatted(it)));
    copy.execute("DETACH node; PRAGMA foreign_keys=ON; PRAGMA ignore_check_constraints=OFF");
    return copy;
  }

  List<String> tables() {
    return column("SELECT name FROM " + OBJECTS + " WHERE type='table' ORDER BY name");
  }

  void execute(String script) {
    try (Statement statement = connection.createStatement()) {
      statement.executeUpdate(script);
    } catch (SQLException e) {
      throw failed(script, e);
    }
  }

  /** Runs all statements or none; returns the message if a constraint or trigger refuses one. */
  Optional<String> attempt(String script) {
    try (Statement statement = connection.createStatement()) {
      statement.executeUpdate("SAVEPOINT attempt; " + script + "; RELEASE attempt");
      return Optional.empty();
    } catch (SQLException e) {
      if (e.getErrorCode() != SQLITE_CONSTRAINT) {
        throw failed(script, e);
      }
      execute("ROLLBACK TO attempt; RELEASE attempt");
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /** Each row's values by column name, in the order of the query. */
  List<Map<String, String>> rows(String query) {
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(query)) {
      List<String> names = new ArrayList<>();
      for (int i = 1; i <= result.getMetaData().getColumnCount(); i++) {
        names.add(result.getMetaData().getColumnLabel(i));
      }
      List<Map<String, String>> rows = new ArrayList<>();
      while (result.next()) {
        Map<String, String> row = new LinkedHashMap<>();
        for (int i = 0; i < names.size(); i++) {
          row.put(names.get(i), Objects.requireNonNullElse(result.getString(i + 1), "NULL"));
        }
        rows.add(row);
      }
      return rows;
    } catch (SQLException e) {
      throw failed(query, e);
    }
  }

  /** Each row as one line. */
  List<String> column(String query) {
    return rows(query).stream().map(row -> String.join(" ", row.values())).toList();
  }

  long number(String query) {
    return Long.parseLong(column(query).get(0));
  }

  /** The entries of the conflict log that have a larger id. */
  List<LoggedConflict> conflicts(long after) {
    List<LoggedConflict> entries = new ArrayList<>();
    try {
      ConflictLog.forEach(connection, after, entries::add);
    } catch (SQLException e) {
      throw failed("read the conflict log", e);
    }
    return entries;
  }

  private static IllegalStateException failed(String what, SQLException cause) {
    return new IllegalStateException(
        "the application got " + cause.getMessage() + " for: " + what, cause);
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException e) {
      throw failed("close", e);
    }
  }
}
