package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.replication.Donation;
import dev.marmot.node.replication.apply.MirrorGate;
import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.sqlite.Snapshot;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Updates merge whatever happens to the mirror, or the node says that they do not. */
@Tag("ci")
final class MirrorKeeperTest {
  private static final int HISTORY_BYTES = 100_000;

  @TempDir Path directory;
  private int round;

  private MergingCluster cluster(int rows) throws SQLException {
    String schema =
        """
        CREATE TABLE user(id INTEGER PRIMARY KEY, email UNIQUE, password, login);
        WITH n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n LIMIT %d) INSERT INTO user SELECT i, i, 0, 0 FROM n;
        """
            .formatted(rows);
    return new MergingCluster(
        directory,
        schema,
        new Random(1),
        node -> node.withWholeTransactions().merging(true).withHistoryBytes(HISTORY_BYTES));
  }

  /** Both nodes change all rows while node 1 is stopped. */
  private void assertMerges(MergingCluster cluster) throws SQLException {
    round++;
    cluster.node(1).kill();
    Shop.execute(cluster.file(1), "UPDATE user SET login=" + round);
    Shop.execute(cluster.file(2), "UPDATE user SET password=" + round);
    for (int i = 0; i < 30; i++) {
      cluster.order(2);
    }
    cluster.node(1).start();
    cluster.node(1).catchUp();
    assertThat(cluster.node(1).store().policy().beforeImageBytes()).isLessThan(2 * HISTORY_BYTES);
    cluster.rest();
    assertThat(cluster.converged(List.of("user")))
        .isNotEmpty()
        .allMatch(row -> row.subList(3, 5).equals(List.of("" + round, "" + round)));
    assertThat(cluster.entries()).isEmpty();
    assertThat(cluster.node(1).store().policy().fallbacks()).isZero();
    assertThat(cluster.node(1).mirror().warning()).isEmpty();
  }

  @Test
  void backlogBeyondTheHeapLimit_merges() throws Exception {
    try (MergingCluster cluster = cluster(5_500)) {
      assertMerges(cluster);
    }
  }

  @Test
  void backlogBeyondTheHeapLimit_mergesWithASnapshot() throws Exception {
    try (MergingCluster cluster = cluster(2_500)) {
      cluster.node(1).kill();
      Shop.execute(cluster.file(1), "UPDATE user SET login=-id");
      Shop.execute(cluster.file(2), "UPDATE user SET password=id");
      for (int i = 0; i < 30; i++) {
        cluster.order(2);
        cluster.node(2).catchUp();
      }
      cluster.node(1).start();

      assertThat(cluster.node(1).install(cluster.node(2))).isTrue();

      String merged = "SELECT id FROM user WHERE password=id AND login=-id";
      assertThat(Shop.read(cluster.file(1), merged)).hasSize(2_500);
      cluster.rest();
      assertThat(Shop.read(cluster.file(3), merged)).hasSize(2_500);
      assertThat(cluster.entries()).isEmpty();
    }
  }

  @Test
  void afterASchemaChange_theMirrorIsStillCheckpointed() throws Exception {
    try (MergingCluster cluster = cluster(1)) {
      Shop.execute(cluster.file(1), "ALTER TABLE user ADD COLUMN photo");
      cluster.rest();
      for (int i = 0; i < 24; i++) {
        Shop.execute(cluster.file(1), "INSERT INTO user(photo) VALUES(zeroblob(500000))");
        cluster.rest();
      }

      for (int id = 1; id <= 3; id++) {
        Path mirror = cluster.node(id).mirror().view().ready().orElseThrow().file();
        assertThat(Files.size(Path.of(mirror + "-wal"))).isLessThan(8 << 20);
      }
    }
  }

  @Test
  void damagedMirror_isMadeAgain_andWarnsOfTheRowsThatItLacks() throws Exception {
    try (MergingCluster cluster = cluster(3)) {
      MigratingNode node = cluster.node(1);
      Path mirror = node.mirror().view().ready().orElseThrow().file();
      node.kill();
      Files.writeString(mirror, "not a database".repeat(100));
      Shop.execute(cluster.file(1), "UPDATE user SET login=-1 WHERE id<3");

      for (int starts = 0; starts < 2; starts++) {
        node.start();
        node.step();
        assertThat(node.mirror().warning().orElseThrow()).contains("lacks 2 rows");
        assertThat(node.mirror().view().ready()).isEmpty();
        node.kill();
      }
      cluster.rest();

      assertThat(Shop.read(cluster.file(2), "SELECT id FROM user WHERE login=-1")).hasSize(2);
      assertMerges(cluster);
    }
  }

  @Test
  void vacuumDuringASwitchToAllWriters_laterUpdatesMerge() throws Exception {
    try (MergingCluster cluster = cluster(3)) {
      MigratingNode node = cluster.node(1);
      cluster.makePrimary(2);
      cluster.rest();
      node.mirror().maintain(node.store()::sync);
      assertThat(node.mirrorDirectory()).isEmptyDirectory();
      node.applier().follow(MirrorGate.NONE); // so that VACUUM comes between term and mirror
      cluster.node(2).propose(EntryBuilder.term(node.applier().state().writers(), 0, false));
      cluster.rest();
      Shop.execute(cluster.file(1), "VACUUM");

      node.applier().follow(node.mirror());
      node.step();

      Shop.execute(cluster.file(1), "UPDATE user SET login=1");
      Shop.execute(cluster.file(2), "UPDATE user SET password=2");
      cluster.order(2);
      cluster.order(1);
      cluster.rest();
      assertThat(cluster.converged(List.of("user")))
          .hasSize(3)
          .allMatch(row -> row.subList(3, 5).equals(List.of("2", "1")));
    }
  }

  @Test
  void withoutRoom_theNodeReplicatesAndWarns_untilThereIsRoom() throws Exception {
    try (MergingCluster cluster = cluster(3)) {
      MigratingNode node = cluster.node(1);
      node.freeBytes(1_000);
      node.mirror().maintain(node.store()::sync);
      Shop.execute(cluster.file(1), "UPDATE user SET login=-1");
      cluster.rest();

      assertThat(node.mirrorDirectory()).isEmptyDirectory();
      assertThat(node.mirror().warning().orElseThrow()).contains("whole rows", "MiB of free space");
      assertThat(Shop.read(cluster.file(2), "SELECT id FROM user WHERE login=-1")).hasSize(3);

      node.freeBytes(Long.MAX_VALUE);
      cluster.rest();
      assertMerges(cluster);
    }
  }

  @Test
  void logThatIsBrieflyUnreadable_costsNoBeforeImage() throws Exception {
    try (MergingCluster cluster = cluster(3 * MigratingNode.MANY_ROWS)) {
      Shop.execute(cluster.file(1), "UPDATE user SET login=-1");
      Shop.execute(cluster.file(2), "UPDATE user SET password=-1");
      cluster.order(2);
      cluster.logs.shardsUnreadable = true;
      cluster.node(1).catchUp();
      cluster.logs.shardsUnreadable = false;

      assertThat(cluster.node(1).mirror().warning()).isEmpty();
      cluster.rest();
      assertThat(Shop.read(cluster.file(3), "SELECT DISTINCT password, login FROM user"))
          .containsExactly(List.of("-1", "-1"));
    }
  }

  /** The process dies with the snapshot's copy beside the former mirror. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void killedInstallation_leavesTheMirrorThatFitsTheFile(boolean committed) throws Exception {
    try (MergingCluster cluster = cluster(3)) {
      MigratingNode node = cluster.node(1);
      Shop.execute(cluster.file(2), "UPDATE user SET email=-id");
      cluster.order(2);
      cluster.node(2).catchUp();
      try (Donation donation = cluster.node(2).donate()) {
        assertThat(donation.step()).isTrue();
        Snapshot snapshot = donation.seal();
        node.applier().follow(MirrorGate.NONE);
        node.mirror()
            .install(
                snapshot,
                false,
                () -> {
                  if (committed) {
                    node.install(snapshot);
                  }
                  node.mirror().close();
                });
      }

      assertMerges(cluster);
      assertThat(Shop.read(cluster.file(3), "SELECT id FROM user WHERE email=-id")).hasSize(3);
    }
  }
}
