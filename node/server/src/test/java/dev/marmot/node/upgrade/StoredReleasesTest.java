package dev.marmot.node.upgrade;

import static dev.marmot.node.upgrade.StoredCluster.assertListed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.control.api.ControlPlane;
import dev.marmot.proto.v1.BarrierRequest;
import dev.marmot.proto.v1.ColumnValue;
import dev.marmot.proto.v1.ConflictEntry;
import dev.marmot.proto.v1.ConflictsReply;
import dev.marmot.proto.v1.ConflictsRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.HeldReply;
import dev.marmot.proto.v1.HeldRequest;
import dev.marmot.proto.v1.MemberStatus;
import dev.marmot.proto.v1.StatusReply;
import dev.marmot.proto.v1.StatusRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clusters that the earlier releases wrote continue on this version with everything they had. */
@Tag("ci")
final class StoredReleasesTest {
  private static final Duration SOON = Duration.ofSeconds(60);

  @TempDir Path home;
  private final Map<Integer, RunningNode> nodes = new TreeMap<>();

  @AfterEach
  void stop() {
    nodes.values().parallelStream().forEach(RunningNode::close);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aStoppedCluster_keepsRowsUnsentCommitsConflictsAndRejectedRows(int format) throws Exception {
    StoredCluster cluster = new StoredCluster(home, format);
    Map<String, String> options = Map.of("shards", "2");
    assertThat(
            StoredCluster.query(
                cluster.file(1, "app.db"), "SELECT id FROM account WHERE email='taken'"))
        .as("the row that node 1 has applied")
        .containsExactly(format == 1 ? "100" : "101");
    start(cluster, 3, options);
    assertListed(cluster.file(3, "held.json"), "rows", held(3));
    assertThat(Files.exists(cluster.directory(3).resolve("format-1"))).isEqualTo(format == 1);
    start(cluster, 2, options);
    control(2).awaitReady(SOON);
    assertThat(status(2).getClusterFormat()).as("although node 1 is away").isEqualTo(7);
    start(cluster, 1, options);
    control(1).awaitReady(SOON);
    var unused =
        control(1).answer(ControlGrpc.getBarrierMethod(), BarrierRequest.getDefaultInstance());

    // Schemas replicate now, so the seed has brought the table whose rows node 3 had rejected.
    assertThat(held(3).getRowsList()).isEmpty();
    List<String> expected = new ArrayList<>(cluster.expectedRows());
    if (format == 1) {
      // Node 3's row was not ordered yet. Tables merge now, so the earlier row keeps the value.
      assertThat(Collections.replaceAll(expected, "account 101 taken", "account 100 taken"))
          .isTrue();
    }
    for (int node : nodes.keySet()) {
      assertThat(StoredCluster.rows(cluster.file(node, "app.db")))
          .as("node " + node)
          .containsExactlyInAnyOrderElementsOf(expected);
      assertListed(cluster.file(node, "conflicts.json"), "conflicts", conflicts(node));
      await().atMost(SOON).untilAsserted(() -> assertUpgraded(cluster, node));
    }
  }

  private void assertUpgraded(StoredCluster cluster, int node) {
    assertThat(cluster.directory(node).resolve("format-1")).doesNotExist();
    assertThat(status(node).getClusterFormat()).isEqualTo(7);
    assertThat(status(node).getMembersList())
        .extracting(MemberStatus::getSupportedFormat)
        .containsExactly(7, 7, 7);
    // Node 1 wrote it with the old release, and it loses only now, to a commit that was unsent.
    assertThat(conflicts(node).getConflictsList())
        .filteredOn(entry -> shows(entry, "Bob"))
        .extracting(ConflictEntry::getLosingOrigin, ConflictEntry::getWinningOrigin)
        .containsExactly(tuple(1, 2));
  }

  private static boolean shows(ConflictEntry entry, String key) {
    return entry.getKeyList().stream().map(ColumnValue::getValue).anyMatch(v -> v.contains(key));
  }

  private void start(StoredCluster cluster, int node, Map<String, String> options) {
    nodes.put(node, Node.start(cluster.config(node, options), step -> {}));
  }

  private ControlPlane control(int node) {
    return Objects.requireNonNull(nodes.get(node)).control();
  }

  private StatusReply status(int node) {
    return control(node).answer(ControlGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
  }

  private HeldReply held(int node) {
    return control(node).answer(ControlGrpc.getHeldMethod(), HeldRequest.getDefaultInstance());
  }

  private ConflictsReply conflicts(int node) {
    return control(node)
        .answer(ControlGrpc.getConflictsMethod(), ConflictsRequest.getDefaultInstance());
  }
}
