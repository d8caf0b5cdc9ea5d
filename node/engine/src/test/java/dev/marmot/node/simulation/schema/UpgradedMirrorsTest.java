package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.replication.mirror.MirrorFiles;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.mirror.storage.SpoolSpan;
import dev.marmot.sqlite.upgrade.MergeUpgrade;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes that were killed at different positions take the farthest one's rows after an upgrade. */
@Tag("ci")
final class UpgradedMirrorsTest {
  private static final String SCHEMA =
      """
      CREATE TABLE score(id INTEGER PRIMARY KEY, c1 INT, c2 INT, c3 INT);
      CREATE TABLE parent(id INTEGER PRIMARY KEY, name TEXT DEFAULT '');
      CREATE TABLE child(id INTEGER PRIMARY KEY, parent INT REFERENCES parent);
      INSERT INTO score VALUES(1, 0, 0, 0);
      INSERT INTO parent(id) VALUES(1), (2);
      INSERT INTO child VALUES(1, 1);
      """;

  @TempDir Path directory;

  private MergingCluster cluster() throws SQLException {
    MergingCluster cluster =
        new MergingCluster(
            directory, SCHEMA, new Random(1), node -> node.withMerging("", Set.of()).withFeed());
    Shop.execute(cluster.file(1), "INSERT INTO parent(id) VALUES(3)");
    cluster.rest();
    return cluster;
  }

  private static void count(MergingCluster cluster, int node) throws SQLException {
    Shop.execute(cluster.file(node), "UPDATE score SET c%1$d=c%1$d+1".formatted(node));
  }

  private Path database(MigratingNode node) {
    return directory.resolve("n" + node.id + ".db");
  }

  /** Upgrades a killed node. Formats 1 to 4 had neither a mirror nor an outbox. */
  private void upgrade(MigratingNode node, boolean hadMirror) throws IOException {
    MergeUpgrade.ofDatabase(database(node));
    if (!hadMirror) {
      FileTrees.delete(node.mirrorDirectory());
      node.start();
      MirrorFiles.of(node.mirrorDirectory(), "", database(node), node.store())
          .makeFormer(node.store(), keys -> List.of());
      node.kill();
    }
    node.start();
  }

  private static void assertScore(MergingCluster cluster, String... columns) throws SQLException {
    cluster.rest();
    assertThat(cluster.converged(List.of("score")).get(0).subList(2, 5)).containsExactly(columns);
    assertThat(cluster.entries()).isEmpty();
    assertThat(cluster.nodes).noneMatch(node -> node.store().policy().phase().awaitsSeed());
  }

  /** Each node has sent an update that only the farthest one has applied. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void columnsThatAllNodesCountUp_keepEveryUpdate(boolean hadMirrors) throws Exception {
    try (MergingCluster cluster = cluster()) {
      for (int node : List.of(1, 2, 3)) {
        count(cluster, node);
        cluster.order(node);
      }
      cluster.node(2).catchUp();
      cluster.nodes.forEach(MigratingNode::kill);
      count(cluster, 1);
      count(cluster, 3);

      for (MigratingNode node : cluster.nodes) {
        upgrade(node, hadMirrors);
        count(cluster, node.id);
        node.catchUp();
        cluster.order(node.id);
      }

      assertScore(cluster, "3", "2", "3");
    }
  }

  /** Only the third node knows the row that both writers had. */
  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void rowThatTheSeedAndAnotherStoppedNodeHaveWritten_merges(int other) throws Exception {
    try (MergingCluster cluster = cluster()) {
      cluster.nodes.forEach(MigratingNode::kill);
      count(cluster, 1);
      count(cluster, other);
      for (MigratingNode node : cluster.nodes) {
        upgrade(node, false);
      }

      assertScore(cluster, "1", other == 2 ? "1" : "0", other == 3 ? "1" : "0");
    }
  }

  @ParameterizedTest
  @CsvSource({"1,2,false", "2,1,false", "2,3,false", "3,2,false", "1,2,true", "2,1,true"})
  void childThatMovesToADeletedParent_isNoOrphan(int mover, int deleter, boolean hadMirrors)
      throws Exception {
    try (MergingCluster cluster = cluster()) {
      cluster.nodes.forEach(MigratingNode::kill);
      Shop.execute(cluster.file(mover), "UPDATE child SET parent=2");
      Shop.execute(cluster.file(deleter), "DELETE FROM parent WHERE id=2");
      for (MigratingNode node : cluster.nodes) {
        upgrade(node, hadMirrors);
      }
      cluster.rest();

      assertThat(cluster.converged(List.of("parent", "child")))
          .containsExactly(
              List.of("parent", "1", ""),
              List.of("parent", "2", ""),
              List.of("parent", "3", ""),
              List.of("child", "1", "2"));
    }
  }

  @Test
  void nodeThatIsBehind_appliesNoRows_andSendsNone_untilItHasTheFarthestOnes() throws Exception {
    try (MergingCluster cluster = cluster()) {
      count(cluster, 3);
      cluster.order(3);
      cluster.node(3).catchUp();
      cluster.nodes.forEach(MigratingNode::kill);
      // Stands for an outcome that today's rules would not reach.
      Shop.execute(cluster.file(3), "UPDATE score SET c3=7; UPDATE __marmot_change_log SET tbl=0");
      count(cluster, 1);
      for (MigratingNode node : cluster.nodes) {
        upgrade(node, false);
      }
      for (int round = 0; round < 3; round++) {
        cluster.order(1);
        cluster.nodes.forEach(MigratingNode::catchUp);
      }
      assertThat(Shop.read(cluster.file(1), "SELECT c1, c3 FROM score"))
          .containsExactly(List.of("1", "0"));
      assertThat(cluster.node(3).applier().state().lastOf(1).maxSeq())
          .isEqualTo(cluster.node(1).store().state().newestOwnSeq());

      assertScore(cluster, "1", "0", "7");
    }
  }

  @Test
  void theSeed_continuesTheFeed() throws Exception {
    try (MergingCluster cluster = cluster()) {
      MigratingNode seed = cluster.node(1);
      seed.mirror().maintain(seed.store()::sync);
      SpoolSpan before = seed.mirror().view().ready().orElseThrow().span();
      cluster.nodes.forEach(MigratingNode::kill);
      count(cluster, 1);
      for (MigratingNode node : cluster.nodes) {
        upgrade(node, true);
      }
      assertScore(cluster, "1", "0", "0");
      seed.mirror().maintain(seed.store()::sync);

      SpoolSpan after = seed.mirror().view().ready().orElseThrow().span();
      assertThat(after.oldest()).isEqualTo(before.oldest());
      assertThat(after.bytes()).isGreaterThan(before.bytes());
    }
  }

  /** Node 1, which seeds, has parked a whole row that collides with its unsent one. */
  @Test
  void parkedRow_staysAgainstTheLaterOne() throws Exception {
    try (MergingCluster cluster = cluster()) {
      Shop.execute(cluster.file(1), "CREATE TABLE user(id INTEGER PRIMARY KEY, email UNIQUE)");
      cluster.rest();
      Shop.execute(cluster.file(1), "INSERT INTO user VALUES(1, 'taken')");
      Shop.execute(cluster.file(2), "INSERT INTO user VALUES(2, 'taken')");
      cluster.order(2);
      cluster.node(1).catchUp();
      cluster.nodes.forEach(MigratingNode::kill);
      Shop.execute(
          cluster.file(1),
          """
          REPLACE INTO __marmot_parked SELECT tbl, k, 2, image FROM __marmot_hidden;
          DELETE FROM __marmot_hidden; DELETE FROM __marmot_skipped
          """);
      assertThat(Shop.read(cluster.file(1), "SELECT origin FROM __marmot_parked"))
          .containsExactly(List.of("2"));
      for (MigratingNode node : cluster.nodes) {
        upgrade(node, false);
      }
      cluster.rest();

      assertThat(cluster.converged(List.of("user"))).containsExactly(List.of("user", "2", "taken"));
    }
  }

  /** The seed is killed after so many rounds, and node 3 is upgraded when the others replicate. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void killsAndALateMember_loseNoUpdate(int rounds) throws Exception {
    try (MergingCluster cluster = cluster()) {
      cluster.nodes.forEach(MigratingNode::kill);
      List<MigratingNode> early = cluster.nodes.subList(0, 2);
      for (MigratingNode node : cluster.nodes) {
        count(cluster, node.id);
      }
      for (MigratingNode node : early) {
        upgrade(node, true);
      }
      for (int round = 0; round < 12; round++) {
        for (MigratingNode node : early) {
          if (round == rounds) {
            node.kill();
            node.start();
          }
          cluster.order(node.id);
          node.catchUp();
          node.recoverMirror(cluster.nodes);
        }
      }
      assertThat(Shop.read(cluster.file(2), "SELECT c1, c2 FROM score"))
          .containsExactly(List.of("1", "1"));
      upgrade(cluster.node(3), true);

      assertScore(cluster, "1", "1", "1");
    }
  }
}
