package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.replication.mirror.MirrorBehindException;
import dev.marmot.sqlite.MergeRule;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The file applies what needs no decision before its mirror, and no before-image is lost by it. */
final class MirrorLagTest {
  private static final int ROWS = 3 * MigratingNode.MANY_ROWS;
  private static final String VALUES = "SELECT DISTINCT password, login FROM user";

  @TempDir Path directory;

  private MergingCluster cluster(MergeRule... leftOut) throws SQLException {
    String schema =
        """
        CREATE TABLE user(id INTEGER PRIMARY KEY, password, login);
        WITH n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n LIMIT %d) INSERT INTO user SELECT i, 0, 0 FROM n;
        """
            .formatted(ROWS);
    MergingCluster cluster =
        new MergingCluster(
            directory,
            schema,
            new Random(1),
            node -> node.withKeyBlocks().withWholeTransactions().withMerging("", Set.of(leftOut)));
    Shop.execute(cluster.file(1), "UPDATE user SET login=1 WHERE id=1");
    cluster.rest();
    cluster.nodes.forEach(node -> node.mirror().maintain(node.store()::sync));
    return cluster;
  }

  /** Node 1 shows the new passwords, which its mirror lacks. */
  private static MigratingNode lag(MergingCluster cluster, String password) throws SQLException {
    Shop.execute(cluster.file(2), "UPDATE user SET password='%s'".formatted(password));
    cluster.order(2);
    MigratingNode node = cluster.node(1);
    node.catchUp();
    cluster.node(2).catchUp();
    assertThat(Shop.read(cluster.file(1), "SELECT DISTINCT password FROM user"))
        .containsExactly(List.of(password));
    assertThat(node.mirror().position().orElseThrow()).isLessThan(node.store().state().position());
    return node;
  }

  @Test
  void updateOfARowThatTheMirrorLacks_travelsAsAPatch() throws SQLException {
    try (MergingCluster cluster = cluster()) {
      lag(cluster, "first");
      Shop.execute(cluster.file(1), "UPDATE user SET login='now'");
      Shop.execute(cluster.file(2), "UPDATE user SET password='second'");
      cluster.order(2);
      cluster.order(1);

      cluster.rest();

      assertThat(Shop.read(cluster.file(3), VALUES)).containsExactly(List.of("second", "now"));
      assertThat(cluster.entries()).isEmpty();
    }
  }

  @Test
  void whileTheMirrorCannotCatchUp_aCaptureSendsNothing() throws SQLException {
    try (MergingCluster cluster = cluster()) {
      MigratingNode node = lag(cluster, "first");
      Shop.execute(cluster.file(1), "UPDATE user SET login='now'");
      cluster.logs.shardsUnreadable = true;

      assertThatThrownBy(() -> cluster.send(1)).isInstanceOf(MirrorBehindException.class);
      assertThat(node.mirror().allowsSkip(node.committed() + 1)).isFalse();

      cluster.logs.shardsUnreadable = false;
      Shop.execute(cluster.file(2), "UPDATE user SET password='second'");
      cluster.order(2);
      cluster.order(1);
      cluster.rest();
      assertThat(Shop.read(cluster.file(3), VALUES)).containsExactly(List.of("second", "now"));
    }
  }

  @Test
  void logsThatHaveLostTheEntries_costTheMirror_andBlockNoSkipForever() throws SQLException {
    try (MergingCluster cluster = cluster()) {
      MigratingNode node = lag(cluster, "first");
      cluster.logs.shardsUnreadable = true;

      int refusals = 0;
      while (refusals < 1_000_000 && !node.mirror().allowsSkip(node.committed() + 1)) {
        refusals++;
      }

      assertThat(refusals).isBetween(2, 999_999);
      assertThat(node.mirror().lack().orElseThrow().why()).contains("no longer hold");
    }
  }

  /** The snapshot comes before the logs have delivered anything again. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void killAndSnapshot_revertNoPassword_onlyIfTheStartReplays(boolean replays) throws SQLException {
    try (MergingCluster cluster = replays ? cluster() : cluster(MergeRule.MIRROR_IS_REPLAYED)) {
      MigratingNode node = lag(cluster, "first");
      node.kill();
      Shop.execute(cluster.file(2), "UPDATE user SET password='second'");
      Shop.execute(cluster.file(1), "UPDATE user SET login='now'");
      cluster.order(2);
      cluster.node(2).catchUp();
      cluster.send(2);

      node.start();
      assertThat(node.install(cluster.node(2))).isTrue();
      cluster.rest();

      assertThat(Shop.read(cluster.file(3), VALUES))
          .containsExactly(List.of(replays ? "second" : "first", "now"));
    }
  }

  @Test
  void onceASkipIsAllowed_theFileWaitsForASyncedMirror_upToTheFloor() throws SQLException {
    try (MergingCluster cluster = cluster()) {
      MigratingNode node = lag(cluster, "first");
      assertThat(node.mirror().allowsSkip(node.committed() + 1)).isTrue();
      assertThat(node.mirror().syncedPosition()).hasValue(node.store().state().position());

      Shop.execute(cluster.file(2), "UPDATE user SET password='second'");
      cluster.order(2);
      node.catchUp();
      cluster.node(2).catchUp();

      assertThat(node.mirror().syncedPosition()).hasValue(node.committed());
      lag(cluster, "third");
    }
  }

  @Test
  void concurrentWrite_waitsForTheDecision_butNotForASync() throws SQLException {
    try (MergingCluster cluster = cluster()) {
      Shop.execute(cluster.file(2), "UPDATE user SET password='two' WHERE id=1");
      Shop.execute(cluster.file(3), "UPDATE user SET login='three' WHERE id=1");
      cluster.order(2);
      cluster.order(3);
      MigratingNode node = cluster.node(1);
      long before = node.store().state().position();

      node.catchUp();

      assertThat(node.mirror().position()).hasValue(node.committed());
      assertThat(node.mirror().syncedPosition()).hasValue(before);
      node.mirror().maintain(node.store()::sync);
      assertThat(node.mirror().syncedPosition()).hasValue(node.committed());
    }
  }
}
