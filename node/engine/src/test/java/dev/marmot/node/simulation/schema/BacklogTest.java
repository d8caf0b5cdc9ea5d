package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.marmot.sqlite.file.db.StatementCount;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a backlog of many change sets costs the other nodes and its origin. */
final class BacklogTest {
  private static final int ROWS = 20 * MigratingNode.MANY_ROWS;

  private static final String SERIES =
      "WITH n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n LIMIT %d) ".formatted(ROWS);

  @TempDir Path directory;

  private MergingCluster cluster(String key) throws SQLException {
    return new MergingCluster(
        directory,
        "CREATE TABLE job(%s, payload); CREATE TABLE note(id INTEGER PRIMARY KEY, body)"
            .formatted(key),
        new Random(1),
        node -> node.withKeyBlocks().withWholeTransactions().merging(true));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "id TEXT PRIMARY KEY DEFAULT (hex(randomblob(16)))",
        "id INTEGER PRIMARY KEY AUTOINCREMENT",
        "keyless"
      })
  void rowsThatWereInsertedAndDeletedAgain_areNotSent(String key) throws SQLException {
    try (MergingCluster cluster = cluster(key)) {
      cluster.node(1).kill();
      Shop.execute(
          cluster.file(1),
          "INSERT INTO note(body) VALUES('first');"
              + SERIES
              + "INSERT INTO job(payload) SELECT i FROM n; DELETE FROM job WHERE payload<>7");

      cluster.rest();

      assertThat(cluster.converged(List.of("job", "note"))).hasSize(2);
      assertThat(cluster.node(2).applier().rows()).isLessThan(ROWS / 20);
    }
  }

  @Test
  void importIntoATableThatWasAnalyzedWithOneRow_isReadByKey() throws SQLException {
    String schema =
        """
        CREATE TABLE job(id TEXT PRIMARY KEY, payload); INSERT INTO job VALUES('first', 0);
        CREATE TABLE note(id INTEGER PRIMARY KEY, body); INSERT INTO note VALUES(1, 'stays small');
        ANALYZE""";
    List<String> plans = new ArrayList<>();
    try (MergingCluster cluster =
        new MergingCluster(
            directory, schema, new Random(1), node -> node.withKeyBlocks().merging(true))) {
      StatementCount.listen(
          (connection, sql) -> {
            if (sql.startsWith("SELECT") && sql.contains("CROSS JOIN main.\"job\"")) {
              plans.add(
                  assertDoesNotThrow(() -> Shop.read(connection, "EXPLAIN QUERY PLAN " + sql))
                      .toString());
            }
          });
      for (int i = 0; i < 2; i++) {
        Shop.execute(
            cluster.file(1),
            "WITH n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n LIMIT 1000) INSERT INTO job SELECT hex(randomblob(8)), i FROM n");
        cluster.rest();
      }

      assertThat(plans).isNotEmpty().noneMatch(plan -> plan.contains("SCAN"));
      for (int id = 1; id <= 3; id++) {
        assertThat(Shop.read(cluster.file(id), "SELECT tbl, stat FROM sqlite_stat1"))
            .containsExactly(List.of("note", "1"));
      }
    } finally {
      StatementCount.listen((_, _) -> {});
    }
  }

  @Test
  void keysOfSuchRows_areNotChosenAgain() throws SQLException {
    try (MergingCluster cluster = cluster("id INTEGER PRIMARY KEY AUTOINCREMENT")) {
      Shop.execute(cluster.file(3), SERIES + "INSERT INTO job(payload) SELECT i FROM n");
      String largest = Shop.read(cluster.file(3), "SELECT max(id) FROM job").get(0).get(0);
      Shop.execute(cluster.file(3), "DELETE FROM job");
      cluster.rest();

      Shop.execute(cluster.file(1), "INSERT INTO job(payload) VALUES(1)");

      assertThat(Shop.read(cluster.file(1), "SELECT id>%s FROM job".formatted(largest)))
          .containsExactly(List.of("1"));
    }
  }

  /** Node 1 can take none of node 2's rows, since its own have their names and are not sent yet. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "REPLACE INTO job(name, payload) VALUES('report', random())",
        "UPDATE job SET id=id+1 WHERE name='report'"
      })
  void rowThatTwoNodesKeepWriting_costsLittleBesideManyDeferredRows(String hot)
      throws SQLException {
    int rounds = 50;
    try (MergingCluster cluster = cluster("id INTEGER PRIMARY KEY AUTOINCREMENT, name UNIQUE")) {
      Shop.execute(cluster.file(1), "INSERT INTO job(id, name) VALUES(-1000, 'report')");
      cluster.rest();
      for (int id = 1; id <= 2; id++) {
        Shop.execute(
            cluster.file(id), SERIES + "INSERT INTO job(name, payload) SELECT i, random() FROM n");
      }
      cluster.order(2);
      cluster.node(1).catchUp();
      long statements = 0;
      for (int round = 0; round < rounds; round++) {
        Shop.execute(cluster.file(1), hot);
        Shop.execute(cluster.file(2), hot);
        cluster.order(2);
        cluster.node(2).catchUp();
        long before = StatementCount.ofThisThread();
        cluster.node(1).catchUp();
        statements += StatementCount.ofThisThread() - before;
      }

      assertThat(statements / rounds).isLessThan(ROWS / 2);
      cluster.rest();
      assertThat(cluster.converged(List.of("job"))).hasSize(ROWS + 1);
    }
  }

  /** The origin reads only the largest keys of its parts under the write lock. */
  @Test
  void originOfALargeTransaction_remembersWhatTheOthersDo() throws SQLException {
    try (MergingCluster cluster = cluster("id INTEGER PRIMARY KEY")) {
      Shop.execute(
          cluster.file(1),
          "BEGIN;"
              + SERIES
              + "INSERT INTO job(payload) SELECT i FROM n; INSERT INTO note(body) SELECT 1 FROM job;"
              + "INSERT INTO note VALUES(7000000000, 'far'); COMMIT");

      cluster.rest();

      for (String table : List.of("writers", "moved")) {
        String all = "SELECT * FROM __marmot_" + table;
        assertThat(Shop.read(cluster.file(1), all))
            .isNotEmpty()
            .containsExactlyInAnyOrderElementsOf(Shop.read(cluster.file(2), all));
      }
      assertThat(cluster.node(1).applier().rows()).isEqualTo(2 * ROWS + 1);
    }
  }
}
