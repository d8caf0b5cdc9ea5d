package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * An application on another node that inserts rows of its own while node 1 migrates. The plain file
 * gets these rows as node 1 has them, so it stays the oracle for all others. Each inserted row must
 * stay, unless node 1's application removed it or it is in the conflict log, or it is a dead letter
 * because a concurrent migration has changed a type. Confined to the test's thread.
 */
final class Bystander {
  private static final long FIRST_ID = 1_000_000;
  private static final String OWN = " WHERE id + 0 >= " + FIRST_ID;

  private final SqlFile file;
  private final Set<String> expected = new TreeSet<>();
  private Set<String> onFirstNode = Set.of();
  private long id = FIRST_ID;

  Bystander(SqlFile file) {
    this.file = file;
  }

  /**
   * All values are unlike any that node 1 writes. Tables without a declared key are left alone: a
   * rebuild renumbers their rows, which then conflict with concurrent inserts. Returns what
   * happened, for people.
   */
  String insert(Random random) throws SQLException {
    List<String> tables =
        file.query(
            "SELECT t.name FROM sqlite_schema t, pragma_table_info(t.name) c WHERE t.type = 'table' AND length(t.name) = 1 AND c.pk = 1 ORDER BY 1");
    if (tables.isEmpty()) {
      return "no table";
    }
    String table = tables.get(random.nextInt(tables.size()));
    List<String> columns =
        file.query("SELECT name FROM pragma_table_info('" + table + "') WHERE name <> 'w'");
    String key = String.valueOf(id += 10);
    String sql =
        "INSERT INTO %s(%s) VALUES(%s)"
            .formatted(
                table,
                String.join(",", columns),
                String.join(",", Collections.nCopies(columns.size(), key)));
    file.run(sql);
    expected.add(key);
    return sql;
  }

  /**
   * Call before each transaction on node 1. A row that arrives displaces one that it collides with.
   */
  void copyTo(SqlFile plain, SqlFile first, Path firstPath) throws SQLException {
    List<String> tables = plain.tables();
    plain.run("ATTACH '" + firstPath + "' AS first");
    for (String table : tables) {
      // Unchanged rows keep their rowids: the scan order decides which row OR IGNORE skips.
      String row =
          String.join(
              " || ',' || ",
              plain.query(
                  "SELECT 'quote(' || name || ')' FROM pragma_table_info('" + table + "')"));
      String notIn = OWN + " AND " + row + " NOT IN (SELECT " + row + " FROM %s." + table + ")";
      plain.run("DELETE FROM main." + table + notIn.formatted("first"));
      plain.run(
          "INSERT OR REPLACE INTO main.%1$s SELECT * FROM first.%1$s".formatted(table)
              + notIn.formatted("main"));
    }
    plain.run("DETACH first");
    onFirstNode = ids(first);
  }

  /** Call after each transaction on node 1. */
  void forgetRemoved(SqlFile first) throws SQLException {
    Set<String> left = ids(first);
    expected.removeIf(key -> onFirstNode.contains(key) && !left.contains(key));
  }

  private static Set<String> ids(SqlFile in) throws SQLException {
    Set<String> ids = new HashSet<>();
    for (String table : in.tables()) {
      ids.addAll(in.query("SELECT id FROM " + table + OWN));
    }
    return ids;
  }

  static boolean isOwn(RowImage row) {
    return row.key().get(0) instanceof SqliteValue.Int key && key.value() >= FIRST_ID;
  }

  /** When the cluster is quiet. */
  void check(List<MigratingNode> nodes) throws SQLException {
    Set<String> known = ids(file);
    nodes.stream()
        .flatMap(
            node ->
                Stream.concat(
                    node.conflicts().stream().map(entry -> entry.conflict().losing()),
                    node.held().stream()))
        .flatMap(row -> Stream.concat(row.key().stream(), row.values().stream()))
        .forEach(
            value ->
                known.add(
                    value instanceof SqliteValue.Int number
                        ? String.valueOf(number.value())
                        : value instanceof SqliteValue.Text text
                            ? new String(text.bytes(), StandardCharsets.UTF_8)
                            : ""));
    assertThat(expected.stream().filter(key -> !known.contains(key)))
        .as("lost rows of the other writer")
        .isEmpty();
  }
}
