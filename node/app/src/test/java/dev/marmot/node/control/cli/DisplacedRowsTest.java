package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.backup.store.Archive;
import dev.marmot.node.backup.store.ObjectStore;
import dev.marmot.node.backup.store.Packing;
import dev.marmot.node.backup.store.RestorePoint;
import dev.marmot.node.backup.store.Retrieval;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfig.PaneConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.control.api.PaneServer;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.PositionRequest;
import dev.marmot.sqlite.file.db.Statements;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two sign-ups take one handle. The operator and the snapshot store see that; in this process. */
@Tag("ci")
class DisplacedRowsTest {
  private static final Duration SOON = Duration.ofSeconds(60);

  @TempDir Path directory;
  private final List<RunningNode> nodes = new ArrayList<>();
  private final List<PaneServer> panes = new ArrayList<>();

  @AfterEach
  void close() {
    panes.forEach(PaneServer::close);
    nodes.forEach(RunningNode::close);
  }

  @Test
  void oneCommandRestoresTheUnit_andNoRestoreHasAnOrphan() throws Exception {
    start();
    long before = position();
    try (Connection one = connect("1");
        Connection two = connect("2")) {
      signUp(two, "Samuel", 7);
      signUp(one, "Samantha", 5);
      Statements.execute(one, "COMMIT");
      assertThat(position()).isGreaterThan(before);
      Statements.execute(two, "COMMIT");
      await()
          .atMost(SOON)
          .untilAsserted(() -> assertThat(marmot("status")).contains("(1 in author, 2 in post)"));
      String restore =
          "conflicts restore "
              + Statements.number(one, "SELECT id FROM __marmot_conflict WHERE tbl='author'");

      assertThat(marmot("conflicts")).contains("took 2 dependent rows", restore);
      assertThat(marmot(restore)).startsWith("1").contains("--under-winner");
      assertThat(marmot(restore + " --set handle")).startsWith("2").contains("COLUMN=VALUE");
      assertThat(marmot(restore + " --set handle=sam")).startsWith("2").contains("UNIQUE");
      assertThat(marmot(restore + " --set Handle='sam2'"))
          .startsWith("0")
          .contains("and 2 dependent rows");

      assertThat(marmot("barrier")).startsWith("0");
      assertThat(
              Statements.text(
                  two,
                  "SELECT group_concat(handle ORDER BY name) FROM post, author ON author=author.id"))
          .contains("sam,sam,sam2,sam2");
      assertThat(Statements.number(two, "SELECT sum(n) FROM hits")).isEqualTo(12);
      await()
          .atMost(SOON)
          .untilAsserted(() -> assertThat(marmot("status")).doesNotContain("has removed"));
    }
    for (long position = position(); position >= before; position--) {
      restore(position);
      try (Connection restored = connect("restored")) {
        assertThat(Statements.text(restored, "PRAGMA foreign_key_check"))
            .as("at %d", position)
            .isEmpty();
      }
    }
  }

  private void start() throws Exception {
    String founders = LocalPorts.choose(2).bootstrap(2);
    for (String id : List.of("1", "2")) {
      try (Connection file = connect(id)) {
        for (String table :
            List.of(
                "author(id INTEGER PRIMARY KEY, name, handle UNIQUE)",
                "post(id INTEGER PRIMARY KEY, author NOT NULL REFERENCES author)",
                "hits(id INTEGER PRIMARY KEY, page UNIQUE, n INT)")) {
          Statements.execute(file, "CREATE TABLE " + table);
        }
      }
      Map<String, String> options =
          Map.of(
              "node-id",
              id,
              "db-path",
              directory + "/" + id,
              "bootstrap",
              founders,
              "insecure",
              "true",
              "snapshot-store",
              directory + "/store",
              "snapshot-ship-every",
              "20ms");
      RunningNode node = Node.start(NodeConfigLoader.load(options, Map.of()), step -> {});
      nodes.add(node);
      panes.add(
          PaneServer.open(
              "n" + id, new PaneConfig(new Address("localhost", 0), AuthKey.NONE), node.control()));
    }
    for (String line :
        List.of("barrier", "policy add counter hits.n", "policy add upsert hits", "barrier")) {
      await().atMost(SOON).untilAsserted(() -> assertThat(marmot(line)).startsWith("0"));
    }
    await()
        .atMost(SOON)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> !store().holdings().snapshots().isEmpty());
  }

  private static void signUp(Connection file, String name, int hits) throws SQLException {
    Statements.execute(file, "BEGIN IMMEDIATE");
    Statements.execute(file, "INSERT INTO author(name, handle) VALUES('" + name + "', 'sam')");
    Statements.execute(file, "INSERT INTO post(author) SELECT id FROM author, (VALUES(1), (2))");
    Statements.execute(file, "INSERT INTO hits(page, n) VALUES('/', " + hits + ")");
  }

  private Archive store() {
    return new Archive(ObjectStore.at(directory + "/store", Map.of()), Packing.PLAIN);
  }

  /** Waits until the store has the position. */
  private void restore(long position) throws IOException {
    Path file = directory.resolve("restored");
    Files.deleteIfExists(file);
    RestorePoint point =
        new RestorePoint(Optional.empty(), Optional.empty(), Optional.of(position));
    await()
        .atMost(SOON)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(
            () -> new Retrieval(store(), step -> {}).restore(point, file).position() <= position);
  }

  private long position() {
    return nodes
        .get(0)
        .control()
        .answer(ControlGrpc.getPositionMethod(), PositionRequest.getDefaultInstance())
        .getPosition();
  }

  /** The exit code on node 1, a blank, and all that was printed. */
  private String marmot(String line) {
    StringWriter out = new StringWriter();
    List<String> words =
        List.of((line + " --pane localhost:" + panes.get(0).port()).split(" ", -1));
    return InProcess.marmot(new PrintWriter(out, true), words) + " " + out;
  }

  private Connection connect(String file) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:sqlite:" + directory.resolve(file) + "?busy_timeout=30000");
  }
}
