package dev.marmot.node.simulation.cluster;

import dev.marmot.sqlite.file.bookkeeping.OutgrownStatistics;
import dev.marmot.sqlite.file.db.StatementCount;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.regex.Pattern;

/**
 * Explains each statement that Marmot compiles, on empty copies of its schema: without statistics,
 * and with misleading ones.
 */
final class QueryPlans implements AutoCloseable {
  private static final Pattern READS =
      Pattern.compile(
          "(?is)\\s*(SELECT|WITH|INSERT|REPLACE|UPDATE|DELETE|CREATE (TEMP )?TABLE).*\\b(WHERE|ON|ORDER|GROUP)\\b.*");
  private static final Pattern CREATE =
      Pattern.compile("CREATE (UNIQUE |VIRTUAL )?(TABLE|INDEX|VIEW) ");
  private static final Pattern COSTLY = Pattern.compile("^SCAN \\S+|AUTOMATIC|BLOOM FILTER");

  private final Set<String> seen = ConcurrentHashMap.newKeySet();
  private final Map<String, String> misled = new ConcurrentSkipListMap<>();

  /** What ANALYZE has found. */
  private enum Statistics {
    NONE,
    SMALL,
    EQUAL_VALUES,
    SOME_SMALL,
    OTHERS_SMALL
  }

  QueryPlans() {
    StatementCount.listen(this::compiled);
  }

  /** How many statements were explained, not counting those that differ only in numbers. */
  int statements() {
    return seen.size();
  }

  /** The statements that read more rows because of statistics, with their plans. */
  Map<String, String> misled() {
    return misled;
  }

  private void compiled(Connection connection, String sql) {
    if (!READS.matcher(sql).matches() || !seen.add(sql.replaceAll("\\d+", "0"))) {
      return;
    }
    try (Connection copy = DriverManager.getConnection("jdbc:sqlite::memory:")) {
      copySchemas(connection, copy);
      execute(copy, "PRAGMA writable_schema=ON");
      compare(copy, sql);
    } catch (SQLException e) {
      misled.put(sql, "cannot explain it: " + e.getMessage());
    }
  }

  private void compare(Connection copy, String sql) throws SQLException {
    List<String> plain = plan(copy, sql, Statistics.NONE);
    for (Statistics statistics : Statistics.values()) {
      List<String> plan = plan(copy, sql, statistics);
      List<String> added = new ArrayList<>(costly(plan));
      costly(plain).forEach(added::remove);
      if (!added.isEmpty()) {
        misled.put(sql, "%s: %s instead of %s".formatted(statistics, plan, plain));
        return;
      }
    }
  }

  private static List<String> costly(List<String> plan) {
    return plan.stream()
        .map(step -> step.contains("ANY(") ? step.replace("SEARCH", "SCAN") : step)
        .flatMap(step -> COSTLY.matcher(step).results())
        .map(it -> it.group())
        .toList();
  }

  private static void copySchemas(Connection from, Connection copy) throws SQLException {
    for (String name : column(from, "SELECT name FROM pragma_database_list")) {
      if (!name.matches("main|temp")) {
        execute(copy, "ATTACH ':memory:' AS " + name);
      }
      String objects =
          ("SELECT sql FROM %1$s.sqlite_schema WHERE type<>'trigger' AND sql NOT NULL AND name NOT GLOB 'sqlite_*'"
                  + " ORDER BY type<>'table', rootpage>0")
              .formatted(name);
      for (String sql : column(from, objects)) {
        execute(copy, CREATE.matcher(sql).replaceFirst("$0IF NOT EXISTS " + name + "."));
      }
      execute(
          copy, "CREATE TABLE %s.sequenced(id INTEGER PRIMARY KEY AUTOINCREMENT)".formatted(name));
    }
  }

  private static List<String> plan(Connection copy, String sql, Statistics statistics)
      throws SQLException {
    for (String name : column(copy, "SELECT name FROM pragma_database_list WHERE name<>'temp'")) {
      execute(copy, "ANALYZE %1$s.sqlite_schema; DELETE FROM %1$s.sqlite_stat1".formatted(name));
      if (statistics != Statistics.NONE) {
        for (String table :
            column(copy, "SELECT name FROM %s.sqlite_schema WHERE type='table'".formatted(name))) {
          describe(copy, name, table, statistics);
        }
      }
      execute(copy, "ANALYZE %s.sqlite_schema".formatted(name));
    }
    try (Statement statement = copy.createStatement();
        ResultSet steps = statement.executeQuery("EXPLAIN QUERY PLAN " + sql)) {
      List<String> plan = new ArrayList<>();
      while (steps.next()) {
        plan.add(steps.getString("detail"));
      }
      return plan;
    }
  }

  private static void describe(Connection copy, String schema, String table, Statistics statistics)
      throws SQLException {
    boolean some = (schema + table).hashCode() % 2 == 0;
    boolean small =
        statistics == Statistics.SMALL
            || statistics == (some ? Statistics.SOME_SMALL : Statistics.OTHERS_SMALL);
    String rows = small ? String.valueOf(OutgrownStatistics.TRUSTED_ROWS) : "1000000";
    String equal = statistics == Statistics.EQUAL_VALUES ? rows : "1";
    execute(
        copy,
        """
        INSERT INTO %1$s.sqlite_stat1 SELECT %2$s, NULL, '%3$s' UNION ALL
        SELECT %2$s, i.name, '%3$s' || (SELECT group_concat(iif(i."unique" AND last, ' 1', ' %4$s'), '') FROM
          (SELECT seqno=max(seqno) OVER () AS last FROM pragma_index_info(i.name, '%1$s')))
        FROM pragma_index_list(%2$s, '%1$s') AS i"""
            .formatted(schema, "'" + table + "'", rows, equal));
  }

  private static List<String> column(Connection connection, String sql) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql);
        ResultSet rows = statement.executeQuery()) {
      List<String> found = new ArrayList<>();
      while (rows.next()) {
        found.add(rows.getString(1));
      }
      return found;
    }
  }

  private static void execute(Connection connection, String script) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.executeUpdate(script);
    }
  }

  @Override
  public void close() {
    StatementCount.listen((_, _) -> {});
  }
}
