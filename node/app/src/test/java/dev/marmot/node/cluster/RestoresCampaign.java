package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An application restores and empties the file of node 1. A plain file gets the same commands. */
class RestoresCampaign {
  private static final String SCHEMA =
      """
      CREATE TABLE t(id INTEGER PRIMARY KEY, v TEXT CHECK(v<>''), secret);
      CREATE TABLE gone(k TEXT PRIMARY KEY, n) WITHOUT ROWID;
      CREATE TABLE wider(id INTEGER PRIMARY KEY, v);
      CREATE TABLE same(id INTEGER PRIMARY KEY, v);
      CREATE UNIQUE INDEX wider_v ON wider(v);
      CREATE VIEW names AS SELECT v FROM t;
      INSERT INTO t VALUES(1,'a','s1'),(2,'b','s2');
      INSERT INTO gone VALUES('x',1),('y',2),('z',3);
      INSERT INTO wider VALUES(1,'one'),(2,'two');
      INSERT INTO same VALUES(1,'one'),(2,'two');
      PRAGMA user_version=3;
      """;

  private static final String MIGRATION =
      """
      BEGIN IMMEDIATE;
      DROP TABLE gone;
      DROP VIEW names;
      DROP INDEX wider_v;
      ALTER TABLE t DROP COLUMN secret;
      ALTER TABLE wider ADD COLUMN n DEFAULT 1;
      UPDATE wider SET v='twice';
      UPDATE same SET v='newer' WHERE id=1;
      CREATE TABLE added(id INTEGER PRIMARY KEY);
      INSERT INTO added VALUES(1);
      CREATE INDEX same_v ON same(v);
      CREATE VIEW more AS SELECT 1;
      CREATE TRIGGER later AFTER UPDATE ON same BEGIN INSERT INTO added VALUES(NULL); END;
      PRAGMA user_version=4;
      COMMIT;
      """;

  private static final String DECLARED =
      "SELECT sql FROM sqlite_schema WHERE name NOT GLOB '*__marmot_*' ORDER BY name;"
          + " PRAGMA user_version;";

  @TempDir Path directory;

  @Test
  void restores_areNoticed_andTheCopyOfAResetCanBeGivenToAllNodes() throws Exception {
    try (Cluster cluster = start()) {
      NodeProcess node = cluster.node(1);
      // The pause is longer than a capture, and shorter than the node waits to note its position.
      both(
          cluster,
          ".backup '%1$s.backup'\n"
              + inserts(100, 50)
              + ".shell sleep 0.02\n.restore '%1$s.backup'\n"
              + inserts(200, 20));
      awaitDoubt(node);
      resetAndRestore(cluster);

      both(cluster, ".backup '%1$s.backup'\n" + MIGRATION);
      assertLikePlain(cluster);
      both(cluster, ".restore '%1$s.backup'\n");
      awaitDoubt(node);

      assertThat(Run.marmot(node, "reset", "--to-cluster", "--dry-run").text())
          .contains("create table added", "drop table gone", "set user_version to 4");
      resetAndRestore(cluster);

      // A backup without Marmot's tables, as a snapshot store gives it.
      String backup = "--db-path=" + node.database() + ".backup";
      assertThat(Run.marmot(List.of("cleanup", backup)).exitCode()).isZero();
      both(cluster, MIGRATION);
      assertLikePlain(cluster);
      both(cluster, ".restore '%1$s.backup'\n");
      awaitDoubt(node);
      resetAndRestore(cluster);
    }
  }

  @Test
  void aCleanerThatEmptiesEveryTable_emptiesAllNodes() throws Exception {
    try (Cluster cluster = start()) {
      for (String order : List.of("rowid", "name", "rowid DESC")) {
        both(cluster, inserts(100, 30));
        assertLikePlain(cluster);
        for (Path file : List.of(plain(), cluster.node(1).database())) {
          String deletes =
              Tools.sqlite(
                  file,
                  "SELECT 'DELETE FROM '||name||';' FROM sqlite_schema WHERE type='table'"
                      + " ORDER BY %s;".formatted(order));
          Tools.sqlite(file, "rowid".equals(order) ? "BEGIN;" + deletes + "COMMIT;" : deletes);
        }
        both(cluster, inserts(1, 3));
        assertLikePlain(cluster);
        cluster.awaitReady();
      }
      assertThat(cluster.node(1).stop()).isIn(0, 143);
      cluster.node(1).start();
      cluster.awaitReady();
      both(cluster, inserts(500, 1));
      assertLikePlain(cluster);
    }
  }

  private Cluster start() throws Exception {
    Tools.sqlite(plain(), SCHEMA);
    return new Cluster(directory, SCHEMA, List.of("--shards=1")).start();
  }

  private Path plain() {
    return directory.resolve("plain.db");
  }

  /** One commit for each row. */
  private static String inserts(int first, int count) {
    return IntStream.range(first, first + count)
        .mapToObj(id -> "INSERT INTO t(id,v) VALUES(" + id + ",'x');\n")
        .collect(Collectors.joining());
  }

  /** The script is a format whose argument is the path of the file. */
  private void both(Cluster cluster, String script) throws Exception {
    for (Path file : List.of(plain(), cluster.node(1).database())) {
      Tools.sqlite(file, script.formatted(file));
    }
  }

  private static void awaitDoubt(NodeProcess node) {
    await().untilAsserted(() -> assertThat(node.get("/readyz").body()).contains("FILE_IN_DOUBT"));
  }

  private void resetAndRestore(Cluster cluster) throws Exception {
    NodeProcess node = cluster.node(1);
    assertThat(Run.marmot(node, "reset", "--to-cluster").exitCode()).isZero();
    assertThat(node.awaitExit(Duration.ofSeconds(30))).isEqualTo(1);
    node.start();
    cluster.awaitReady();
    RecoveryCampaign.restoreKeptCopy(node);
    assertLikePlain(cluster);
  }

  private void assertLikePlain(Cluster cluster) throws Exception {
    FileContents rows = FileContents.read(plain());
    String declared = Tools.sqlite(plain(), DECLARED);
    for (NodeProcess node : cluster.nodes()) {
      await("node " + node.id())
          .atMost(Duration.ofSeconds(30))
          .pollInterval(Duration.ofMillis(300))
          .untilAsserted(
              () -> {
                assertThat(Tools.sqlite(node.database(), DECLARED)).isEqualTo(declared);
                assertThat(FileContents.read(node.database()).differences(rows)).isEmpty();
              });
    }
  }
}
