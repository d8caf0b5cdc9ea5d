package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfig.PaneConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.control.api.PaneServer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An operator bootstraps, moves leaders, loses the majority and leaves. In this process. */
class CoreTasksTest {
  private static final Duration SOON = Duration.ofSeconds(60);

  @TempDir Path directory;
  private String founders = "";
  private final Map<Integer, RunningNode> nodes = new TreeMap<>();
  private final Map<Integer, Path> raftDirectories = new TreeMap<>();
  private final Map<Integer, PaneServer> panes = new TreeMap<>();

  @AfterEach
  void close() {
    List.copyOf(nodes.keySet()).forEach(this::stop);
  }

  private Path file(int id) {
    return directory.resolve(id + ".db");
  }

  private void start(int id, Map<String, String> more) throws IOException {
    Map<String, String> options =
        new HashMap<>(
            Map.of(
                "node-id",
                "" + id,
                "db-path",
                file(id).toString(),
                "bootstrap",
                founders,
                "shards",
                "1",
                "insecure",
                "true",
                "feed",
                "true"));
    options.putAll(more);
    if (more.containsKey("join")) {
      options.remove("bootstrap");
    }
    NodeConfig config = NodeConfigLoader.load(options, Map.of());
    raftDirectories.put(id, config.raft().directory());
    RunningNode node = Node.start(config, progress -> {});
    nodes.put(id, node);
    panes.put(
        id,
        PaneServer.open(
            "n" + id, new PaneConfig(new Address("localhost", 0), AuthKey.NONE), node.control()));
  }

  private void stop(int id) {
    Objects.requireNonNull(panes.remove(id)).close();
    Objects.requireNonNull(nodes.remove(id)).close();
  }

  /** The exit code, a blank, and all that was printed. */
  private static String marmot(String line) {
    StringWriter out = new StringWriter();
    int code = InProcess.marmot(new PrintWriter(out, true), List.of(line.split(" ", -1)));
    return code + " " + out;
  }

  private String on(int id, String line) {
    return marmot(line + " --pane localhost:" + Objects.requireNonNull(panes.get(id)).port());
  }

  private String sql(int id, String sql) throws SQLException {
    try (Connection connection =
            DriverManager.getConnection("jdbc:sqlite:" + file(id) + "?busy_timeout=30000");
        Statement statement = connection.createStatement()) {
      if (!sql.startsWith("SELECT")) {
        return "" + statement.executeUpdate(sql);
      }
      try (ResultSet rows = statement.executeQuery(sql)) {
        return rows.next() ? rows.getString(1) : "";
      }
    }
  }

  @Test
  void threeTasks() throws Exception {
    founders = LocalPorts.choose(3).bootstrap(3);
    filesThatDiffer_areMerged();
    keysChosenAfterTheMerge_doNotCollide();
    lostRow_isRestored_butNotUnderAnotherParent();
    whatStaysBehind_isNamed();
    mirrorWithAWrongRow_isFoundByVerify_andMadeAgain();
    drainedNode_isShown_andNamedByAMove();
    lostDisk_isToldToJoin_andThatWorks();
    withoutAMajority_commandsEnd_andAdviseWhatWorks();
    cleanup_savesAndNamesWhatItDiscards();
  }

  private void filesThatDiffer_areMerged() throws SQLException, IOException {
    for (int id = 1; id <= 3; id++) {
      sql(
          id,
          "CREATE TABLE users(id INTEGER PRIMARY KEY, name); CREATE TABLE posts(k TEXT PRIMARY KEY, user REFERENCES users); CREATE TABLE tags(k TEXT PRIMARY KEY, v)");
    }
    sql(
        1,
        "INSERT INTO users VALUES(1,'ann'); INSERT INTO posts VALUES('a',1); INSERT INTO tags VALUES('t','one'),('u','x')");
    sql(
        2,
        "INSERT INTO users VALUES(1,'bob'),(5000,'far'); INSERT INTO posts VALUES('b',1); INSERT INTO tags VALUES('t','two')");
    for (int id = 1; id <= 3; id++) {
      start(id, Map.of());
    }
    await()
        .atMost(SOON)
        .untilAsserted(
            () ->
                assertThat(on(2, "status").lines().findFirst().orElse(""))
                    .contains("posts (", "users (", "--merge-into 1", "--seed-from"));
    sql(2, "INSERT INTO users VALUES(2,'cy'); INSERT INTO posts VALUES('c',2)");
    sql(3, "INSERT INTO users VALUES(2,'dee'); INSERT INTO posts VALUES('d',2)");
    stop(3);
    start(3, Map.of("merge-into", "1"));
    await()
        .atMost(SOON)
        .until(() -> nodes.values().stream().allMatch(node -> node.control().readiness().ready()));
    assertThat(on(3, "watch --from snapshot --count 1"))
        .as("as soon as it is ready")
        .matches("(?s)0 \\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z \\d+ snapshot .*");
    sql(3, "INSERT INTO posts VALUES('e',1)");
    assertThat(on(3, "barrier")).startsWith("0");
    for (int id = 1; id <= 3; id++) {
      assertThat(
              sql(
                  id,
                  "SELECT group_concat(k || name, ' ' ORDER BY k) FROM posts LEFT JOIN users ON user=id"))
          .isEqualTo("aann ccy eann");
      assertThat(on(id, "conflicts"))
          .contains("'bob'", "k='b'", "'dee'", "k='d'", "'two'")
          .hasLineCount(8)
          .contains("entry 3 took 1 dependent rows");
    }
  }

  private void keysChosenAfterTheMerge_doNotCollide() throws SQLException {
    for (int id = 1; id <= 3; id++) {
      sql(
          id,
          "BEGIN;"
              + "INSERT INTO users(name) VALUES('new %d');".formatted(id).repeat(20)
              + "COMMIT");
    }
    assertThat(on(1, "barrier")).startsWith("0");
    assertThat(sql(1, "SELECT count(*) FROM users WHERE name LIKE 'new%' OR name='far'"))
        .isEqualTo("61");
    assertThat(sql(1, "SELECT count(*) FROM __marmot_conflict")).isEqualTo("5");
  }

  private void lostRow_isRestored_butNotUnderAnotherParent() throws SQLException {
    String id = "SELECT min(id) FROM __marmot_conflict WHERE tbl='%s'";
    assertThat(on(2, "conflicts restore " + sql(2, id.formatted("users"))))
        .startsWith("2")
        .contains("rows in posts");
    assertThat(on(2, "conflicts restore " + sql(2, id.formatted("posts"))))
        .startsWith("2")
        .contains("--force");
    assertThat(on(2, "conflicts restore 99")).startsWith("2").contains("no conflict 99");
    assertThat(on(2, "conflicts restore " + sql(2, id.formatted("tags"))))
        .startsWith("0 restored tags k='t'; it replaces v='one'")
        .contains("is now conflict 6");
    assertThat(on(2, "conflicts restore --force " + sql(2, id.formatted("posts")))).startsWith("0");
    assertThat(on(1, "barrier")).startsWith("0");
    assertThat(sql(1, "SELECT v FROM tags WHERE k='t'")).isEqualTo("two");
    assertThat(on(1, "conflicts --table user")).startsWith("0").contains("no table user");
    removedRows_areWarnedOfUntilTheyAreDismissed();
  }

  private void removedRows_areWarnedOfUntilTheyAreDismissed() {
    await()
        .atMost(SOON)
        .untilAsserted(
            () ->
                assertThat(on(3, "status"))
                    .startsWith("0")
                    .contains("removed 3 committed rows", "(1 in posts, 2 in users)"));
    assertThat(on(3, "conflicts dismiss --table Users")).startsWith("0 dismissed 2 removed rows");
    assertThat(on(3, "conflicts dismiss")).startsWith("0 dismissed 1 removed row");
    await()
        .atMost(SOON)
        .untilAsserted(
            () ->
                assertThat(on(1, "status") + on(2, "status")).doesNotContain("conflicts dismiss"));
  }

  private String verifyWithWrongRow(Path mirror) throws SQLException {
    try (Connection connection =
            DriverManager.getConnection("jdbc:sqlite:" + mirror + "?busy_timeout=30000");
        Statement statement = connection.createStatement()) {
      statement.executeUpdate(
          "BEGIN IMMEDIATE; UPDATE tags SET v='wrong' WHERE k='u'; DELETE FROM __marmot_change_log; COMMIT");
    }
    return on(1, "verify");
  }

  private void whatStaysBehind_isNamed() throws SQLException {
    for (List<String> step :
        List.of(
            List.of(
                "CREATE TABLE n(k TEXT PRIMARY KEY); INSERT INTO n VALUES(NULL)",
                "table n: rows with NULL",
                "DROP TABLE n"),
            List.of(
                "CREATE TABLE h(rowid, _rowid_, oid)",
                "table h is not replicated",
                "DROP TABLE h"))) {
      sql(2, step.get(0));
      assertThat(on(2, "position")).startsWith("1 ").contains(step.get(1));
      assertThat(on(1, "position")).startsWith("0 ");
      assertThat(on(1, "wait")).startsWith("0 ");
      assertThat(on(1, "barrier")).startsWith("1 ").contains("node 2: " + step.get(1));
      assertThat(on(3, "verify")).startsWith("5 INCOMPLETE").contains("node 2: " + step.get(1));
      sql(2, step.get(2));
      assertThat(on(1, "barrier")).startsWith("0 ");
    }
  }

  private void mirrorWithAWrongRow_isFoundByVerify_andMadeAgain() throws Exception {
    assertThat(on(2, "barrier")).startsWith("0");
    Path mirror;
    try (Stream<Path> files =
        Files.list(Objects.requireNonNull(raftDirectories.get(2)).resolve("mirror"))) {
      mirror = files.filter(it -> it.toString().endsWith(".db")).findAny().orElseThrow();
    }
    // The search for missed writes may come first, and correct the row.
    assertThat(
            await()
                .atMost(SOON)
                .until(
                    () -> verifyWithWrongRow(mirror),
                    it -> !it.startsWith("0 equal") || it.contains("mirror")))
        .startsWith("0 equal")
        .containsOnlyOnce("mirror")
        .contains("node 2 makes its mirror again: it has other rows than the file in table tags");

    await().atMost(SOON).until(() -> !Files.exists(mirror));
    Objects.requireNonNull(nodes.get(2)).control().awaitReady(SOON);
    String report = on(1, "verify --json");
    assertThat(report.split("\"mirrorCompared\" : true", -1)).hasSize(4);
    assertThat(report).doesNotContain("other rows");
  }

  private void drainedNode_isShown_andNamedByAMove() {
    assertThat(on(1, "drain --node 3")).startsWith("0");
    assertThat(on(1, "status")).contains("n3 (drained)");
    assertThat(on(1, "status --json")).containsPattern("drained. *: true");
    assertThat(on(1, "top --once")).contains("n3 (drained)");
    assertThat(on(1, "shards")).containsPattern("drained.*: n3");
    assertThat(on(3, "status")).contains(", drained, ready");
    assertThat(on(1, "move --shard 1 --to 3"))
        .startsWith("3")
        .contains("it is drained", "marmot rebalance");
    assertThat(on(1, "drain --node 2")).startsWith("0");
    assertThat(on(1, "drain")).startsWith("3").contains("replication would stop");
    assertThat(on(1, "rebalance")).startsWith("0");
    assertThat(on(1, "status")).doesNotContain("drained");
    assertThat(on(1, "move --shard 1 --to 3")).startsWith("0");
  }

  private void withoutAMajority_commandsEnd_andAdviseWhatWorks() throws SQLException {
    stop(3);
    stop(2);
    sql(1, "INSERT INTO tags VALUES('unsent', 1)");
    assertThat(on(1, "snapshot save --timeout 200ms " + directory.resolve("backup.db")))
        .startsWith("3")
        .contains("needs a majority");
    assertThat(on(1, "remove --node 3"))
        .startsWith("3")
        .contains("marmot recover --force-new-cluster")
        .doesNotContainPattern("force it|--force(?!-)");
  }

  private void cleanup_savesAndNamesWhatItDiscards() throws IOException {
    assertThat(marmot("cleanup " + file(1))).as("the node runs").startsWith("1");
    stop(1);
    assertThat(marmot("cleanup --dry-run " + file(1)))
        .contains("entries: 6", "(tags: 1)", "nothing was changed");
    assertThat(marmot("cleanup " + file(1)))
        .startsWith("0")
        .contains("entries: 6", "(tags: 1)", "1.db.cleanup-");
    assertThat(marmot("cleanup " + file(1))).isEqualToIgnoringNewLines("0 cleaned " + file(1));
    try (Stream<Path> files = Files.list(directory)) {
      List<Path> saved = files.filter(file -> file.toString().endsWith(".jsonl")).toList();
      assertThat(saved).hasSize(1);
      assertThat(
              Files.readAllLines(saved.get(0)).stream()
                  .map(JsonObject::new)
                  .map(JsonObject::encode))
          .hasSize(7)
          .anyMatch(line -> line.startsWith("{\"conflict\"") && line.contains("bob"))
          .anyMatch(line -> line.startsWith("{\"unsent\"") && line.contains("tags"));
    }
  }

  private void lostDisk_isToldToJoin_andThatWorks() throws Exception {
    stop(3);
    assertThat(on(1, "move --shard 1 --to 3")).startsWith("3").contains("n3 does not answer");
    Path before = directory;
    directory = Files.createDirectory(before.resolve("new disk"));
    assertThatThrownBy(() -> start(3, Map.of()))
        .hasMessageMatching(
            ".*--join \\S+ --replace --bind \\S+ --advertise \\S+ in place of --bootstrap.*");
    sql(3, "CREATE TABLE tags(k TEXT PRIMARY KEY, v)"); // the application was quicker
    start(3, Map.of());
    assertThatThrownBy(Objects.requireNonNull(nodes.get(3))::awaitTermination)
        .hasMessageContaining("--join");
    stop(3);
    String[] addresses = founders.replaceAll("\\d@", "").split(",", -1);
    start(3, Map.of("join", addresses[0], "replace", "true", "bind", addresses[2]));
    Objects.requireNonNull(nodes.get(3)).control().awaitReady(SOON);
    assertThat(sql(3, "SELECT v FROM tags WHERE k='t'")).isEqualTo("two");
    directory = before;
  }

  @Test
  void misspeltStore_isNotEmpty() throws IOException {
    Path store = Files.createDirectory(directory.resolve("store"));
    assertThat(marmot("snapshot list " + store)).startsWith("0 no stored snapshot");
    assertThat(marmot("snapshot list " + store + "x"))
        .startsWith("1")
        .contains("no such directory");
    assertThat(marmot("snapshot prune --keep 1d " + store + "x")).startsWith("1");
    assertThat(marmot("snapshot list " + directory)).startsWith("1").contains("other files");
    for (String name :
        List.of(
            "snapshots/000000000005_000000000001_1700000000000.json",
            "changes/000000000005_000000000009_1700000060000.zst")) {
      Path file = store.resolve("h/" + name);
      Files.createDirectories(file.resolveSibling(""));
      Files.createFile(file);
    }
    assertThat(marmot("snapshot list " + store)).contains("RESTORES UP TO", "2023-11-14T22:14:20Z");
    assertThat(marmot("snapshot list --json " + store))
        .contains("\"restoresUpTo\":\"2023-11-14T22:14:20Z\"");
  }
}
