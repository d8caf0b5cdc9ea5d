package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.replication.Donation;
import dev.marmot.node.replication.apply.MirrorGate;
import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.content.InitialContent;
import dev.marmot.sqlite.file.content.Reading;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node applies rows only with an exact mirror, and gets one whatever happens to it. */
@Tag("ci")
final class MirrorKeeperTest {
  private static final int HISTORY_BYTES = 100_000;

  @TempDir Path directory;
  private int round;

  private MergingCluster cluster(int rows) throws SQLException {
    String schema =
        """
        CREATE TABLE user(id INTEGER PRIMARY KEY, email UNIQUE, password, login, n INT);
        WITH n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n LIMIT %d) INSERT INTO user SELECT i, i, 0, 0, 0 FROM n;
        """
            .formatted(rows);
    return new MergingCluster(
        directory,
        schema,
        new Random(1),
        node ->
            node.withKeyBlocks()
                .withWholeTransactions()
                .withMerging("counter user.n", Set.of())
                .withHistoryBytes(HISTORY_BYTES));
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
    assertThat(cluster.node(1).mirror().refusal()).isEmpty();
  }

  private static void loseMirror(MigratingNode node) throws IOException {
    node.kill();
    FileTrees.delete(node.mirrorDirectory());
    node.start();
  }

  /** All nodes have lost their mirrors, have sent an increment, and wait for a snapshot. */
  private MergingCluster clusterWithoutMirrors() throws Exception {
    MergingCluster cluster = cluster(3);
    Shop.execute(cluster.file(1), "UPDATE user SET email=-id");
    cluster.rest();
    for (MigratingNode node : cluster.nodes) {
      loseMirror(node);
      Shop.execute(cluster.file(node.id), "UPDATE user SET n=n+" + node.id * node.id);
      node.catchUp();
      cluster.order(node.id);
      node.catchUp();
      cluster.order(node.id);
    }
    cluster.nodes.forEach(MigratingNode::catchUp);
    return cluster;
  }

  private static String why(MigratingNode node) {
    return node.mirror().lack().orElseThrow().why();
  }

  private static void seed(MigratingNode node) {
    node.seed(List.of());
  }

  private static Path mirrorOf(MigratingNode node) {
    return node.mirror().view().ready().orElseThrow().file();
  }

  private static List<List<String>> read(Path file, String sql) throws SQLException {
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      return Shop.read(connection, sql);
    }
  }

  /** The files, and the rows and histories of the mirrors, are equal. */
  private static void assertEqualMirrors(MergingCluster cluster) throws SQLException {
    cluster.rest();
    List<List<String>> rows = cluster.converged(List.of("user"));
    String events =
        "SELECT position, kind, hex(before), hex(after) FROM __marmot__event ORDER BY id";
    cluster.nodes.forEach(node -> node.mirror().maintain(node.store()::sync));
    for (MigratingNode node : cluster.nodes) {
      assertThat(read(mirrorOf(node), "SELECT 'user', * FROM user ORDER BY id")).isEqualTo(rows);
      assertThat(read(mirrorOf(node), events)).isEqualTo(read(mirrorOf(cluster.node(1)), events));
    }
  }

  private static void assertCounts(MergingCluster cluster, int sum) throws SQLException {
    assertEqualMirrors(cluster);
    assertThat(Shop.read(cluster.file(1), "SELECT DISTINCT n FROM user"))
        .containsExactly(List.of("" + sum));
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

  @ParameterizedTest
  @ValueSource(ints = {1, 25_000})
  void firstWrite_beginsTheDecidingPhaseOnItsOriginToo(int rows) throws Exception {
    try (MergingCluster cluster = cluster(rows)) {
      assertThat(cluster.node(1).store().outlook().mirrorPhase()).contains(MergePhase.NONE);

      Shop.execute(cluster.file(1), "UPDATE user SET login=1");
      cluster.rest();

      assertThat(cluster.node(1).store().outlook().mirrorPhase())
          .isEqualTo(cluster.node(2).store().outlook().mirrorPhase())
          .hasValueSatisfying(phase -> assertThat(phase.isDecided()).isTrue());
    }
  }

  @Test
  void afterAPurgeAndVacuum_theMirrorShrinks_andKeepsItsRowids() throws Exception {
    try (MergingCluster cluster = cluster(3)) {
      Shop.execute(cluster.file(1), "CREATE TABLE photo(data); INSERT INTO photo VALUES(1),(2)");
      cluster.rest();
      for (int i = 0; i < 10; i++) {
        Shop.execute(cluster.file(1), "INSERT INTO photo SELECT zeroblob(700000) FROM user");
        cluster.rest();
      }
      Shop.execute(cluster.file(1), "DELETE FROM photo WHERE data IS NOT 2");
      cluster.rest();
      MigratingNode node = cluster.node(2);
      Path mirror = mirrorOf(node);
      node.mirror().maintain(node.store()::sync);
      assertThat(Files.size(mirror)).isGreaterThan(20_000_000);

      Shop.execute(cluster.file(2), "VACUUM");
      cluster.rest();
      Shop.read(cluster.file(2), "PRAGMA wal_checkpoint(TRUNCATE)");
      String rowids = "SELECT rowid FROM photo";
      List<List<String>> before = read(mirror, rowids);
      node.mirror().maintain(node.store()::sync);

      assertThat(Files.size(mirror)).isLessThan(3_000_000);
      assertThat(read(mirror, rowids)).isEqualTo(before).doesNotContain(List.of("1"));
      assertThat(read(mirror, "SELECT cookie FROM __marmot_schema"))
          .isEqualTo(read(mirror, "PRAGMA schema_version"));
      Shop.execute(cluster.file(1), "ALTER TABLE photo ADD COLUMN title");
      cluster.rest();
      assertMerges(cluster);
      assertEqualMirrors(cluster);
      assertThat(mirrorOf(node)).isEqualTo(mirror);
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
  void damagedMirror_nodeSendsButAppliesNoRows_untilASnapshotBringsOneWithTheHistory()
      throws Exception {
    try (MergingCluster cluster = cluster(3)) {
      MigratingNode node = cluster.node(1);
      Shop.execute(cluster.file(2), "UPDATE user SET id=id+10, email=-id");
      cluster.rest();
      Path mirror = mirrorOf(node);
      node.kill();
      Files.writeString(mirror, "not a database".repeat(100));
      node.start();
      Shop.execute(cluster.file(2), "UPDATE user SET n=n+1");
      cluster.order(2);
      for (int i = 0; i < 3; i++) {
        node.catchUp();
        Shop.execute(cluster.file(1), "UPDATE user SET n=n+10");
        cluster.order(1);
      }
      cluster.node(2).catchUp();

      assertThat(why(node)).contains("another node's snapshot");
      assertThat(Shop.read(cluster.file(1), "SELECT DISTINCT n FROM user"))
          .containsExactly(List.of("30"));
      assertThat(Shop.read(cluster.file(2), "SELECT DISTINCT n FROM user"))
          .containsExactly(List.of("31"));
      assertThatThrownBy(node::donate).hasMessageContaining("no mirror has its history");

      assertCounts(cluster, 31);
      assertThat(read(mirrorOf(node), "SELECT id FROM __marmot__event")).isNotEmpty();
      assertThat(cluster.hasSeed()).isFalse();
      assertMerges(cluster);
    }
  }

  /** Nobody else writes the row, so nothing may be lost or logged. */
  @ParameterizedTest
  @ValueSource(strings = {"unsent", "proposed", "ordered", "applied by the donor"})
  void updateWithoutAMirror_survivesTheSnapshot(String stage) throws Exception {
    try (MergingCluster cluster = cluster(3)) {
      MigratingNode node = cluster.node(1);
      node.kill();
      FileTrees.delete(node.mirrorDirectory());
      Shop.execute(cluster.file(1), "UPDATE user SET login='mine', n=n+1 WHERE id=1");
      Shop.execute(cluster.file(2), "UPDATE user SET login='other' WHERE id=2");
      cluster.order(2);
      node.start();
      cluster.send(1);
      cluster.logs.commitAll(new Random(1));
      node.catchUp();
      cluster.node(2).catchUp();
      if (stage.equals("proposed")) {
        cluster.send(1);
      } else if (!stage.equals("unsent")) {
        cluster.order(1);
      }
      if (stage.equals("applied by the donor")) {
        cluster.node(2).catchUp();
      }
      cluster.send(2);
      assertThat(node.install(cluster.node(2))).isTrue();

      assertEqualMirrors(cluster);
      assertThat(Shop.read(cluster.file(3), "SELECT login, n FROM user WHERE id=1"))
          .containsExactly(List.of("mine", "1"));
      assertThat(cluster.entries()).isEmpty();
    }
  }

  @Test
  void withoutHistoryAndUpdates_theOwnFileSuppliesTheMirror() throws Exception {
    try (MergingCluster cluster = cluster(3)) {
      loseMirror(cluster.node(1));
      Shop.execute(cluster.file(1), "INSERT INTO user(email) VALUES('new')");
      cluster.node(1).step();
      assertThat(cluster.node(1).mirror().lack()).isEmpty();
      assertThat(read(mirrorOf(cluster.node(1)), "SELECT id FROM user")).hasSize(3);

      loseMirror(cluster.node(2));
      Shop.execute(cluster.file(2), "UPDATE user SET login=1");
      cluster.node(2).step();
      assertThat(why(cluster.node(2))).contains("snapshot");
      assertEqualMirrors(cluster);
    }
  }

  @Test
  void firstMirror_hasTheRowsFromBeforeTheApplicationsFirstWrites() throws Exception {
    Path file = directory.resolve("first.db");
    StoreOptions options =
        StoreOptions.defaults("n1").withSchema(new SchemaPace(Duration.ZERO, Duration.ofHours(1)));
    try (Connection application = DriverManager.getConnection("jdbc:sqlite:" + file);
        InitialContent content = new InitialContent(file, TablePatterns.NONE, table -> {})) {
      Shop.execute(
          application,
          "CREATE TABLE t(k TEXT PRIMARY KEY, v); INSERT INTO t VALUES('a',1),('b',2)");
      MergePolicy.MERGE.saveAsFirst(file);
      try (SqliteReplicaStore store = SqliteReplicaStore.open(file, options, content::begin)) {
        Shop.execute(
            application,
            "UPDATE t SET v=9; DELETE FROM t WHERE k='b'; INSERT INTO t VALUES('c',3)");

        assertThat(store.mirrorSource().exact()).isEmpty();
        assertThat(
                read(
                    store.mirrorSource().first(content).orElseThrow(),
                    "SELECT * FROM t ORDER BY k"))
            .containsExactly(List.of("a", "1"), List.of("b", "2"));
      }
    }
  }

  @Test
  void placedSnapshot_suppliesTheMirrorWithItsHistory_once() throws Exception {
    try (MergingCluster cluster = cluster(3)) {
      Shop.execute(cluster.file(2), "UPDATE user SET id=id+10");
      cluster.rest();
      Path joiner = directory.resolve("joiner.db");
      SqliteSnapshot.open(cluster.node(1).snapshot(directory.resolve("snapshot.db"))).place(joiner);
      String events = "SELECT id FROM __marmot__event";

      try (SqliteReplicaStore store =
          SqliteReplicaStore.open(joiner, cluster.node(1).store().options())) {
        assertThat(read(store.mirrorSource().exact().orElseThrow(), events))
            .isNotEmpty()
            .isEqualTo(read(mirrorOf(cluster.node(1)), events));
        store.mirrorSource().forgetHistory();
        assertThat(read(joiner, events)).isEmpty();
        assertThat(store.mirrorSource().exact()).isEmpty();
      }
    }
  }

  @Test
  void snapshot_hasTheOrderedRowUnderADeferredKey() throws Exception {
    try (MergingCluster cluster = cluster(3)) {
      Shop.execute(cluster.file(1), "UPDATE user SET email='taken' WHERE id=1");
      Shop.execute(
          cluster.file(2), "DELETE FROM user WHERE id=3; UPDATE user SET email='taken' WHERE id=2");
      cluster.order(2);
      cluster.node(1).catchUp();
      String emails = "SELECT email FROM user ORDER BY id";
      assertThat(Shop.read(cluster.file(1), emails))
          .containsExactly(List.of("taken"), List.of("2"));

      try (Reading file = cluster.node(1).store().openRead()) {
        assertThat(file.undecided()).as("keys that verify leaves out").hasSize(2);
      }
      assertThat(read(cluster.node(1).snapshot(directory.resolve("snapshot.db")), emails))
          .containsExactly(List.of("1"), List.of("taken"));
    }
  }

  @Test
  void allMirrorsLost_oneIsSeeded_andCountersStayExact() throws Exception {
    try (MergingCluster cluster = clusterWithoutMirrors()) {
      Shop.execute(cluster.file(1), "UPDATE user SET n=n+100");
      seed(cluster.node(1));
      assertThat(cluster.node(1).mirror().refusal()).isPresent();
      assertThat(cluster.node(1).mirror().view().ready()).isEmpty();

      assertCounts(cluster, 114);
      Shop.execute(cluster.file(2), "UPDATE user SET n=n+1000");
      assertCounts(cluster, 1114);
    }
  }

  @Test
  void seed_hidesNoUnsentUpdateFromItsFile() throws Exception {
    try (MergingCluster cluster = clusterWithoutMirrors()) {
      Shop.execute(cluster.file(2), "UPDATE user SET login='earlier'");
      cluster.order(2);
      Shop.execute(cluster.file(1), "UPDATE user SET login='later'");
      cluster.node(1).deliver(Integer.MAX_VALUE);
      seed(cluster.node(1));
      cluster.node(1).catchUp();

      assertCounts(cluster, 14);
      assertThat(Shop.read(cluster.file(3), "SELECT DISTINCT login FROM user"))
          .containsExactly(List.of("later"));
      Shop.execute(cluster.file(1), "UPDATE user SET login='merged'");
      Shop.execute(cluster.file(2), "UPDATE user SET password='too'");
      cluster.order(2);
      cluster.rest();
      assertThat(Shop.read(cluster.file(3), "SELECT DISTINCT login, password FROM user"))
          .containsExactly(List.of("merged", "too"));
    }
  }

  private static void orderElevenIncrements(MergingCluster cluster) throws SQLException {
    Shop.execute(cluster.file(2), "UPDATE user SET n=n+1");
    Shop.execute(cluster.file(3), "UPDATE user SET n=n+10");
    cluster.order(2);
    cluster.order(3);
  }

  /** Returns the mirror, which is then ahead of the file. */
  private static Path advanceMirror(MigratingNode node) throws Exception {
    node.deliver(Integer.MAX_VALUE);
    assertThat(node.mirror().reaches(node.committed())).isTrue();
    return mirrorOf(node);
  }

  private static void dropDecisions(Path mirror) throws SQLException {
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + mirror)) {
      Shop.execute(connection, "DROP TABLE __marmot__decision");
    }
  }

  /** The version in flight is only in the outbox. */
  @Test
  void fileThatStandsStill_sendsPatches_althoughAnotherTableWasRenumbered() throws Exception {
    try (MergingCluster cluster = cluster(1)) {
      MigratingNode node = cluster.node(1);
      Shop.execute(cluster.file(1), "CREATE TABLE keyless(name)");
      cluster.rest();
      for (int id : List.of(2, 3)) {
        Shop.execute(cluster.file(id), "INSERT INTO keyless VALUES(%d)".formatted(id));
        cluster.order(id);
      }
      Shop.execute(cluster.file(2), "CREATE TABLE awaited(name)");
      cluster.order(2);
      node.hold(true);
      Shop.execute(cluster.file(1), "UPDATE user SET login='first'");
      cluster.send(1);
      cluster.logs.stall();
      node.catchUp();
      cluster.logs.resume();
      cluster.order(1);
      node.kill();
      node.start();
      Shop.execute(cluster.file(2), "UPDATE user SET password='new'");
      cluster.order(2);
      Shop.execute(cluster.file(1), "UPDATE user SET login='second'");
      for (int round = 0; round < 3; round++) {
        node.catchUp();
        cluster.order(1);
      }
      cluster.node(3).catchUp();

      assertThat(Shop.read(cluster.file(3), "SELECT password, login FROM user"))
          .containsExactly(List.of("new", "second"));
      node.hold(false);
      cluster.rest();
      assertThat(cluster.converged(List.of("user"))).hasSize(1);
    }
  }

  /** A join and {@code marmot recover} open a file with other options for its keys. */
  @Test
  void triggersThatAStartRenews_areNoMigration() throws Exception {
    try (MergingCluster cluster = cluster(1)) {
      MigratingNode node = cluster.node(1);
      Shop.execute(cluster.file(1), "CREATE TABLE empty(name TEXT PRIMARY KEY, note)");
      cluster.rest();
      node.kill();
      FileTrees.delete(node.mirrorDirectory());
      SqliteReplicaStore.open(directory.resolve("n1.db"), StoreOptions.defaults("n1")).close();
      node.start();
      node.catchUp();
      cluster.order(1);

      assertThat(node.store().schema().warnings()).isEmpty();
      assertThat(node.mirror().lack()).isEmpty();
    }
  }

  @Test
  void twoSeeds_theSecondMirrorStopsBeforeTheFirstSeed() throws Exception {
    try (MergingCluster cluster = clusterWithoutMirrors()) {
      Shop.execute(cluster.file(2), "UPDATE user SET login=2");
      seed(cluster.node(1));
      seed(cluster.node(2));
      cluster.order(1);
      cluster.order(2);
      cluster.nodes.forEach(MigratingNode::catchUp);

      long seed = cluster.node(1).store().policy().phase().decidedSince();
      assertThat(cluster.node(1).mirror().refusal()).isEmpty();
      assertThat(cluster.node(2).mirror().lack().orElseThrow().snapshot()).hasValue(seed);
      assertThat(cluster.node(2).store().state().position()).isLessThan(seed);
      assertCounts(cluster, 14);
      assertThat(cluster.node(3).store().policy().phase().decidedSince()).isEqualTo(seed);
    }
  }

  @Test
  void seededMirrorIsLostAgain_aStoppedOneIsSeeded() throws Exception {
    try (MergingCluster cluster = clusterWithoutMirrors()) {
      seed(cluster.node(1));
      seed(cluster.node(2));
      cluster.order(1);
      cluster.nodes.forEach(MigratingNode::catchUp);
      Shop.execute(cluster.file(1), "UPDATE user SET n=n+100");
      loseMirror(cluster.node(1));
      cluster.node(1).step();

      seed(cluster.node(2));
      assertThat(cluster.node(2).mirror().lack()).isEmpty();
      assertCounts(cluster, 114);
    }
  }

  @Test
  void seed_isProposedAgainAfterARestart() throws Exception {
    try (MergingCluster cluster = clusterWithoutMirrors()) {
      seed(cluster.node(3));
      cluster.node(3).kill();
      cluster.node(3).start();
      assertThat(cluster.node(3).mirror().lack()).isEmpty();
      assertThat(cluster.node(3).mirror().refusal()).isPresent();
      assertCounts(cluster, 14);
    }
  }

  @Test
  void seed_withASchemaChangePendingOnEveryNode() throws Exception {
    try (MergingCluster cluster = clusterWithoutMirrors()) {
      for (int id = 1; id <= 3; id++) {
        Shop.execute(
            cluster.file(id),
            "ALTER TABLE user ADD COLUMN phone; CREATE TABLE note(id INTEGER PRIMARY KEY, text); INSERT INTO note VALUES(%d, 'x')"
                .formatted(id));
      }
      assertCounts(cluster, 14);
      assertThat(cluster.converged(List.of("note"))).hasSize(3);
      Shop.execute(cluster.file(2), "ALTER TABLE user DROP COLUMN phone; UPDATE user SET n=n+100");
      assertCounts(cluster, 114);
    }
  }

  @Test
  void mirrorThatFailsInTheFilesTransaction_isReplaced() throws Exception {
    try (MergingCluster cluster = cluster(3)) {
      MigratingNode node = cluster.node(1);
      orderElevenIncrements(cluster);
      dropDecisions(advanceMirror(node));

      assertThatThrownBy(node::catchUp).hasMessageContaining("__marmot__decision");
      assertCounts(cluster, 11);
    }
  }

  @Test
  void fullDisk_costsNoMirror() throws Exception {
    try (MergingCluster cluster = cluster(3)) {
      MigratingNode node = cluster.node(1);
      Path mirror = mirrorOf(node);
      node.freeBytes(0);
      node.mirror().distrust("No space left on device");
      node.mirror().maintain(node.store()::sync);
      assertThat(why(node)).contains("cannot be written", "free space");
      assertThat(node.mirror().lack().orElseThrow().lost()).isFalse();

      cluster.rest();
      node.mirror().maintain(node.store()::sync);
      assertThat(mirrorOf(node)).isEqualTo(mirror);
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
      for (int i = 0; i < 3; i++) {
        cluster.nodes.forEach(it -> cluster.order(it.id));
        cluster.nodes.forEach(MigratingNode::catchUp);
      }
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
  void withoutRoom_theNodeSendsAndSaysWhatItNeeds_untilThereIsRoom() throws Exception {
    try (MergingCluster cluster = cluster(3)) {
      MigratingNode node = cluster.node(1);
      node.freeBytes(1_000);
      loseMirror(node);
      Shop.execute(cluster.file(1), "UPDATE user SET n=n+1");
      Shop.execute(cluster.file(2), "UPDATE user SET n=n+10");
      assertThatThrownBy(cluster::rest).hasMessageContaining("MiB of free space");
      assertThat(Shop.read(cluster.file(1), "SELECT DISTINCT n FROM user"))
          .containsExactly(List.of("1"));
      assertThat(Shop.read(cluster.file(2), "SELECT DISTINCT n FROM user"))
          .containsExactly(List.of("11"));

      node.freeBytes(Long.MAX_VALUE);
      assertCounts(cluster, 11);
      assertMerges(cluster);
    }
  }

  @Test
  void withoutRoom_aClusterWithAPrimaryStarts() throws Exception {
    try (MergingCluster cluster = cluster(3)) {
      for (MigratingNode node : cluster.nodes) {
        node.freeBytes(1_000);
        loseMirror(node);
        node.catchUp();
      }
      cluster.makePrimary(1);
      cluster.rest();
      Shop.execute(cluster.file(1), "UPDATE user SET login=1");
      cluster.rest();

      assertThat(cluster.converged(List.of("user"))).allMatch(row -> row.get(4).equals("1"));
      assertThat(cluster.node(2).mirrorDirectory()).doesNotExist();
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

      assertThat(cluster.node(1).mirror().refusal()).isEmpty();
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
