package dev.marmot.node.upgrade;

import static dev.marmot.node.upgrade.StoredCluster.query;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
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
import dev.marmot.proto.v1.PolicyReply;
import dev.marmot.proto.v1.PolicyRequest;
import dev.marmot.proto.v1.StatusReply;
import dev.marmot.proto.v1.StatusRequest;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Clusters that releases of formats 3 to 6 wrote reach the rows that their applications' statements
 * give on a plain file. {@code scripts/harness/upgrading/stopped_modes.py} and {@code
 * killed_modes.py} have those statements.
 */
@Tag("ci")
final class StoredModesTest {
  private static final Duration SOON = Duration.ofSeconds(60);
  private static final List<Integer> NODES = List.of(1, 2, 3);

  /** Their rows may get other keys: one has no declared key, and the other has bulk inserts. */
  private static final Set<String> RENUMBERED = Set.of("event", "ticket");

  private static final List<String> QUERIES =
      List.of(
          "'post '||id||' '||title||' '||quote(body)||' '||quote(views) FROM post",
          "'comment '||k||' '||quote(post)||' '||body FROM comment",
          "'name '||a||' '||quote(b)||' '||c||' '||v FROM name",
          "'account '||id||' '||email||' '||owner FROM account",
          "'event '||what FROM event",
          "'ticket '||title FROM ticket",
          "'reply '||title||' to '||(SELECT title FROM ticket WHERE id=reply.ticket) FROM reply",
          "'search '||rowid||' '||words FROM search('words')",
          "'late '||k FROM late",
          "'index '||name FROM pragma_index_list('comment')",
          "'orphan in '||\"table\" FROM pragma_foreign_key_check",
          "'integrity '||integrity_check FROM pragma_integrity_check");

  /** From format 6 on, with the rules {@code overwrite} and {@code disposable}. */
  private static final String LAST_WRITER_TABLES =
      "SELECT name FROM sqlite_schema WHERE name IN ('label', 'cache')";

  private static final String CONTENDED_TITLE = "SELECT title FROM post WHERE id=15";
  private static final String TICKET_KEYS = "SELECT id||' '||title FROM ticket ORDER BY id";

  @TempDir Path home;
  private final Map<Integer, RunningNode> nodes = new TreeMap<>();

  @AfterEach
  void stop() {
    nodes.values().parallelStream().forEach(RunningNode::close);
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 4, 5, 6})
  void writers_keepUnsentCommitsAndConflicts_andGoOnMerging(int format) throws Exception {
    StoredCluster cluster = new StoredCluster(home, "format-" + format + "-all");
    NODES.forEach(node -> start(cluster, node, Map.of()));

    assertNothingIsLost(cluster);

    writeConcurrently(cluster, 1);
    assertNothingIsLost(cluster);
  }

  /** No node has a mirror, so only the stored logs tell what the row was. */
  @Test
  void columnsThatAllStoppedNodesWriteInOneRow_merge() throws Exception {
    StoredCluster cluster = new StoredCluster(home, "format-4-all");
    List<String> writes = List.of("title='of node 1'", "body='of node 2'", "views=views+3");
    for (int node : NODES) {
      String update = "UPDATE post SET " + writes.get(node - 1) + " WHERE id=1";
      query(cluster.file(node, "app.db"), update);
      query(plainFile(), update);
    }
    NODES.forEach(node -> start(cluster, node, Map.of()));

    assertNothingIsLost(cluster);
  }

  @Test
  void theWriterWithUnappliedEntries_mayStartLast() throws Exception {
    StoredCluster cluster = new StoredCluster(home, "format-6-all");
    start(cluster, 1, Map.of());
    start(cluster, 3, Map.of());
    control(1).awaitReady(SOON);
    await().atMost(SOON).until(() -> status(1).getPendingChanges() == 0);
    start(cluster, 2, Map.of());

    assertNothingIsLost(cluster);
    assertThat(query(plainFile(), CONTENDED_TITLE)).containsExactly("lost unless 2 is last");
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 4, 5, 6})
  void thePrimary_keepsItsUnsentCommits_andTheDeposedOneRollsBack(int format) throws Exception {
    StoredCluster cluster = new StoredCluster(home, "format-" + format + "-primary");
    // The mode comes from the files. Another winner of the election would roll node 1 back.
    start(cluster, 1, Map.of());
    start(cluster, 2, Map.of("candidate", "never"));
    start(cluster, 3, Map.of("candidate", "never"));
    await().atMost(SOON).until(() -> status(1).getPrimary().getServing());

    assertNothingIsLost(cluster);
    assertThat(status(1).getPrimary().getTerm()).isGreaterThanOrEqualTo(expected().getLong("term"));

    String insert = "INSERT INTO post(title) VALUES('gets the next key')";
    for (int standby : List.of(2, 3)) {
      assertThatThrownBy(() -> query(cluster.file(standby, "app.db"), insert))
          .hasMessageContaining("is a standby");
    }
    query(cluster.file(1, "app.db"), insert);
    query(plainFile(), insert);
    assertNothingIsLost(cluster);
    assertThat(query(cluster.file(1, "app.db"), TICKET_KEYS))
        .isEqualTo(query(plainFile(), TICKET_KEYS));
  }

  /** Writes on this node and all later ones. None commits before all have written. */
  private void writeConcurrently(StoredCluster cluster, int node) throws SQLException {
    String count = "UPDATE post SET views=views+" + node + " WHERE id=60";
    try (Connection connection = StoredCluster.connect(cluster.file(node, "app.db"));
        Statement statement = connection.createStatement()) {
      statement.executeUpdate("BEGIN IMMEDIATE; " + count);
      statement.executeUpdate("INSERT INTO post(title) VALUES('new " + node + "')");
      long key = statement.executeQuery("SELECT last_insert_rowid()").getLong(1);
      query(plainFile(), "INSERT INTO post(id, title) VALUES(%d, 'new %d')".formatted(key, node));
      query(plainFile(), count);
      if (node < NODES.size()) {
        writeConcurrently(cluster, node + 1);
      }
      statement.executeUpdate("COMMIT");
    }
  }

  private void assertNothingIsLost(StoredCluster cluster) throws Exception {
    for (int node : NODES) {
      control(node).awaitReady(SOON);
    }
    for (int node : NODES) {
      var unused =
          control(node).answer(ControlGrpc.getBarrierMethod(), BarrierRequest.getDefaultInstance());
    }
    List<Object> lost = new ArrayList<>();
    expected().getJsonArray("lost").forEach(lost::add);
    followOrderOfUnsentWrites(cluster).forEach(lost::add);
    JsonObject stored = expected().getJsonObject("policy");
    for (int node : NODES) {
      Path database = cluster.file(node, "app.db");
      assertThat(rows(database))
          .as("node " + node)
          .containsExactlyInAnyOrderElementsOf(rows(plainFile()));
      assertThat(query(database, TICKET_KEYS))
          .isEqualTo(query(cluster.file(1, "app.db"), TICKET_KEYS));
      assertThat(status(node).getHeldRows() + status(node).getParkedRows()).isZero();
      PolicyReply policy =
          control(node).answer(ControlGrpc.getPolicyMethod(), PolicyRequest.getDefaultInstance());
      assertThat(policy.getRulesList()).isEqualTo(stored.getJsonArray("rules").getList());
      // Nodes exchange the entries that only one of them could log.
      await()
          .pollDelay(Duration.ZERO)
          .atMost(SOON)
          .untilAsserted(() -> assertConflicts(cluster, node, lost));
    }
  }

  /**
   * Two nodes have unsent writes of the same values, and either may be ordered last. Gives the
   * plain file the writes of that node, and returns the losses of the other.
   */
  private JsonArray followOrderOfUnsentWrites(StoredCluster cluster)
      throws IOException, SQLException {
    JsonObject orders = expected().getJsonObject("orders");
    if (orders == null) {
      return new JsonArray();
    }
    String title = query(cluster.file(1, "app.db"), CONTENDED_TITLE).get(0);
    assertThat(orders.fieldNames()).contains(title);
    for (Object write : orders.getJsonObject(title).getJsonArray("writes")) {
      query(plainFile(), write.toString());
    }
    return orders.getJsonObject(title).getJsonArray("lost");
  }

  private void assertConflicts(StoredCluster cluster, int node, List<Object> lost)
      throws IOException {
    ConflictsRequest all = ConflictsRequest.newBuilder().setLimit(1000).build();
    ConflictsReply log = control(node).answer(ControlGrpc.getConflictsMethod(), all);
    Path listing = cluster.file(node, "conflicts.json");
    StoredCluster.assertListed(listing, "conflicts", log);
    int stored = new JsonObject(Files.readString(listing)).getJsonArray("conflicts").size();
    List<ConflictEntry> entries = log.getConflictsList();
    // 1ab7b357 logged two of the losses twice. This version must add each further loss once.
    Stream<String> old = losses(entries.subList(0, stored)).distinct();
    assertThat(Stream.concat(old, losses(entries.subList(stored, entries.size()))))
        .as("conflicts of node " + node)
        .containsExactlyInAnyOrderElementsOf(lost.stream().map(String::valueOf).toList());
  }

  private static Stream<String> losses(List<ConflictEntry> entries) {
    return entries.stream()
        .filter(it -> !(it.getReason().equals("RENUMBERED") && RENUMBERED.contains(it.getTable())))
        .map(StoredModesTest::describe);
  }

  /** The table, the reason, the losing node, and the lost value or else the key. */
  private static String describe(ConflictEntry entry) {
    String lost =
        entry.getLosingList().stream()
            .map(ColumnValue::getValue)
            .filter(value -> value.startsWith("lost"))
            .findFirst()
            .orElseGet(() -> entry.getKey(0).getValue());
    return "%s %s %d %s"
        .formatted(entry.getTable(), entry.getReason(), entry.getLosingOrigin(), lost);
  }

  private static List<String> rows(Path database) throws SQLException {
    List<String> rows = new ArrayList<>();
    for (String sql : QUERIES) {
      rows.addAll(query(database, "SELECT " + sql));
    }
    for (String table : query(database, LAST_WRITER_TABLES)) {
      rows.addAll(
          query(
              database,
              "SELECT '%1$s '||id||' '||quote(name)||' '||note||' '||size FROM %1$s"
                  .formatted(table)));
    }
    return rows;
  }

  private Path plainFile() {
    return home.resolve("expected.db");
  }

  private JsonObject expected() throws IOException {
    return new JsonObject(Files.readString(home.resolve("expected.json")));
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
}
