package dev.marmot.node.cluster;

import static com.google.common.collect.MoreCollectors.onlyElement;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A migration gives another result on a follower than on its author. */
class ChecksumMismatchCampaign {
  private static final String SCHEMA =
      "CREATE TABLE t(id INTEGER PRIMARY KEY, v TEXT); INSERT INTO t VALUES(1,'a'),(2,'b');";
  private static final String WRITE = "INSERT INTO t VALUES(3,'c');";
  private static final String DAMAGE = "UPDATE t SET v='unlogged' WHERE id=2;";
  private static final String UNLOGGED =
      """
      BEGIN;
      CREATE TEMP TABLE newest AS SELECT coalesce(max(rowid), 0) AS seq FROM __marmot_change_log;
      %s
      DELETE FROM __marmot_change_log WHERE rowid > (SELECT seq FROM newest);
      COMMIT;
      """
          .formatted(DAMAGE);
  private static final String REBUILD =
      """
      BEGIN;
      CREATE TABLE new__t(id INTEGER PRIMARY KEY, n INT NOT NULL, v TEXT NOT NULL);
      INSERT INTO new__t SELECT id, 3, v FROM t;
      DROP TABLE t;
      ALTER TABLE new__t RENAME TO t;
      COMMIT;
      """;

  /** Key blocks add a word to the local text of the table. */
  private static final String CONTENT =
      "SELECT replace(sql,' AuToInCrEmEnT','') FROM sqlite_schema WHERE name='t'; SELECT * FROM t;";

  @Test
  void follower_savesItsTable_andTakesTheAuthors(@TempDir Path directory) throws Exception {
    Path plain = directory.resolve("plain.db");
    Tools.sqlite(plain, SCHEMA + WRITE + REBUILD);
    String expected = Tools.sqlite(plain, CONTENT);
    try (Cluster cluster = new Cluster(directory, SCHEMA, List.of("--shards=1")).start()) {
      Tools.sqlite(cluster.node(1).database(), WRITE);
      cluster.barrier(3);
      NodeProcess follower = cluster.node(3);
      assertThat(follower.stop()).isIn(0, 143);
      Tools.sqlite(follower.database(), UNLOGGED);
      Tools.sqlite(mirror(follower), DAMAGE); // or the node would find the write, and send it
      follower.start();
      cluster.awaitReady(3);

      Tools.sqlite(cluster.node(1).database(), REBUILD);
      await("the snapshot")
          .atMost(Duration.ofSeconds(60))
          .until(() -> follower.logText().contains("snapshot installed"));
      cluster.awaitReady(3);
      cluster.assertEqual();
      for (NodeProcess node : cluster.nodes()) {
        assertThat(Tools.sqlite(node.database(), CONTENT)).isEqualTo(expected);
        assertThat(Run.marmot(node, "conflicts", "--json").text()).isEmpty();
      }
      Path saved = savedTable(follower);
      assertThat(Tools.sqlite(saved, "SELECT * FROM t;")).isEqualTo("1|a\n2|unlogged\n3|c");
      assertThat(follower.logText().lines().filter(line -> line.contains("fetching snapshot")))
          .singleElement()
          .asString()
          .contains("donor=\"n1\"");
      assertThat(Run.marmot(follower, "status").text())
          .contains("table t differs from node 1's", saved.getFileName().toString());
    }
  }

  private static Path mirror(NodeProcess node) throws Exception {
    try (Stream<Path> files = Files.list(node.directory().resolve("raft/node-3/mirror"))) {
      return files.filter(file -> file.toString().endsWith(".db")).collect(onlyElement());
    }
  }

  private static Path savedTable(NodeProcess node) throws Exception {
    try (Stream<Path> files = Files.list(node.directory())) {
      List<Path> saved =
          files.filter(file -> file.toString().matches(".*app\\.db\\.before-\\d+")).toList();
      assertThat(saved).hasSize(1);
      return saved.get(0);
    }
  }
}
