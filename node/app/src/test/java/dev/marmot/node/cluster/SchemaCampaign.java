package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Applications migrate: on one node, on all at once, and while Marmot does not run. */
class SchemaCampaign {
  private static final String SCHEMA =
      "CREATE TABLE t(id INTEGER PRIMARY KEY, v TEXT); INSERT INTO t VALUES(1,'a'),(2,'b');";

  /** What the application declares, and which migrations it has seen. */
  private static final String DECLARED =
      "SELECT type,name,sql FROM sqlite_schema WHERE name NOT GLOB '*__marmot_*'"
          + " AND name NOT GLOB 'sqlite_*' ORDER BY type,name; PRAGMA user_version;";

  /** As Django does it: the table is made anew, in one transaction. */
  private static final String REBUILD =
      """
      BEGIN;
      CREATE TABLE new__t(id INTEGER PRIMARY KEY, v TEXT NOT NULL, n INT NOT NULL);
      INSERT INTO new__t SELECT id, v, 3 FROM t;
      DROP TABLE t;
      ALTER TABLE new__t RENAME TO t;
      CREATE INDEX t_n ON t(n);
      COMMIT;
      """;

  /** Each node's application runs it by itself when it is deployed. */
  private static final String SAME_EVERYWHERE =
      """
      BEGIN;
      CREATE TABLE tags(id INTEGER PRIMARY KEY, name TEXT);
      ALTER TABLE t ADD COLUMN tag INT REFERENCES tags(id);
      INSERT INTO tags VALUES(1, 'first');
      PRAGMA user_version=2;
      COMMIT;
      """;

  @Test
  void migrations_reachAllNodes(@TempDir Path directory) throws Exception {
    List<String> options = List.of("--shards=2", "--replicate-schema=on");
    try (Cluster cluster = new Cluster(directory, SCHEMA, options).start()) {
      migrate(cluster, 1, "CREATE TABLE u(x); INSERT INTO u VALUES(7); PRAGMA user_version=1;");
      migrate(cluster, 2, "ALTER TABLE u RENAME TO used; ALTER TABLE used ADD COLUMN y DEFAULT 5;");
      migrate(cluster, 3, REBUILD);
      assertThat(Tools.sqlite(cluster.node(1).database(), "SELECT * FROM t; SELECT * FROM used;"))
          .isEqualTo("1|a|3\n2|b|3\n7|5");

      for (NodeProcess node : cluster.nodes()) {
        Tools.sqlite(node.database(), SAME_EVERYWHERE);
      }
      awaitSameSchema(cluster);
      cluster.assertEqual();

      NodeProcess third = cluster.node(3);
      assertThat(third.stop()).isIn(0, 143);
      Tools.sqlite(third.database(), "ALTER TABLE tags ADD COLUMN c; UPDATE tags SET c='late';");
      Tools.sqlite(cluster.node(1).database(), "INSERT INTO tags VALUES(2, 'meanwhile');");
      cluster.replace(third.with("--replicate-schema=hold")).start();
      cluster.awaitReady(3);
      awaitSameSchema(cluster);
      cluster.assertEqual();
      assertThat(Tools.sqlite(cluster.node(2).database(), "SELECT * FROM tags;"))
          .isEqualTo("1|first|late\n2|meanwhile|");
      assertThat(Run.marmot(cluster.node(1), "conflicts", "--json").text()).isEmpty();
      holdsUntilItIsTold(cluster);
      rowsThatARebuildLeftOutWhileMarmotWasStopped_goEverywhere(cluster);
      rebuildAfterAnUnsentTypeChange_isComparedWithTheOtherNodes(cluster);
    }
  }

  private static void rowsThatARebuildLeftOutWhileMarmotWasStopped_goEverywhere(Cluster cluster)
      throws Exception {
    NodeProcess third = cluster.node(3);
    third.kill();
    Tools.sqlite(third.database(), REBUILD.replace("FROM t;", "FROM t WHERE id<>2;"));
    Tools.sqlite(cluster.node(1).database(), "INSERT INTO t(id, v, n) VALUES(3, 'meanwhile', 1);");
    third.start();
    await("the comparison with the mirror")
        .atMost(Duration.ofSeconds(90))
        .untilAsserted(
            () ->
                assertThat(
                        Tools.sqlite(cluster.node(2).database(), "SELECT group_concat(v) FROM t;"))
                    .isEqualTo("a,meanwhile"));
    cluster.assertEqual();
    assertThat(Run.marmot(cluster.node(2), "conflicts", "--json", "--table=t").text())
        .as("what the application itself removed is no conflict")
        .isEmpty();

    third.kill();
    try (Stream<Path> files = Files.walk(third.directory().resolve("raft/node-3/mirror"))) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
    Tools.sqlite(third.database(), REBUILD.replace("FROM t;", "FROM t WHERE id<>1;"));
    third.start();
    await("the comparison with the snapshot that replaces the mirror")
        .atMost(Duration.ofSeconds(90))
        .untilAsserted(
            () -> {
              assertThat(Tools.sqlite(cluster.node(2).database(), "SELECT group_concat(v) FROM t;"))
                  .isEqualTo("meanwhile");
              assertThat(third.get("/readyz").body()).doesNotContain("was not watching");
            });
    cluster.assertEqual();
    assertThat(Run.marmot(cluster.node(2), "conflicts", "--json", "--table=t").text().lines())
        .as("a delete that was inferred from a snapshot keeps its row in the log")
        .singleElement()
        .asString()
        .contains("\"value\":\"a\"", "\"reason\":\"DELETED\"");
  }

  /** Neither the mirror nor a snapshot can find row 4, which this one leaves out. */
  private static void rebuildAfterAnUnsentTypeChange_isComparedWithTheOtherNodes(Cluster cluster)
      throws Exception {
    Tools.sqlite(
        cluster.node(1).database(),
        "INSERT INTO t(id, v, n) VALUES(4, 'left out', 3), (5, 'changed, then left out', 1);");
    cluster.assertEqual();
    NodeProcess third = cluster.node(3);
    cluster.node(1).kill();
    cluster.node(2).kill();
    int logged = third.logText().length();
    String asText = REBUILD.replace("n INT", "n TEXT");
    Tools.sqlite(third.database(), asText);
    await("the capture")
        .until(() -> third.logText().substring(logged).contains("schema change captured"));
    third.kill();
    Tools.sqlite(third.database(), asText.replace("FROM t;", "FROM t WHERE id<4;"));
    cluster.start();
    await("the comparison with the other nodes")
        .atMost(Duration.ofSeconds(90))
        .untilAsserted(
            () -> {
              assertThat(third.logText().substring(logged)).contains("differing=\"1\"");
              assertThat(third.get("/readyz").body()).doesNotContain("was not watching");
            });
    cluster.assertEqual();
    assertThat(Tools.sqlite(cluster.node(2).database(), "SELECT v, typeof(n) FROM t;"))
        .isEqualTo("meanwhile|text");
  }

  /** The third node waits with a change of the first, and still sends what it writes itself. */
  private static void holdsUntilItIsTold(Cluster cluster) throws Exception {
    NodeProcess third = cluster.node(3);
    Tools.sqlite(cluster.node(1).database(), "CREATE TABLE later(x); INSERT INTO later VALUES(1);");
    await("reason").until(() -> third.get("/readyz").body().contains("create table later(x)"));
    for (int i = 10; i < 16; i++) { // more than may be on their way
      Tools.sqlite(third.database(), "INSERT INTO tags VALUES(%d, 'own', 1);".formatted(i));
      String arrived = "SELECT count(*) FROM tags WHERE id=" + i + ";";
      await("own write of the third node")
          .until(() -> Tools.sqlite(cluster.node(1).database(), arrived).equals("1"));
    }
    assertThat(Run.marmot(third, "schema", "apply").exitCode()).isZero();
    cluster.assertEqual();
    assertThat(Run.marmot(third, "schema").text()).contains("n1", "create table later(x)");
  }

  private static void migrate(Cluster cluster, int node, String sql) throws Exception {
    Tools.sqlite(cluster.node(node).database(), sql);
    awaitSameSchema(cluster);
    cluster.assertEqual();
  }

  private static void awaitSameSchema(Cluster cluster) {
    await("one schema")
        .atMost(Duration.ofSeconds(60))
        .pollInterval(Duration.ofMillis(200))
        .untilAsserted(
            () -> {
              List<String> declared = new ArrayList<>();
              for (NodeProcess node : cluster.nodes()) {
                declared.add(Tools.sqlite(node.database(), DECLARED));
              }
              assertThat(declared).containsOnly(declared.get(0));
            });
  }
}
