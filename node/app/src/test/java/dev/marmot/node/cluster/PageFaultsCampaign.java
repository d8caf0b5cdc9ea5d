package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.common.trust.Role;
import dev.marmot.node.common.trust.User;
import dev.marmot.node.common.trust.Users;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.control.ControlException;
import dev.marmot.proto.v1.AddSinkRequest;
import dev.marmot.proto.v1.BarrierRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.MovePrimaryRequest;
import dev.marmot.proto.v1.PositionRequest;
import dev.marmot.proto.v1.RemoveSinkRequest;
import dev.marmot.proto.v1.SetWritersRequest;
import dev.marmot.sqlite.file.db.Statements;
import io.grpc.MethodDescriptor;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * The web UI neither destroys nor hides anything: one real browser and real nodes with 120
 * conflicts. Pictures are in target/screenshots.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class PageFaultsCampaign {
  private static final String PASSWORD = "a long password";
  private static final String CONFLICTS = "section[aria-labelledby=kept]";
  private static final String REJECTED = "section[aria-labelledby=rejected]";
  private static final String FEED = "section[aria-labelledby=feed]";
  private static final String EVENTS = "section[aria-labelledby=events]";
  private static final String NUMBERS =
      "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<%d) ";

  @TempDir static Path directory;
  private static final List<FaultyNode> nodes = new ArrayList<>();
  private static Browser page;

  @BeforeAll
  static void start() throws Exception {
    CompletableFuture<Browser> browser =
        CompletableFuture.supplyAsync(() -> new Browser(1280, false));
    try {
      User admin = User.withPassword("ada", Role.ADMIN, PASSWORD);
      User operator = new User("otto", Role.OPERATOR, admin.hash());
      Users.NONE.with(admin).with(operator).write(directory.resolve("users"));
      startNodes("feed", "true", "true");
      barrier();
    } finally {
      page = browser.join();
    }
    try (Connection late = connect(2)) {
      Statements.execute(late, "BEGIN IMMEDIATE");
      sql(1, "UPDATE t SET v='lost'");
      call(ControlGrpc.getPositionMethod(), PositionRequest.getDefaultInstance());
      Statements.execute(late, "UPDATE t SET v='won'");
      Statements.execute(late, "COMMIT");
    }
    barrier();
  }

  /** Adds a cluster of two nodes. The test counts on from the nodes that it has. */
  private static void startNodes(String option, String first, String second) throws Exception {
    String founders = LocalPorts.choose(2).bootstrap(2);
    for (String id : List.of("1", "2")) {
      int number = nodes.size() + 1;
      sql(number, "CREATE TABLE t(id INTEGER PRIMARY KEY, v TEXT)");
      sql(number, NUMBERS.formatted(120) + "INSERT INTO t SELECT i, 'first' FROM n");
      Map<String, String> options =
          Map.ofEntries(
              Map.entry("node-id", id),
              Map.entry("db-path", directory + "/" + number),
              Map.entry("bootstrap", founders),
              Map.entry("insecure", "true"),
              Map.entry("shards", "1"),
              Map.entry(option, id.equals("1") ? first : second));
      nodes.add(new FaultyNode(options, directory.resolve("users")));
    }
    for (FaultyNode node : nodes) {
      node.awaitReady(Browser.SOON);
    }
  }

  @AfterEach
  void openGates() {
    nodes.get(0).gates.values().forEach(gate -> gate.complete(null));
    nodes.get(0).gates.clear();
  }

  @AfterAll
  static void stop() {
    page.close();
    nodes.forEach(FaultyNode::close);
  }

  @Test
  @Order(1)
  void everyConflict_isReachableWithItsId() throws Exception {
    logIn(1, "ada");
    List<String> ids = new ArrayList<>();
    for (int newest : List.of(120, 70, 20)) {
      page.shows("#conflicts .id", "#" + newest);
      ids.addAll(page.texts("#conflicts .id"));
      page.click(CONFLICTS + " .next");
    }
    assertThat(ids).isEqualTo(IntStream.range(0, 120).mapToObj(i -> "#" + (120 - i)).toList());
    assertThat(page.barriers()).as("barriers").isEmpty();
    page.click("input[name=archived]");
    page.shows(CONFLICTS, "The archive is empty");
  }

  @Test
  @Order(2)
  void restore_refusesAChangedRow_andLogsWhatItReplaces() throws Exception {
    logIn(1, "ada");
    String row = " WHERE id=" + unfold(120);
    page.click("#conflict-120 button");
    page.shows("dialog", "won");
    sql(2, "UPDATE t SET v='newer'" + row);
    barrier();
    page.picture("restore-question");
    page.click("dialog button.main");
    page.shows(".notice", "has changed since it was shown");
    assertThat(sql(1, "SELECT v FROM t" + row)).isEqualTo("newer");

    page.shows("#conflict-120 .sides", "newer");
    page.picture("restore-refused");
    page.click("#conflict-120 button");
    page.click("dialog button.main");
    page.shows(".notice", "now conflict 121");
    page.shows("#conflict-120 .obstacle", "has these values already");
    barrier();
    assertThat(sql(2, "SELECT v FROM t" + row)).isEqualTo("lost");

    logIn(2, "ada");
    unfold(121);
    page.shows("#conflict-121", "replaced by a restore on n1");
    page.picture("restore-logged");
    page.click("#conflict-121 button");
    page.click("dialog button.main");
    page.shows(".notice", "Conflict 121 restored");
    barrier();
    assertThat(sql(1, "SELECT v FROM t" + row)).isEqualTo("newer");
  }

  @Test
  @Order(3)
  void pendingAndFailedLists_areNotEmptyLists() throws Exception {
    CompletableFuture<?> gate = new CompletableFuture<>();
    Map<String, String> lists =
        Map.of(
            "Conflicts", CONFLICTS,
            "Held", REJECTED,
            "Sinks", FEED,
            "Events", EVENTS,
            "History", "section[aria-label=Charts]");
    lists.keySet().forEach(call -> nodes.get(0).gates.put(call, gate));
    logIn(1, "ada");
    lists.values().forEach(list -> page.shows(list + " p", " the ")); // loading, or given up
    assertThat(page.text("main")).doesNotContain("No conflicts", "No events");
    gate.completeExceptionally(new IllegalStateException("the disk has failed"));
    lists.values().forEach(list -> page.shows(list + " [role=alert]", "the disk has failed"));
    assertThat(page.text("main")).doesNotContain("No conflicts", "No events");
    page.reveal(CONFLICTS);
    page.picture("lists-failed");
    nodes.get(0).gates.clear();
    page.shows("#conflicts .id", "#");
  }

  @Test
  @Order(4)
  void silentNode_isReportedWhereverThePageIsScrolled() throws Exception {
    logIn(1, "ada");
    unfold(119);
    nodes.get(0).gates.put("Status", new CompletableFuture<>());
    page.reveal(EVENTS);
    page.shows("#stale", "Out of date");
    assertThat(page.isOnScreen("#verdict")).isFalse();
    assertThat(page.isOnScreen("#stale")).isTrue();
    assertThat(page.count("section button:enabled")).isZero();
    page.picture("out-of-date");
    openGates();
    await().atMost(Browser.SOON).until(() -> page.count("#stale") == 0);
  }

  @Test
  @Order(5)
  void sinkThatWasReplacedMeanwhile_isNotRemoved() {
    addSink("first");
    logIn(1, "ada");
    page.click("#sink-audit button");
    call(
        ControlGrpc.getRemoveSinkMethod(), RemoveSinkRequest.newBuilder().setName("audit").build());
    addSink("second");
    page.shows("#sink-audit", "second");
    page.click("dialog button.danger");
    page.shows(".notice", "has changed since it was shown");
  }

  @Test
  @Order(6)
  void logoutElsewhere_endsTheStreams_andClearsThePage() {
    logIn(1, "ada");
    var unused =
        page.script(
            """
            window.ended = 0;
            const opened = ["stream", "changes"].map((path) => fetch("/api/v1/" + path));
            opened.forEach((one) => one.then((answer) => answer.ok && answer.text().catch(String).then(() => ended++)));
            Promise.all(opened).then(() => import("/api.js")).then((api) => api.ask("POST", "/logout"));
            """);
    page.shows("form", "Log in");
    await().atMost(Browser.SOON).until(() -> page.script("return ended").equals("2"));
    assertThat(page.count("section")).isZero();
  }

  @Test
  @Order(7)
  void restore_isOfferedOnlyToAnAdminOnThePrimary() throws Exception {
    logIn(1, "otto");
    unfold(118);
    page.shows("#conflict-118 .obstacle", "role admin");

    logIn(2, "ada");
    unfold(118);
    page.click("#conflict-118 button");
    call(
        ControlGrpc.getSetWritersMethod(),
        SetWritersRequest.newBuilder().setWriters("primary").setForce(true).build());
    call(ControlGrpc.getMovePrimaryMethod(), MovePrimaryRequest.newBuilder().setTo(1).build());
    page.shows("#conflict-118 .obstacle", "restore it on the primary, n1");
    assertThat(page.count("#conflicts button")).isZero();
    page.click("dialog button.main");
    page.shows(".notice", "cannot restore conflict 118: this node is a standby");
    page.picture("standby");

    page.shows("#node-2 .actions", "Make primary");
    page.click("#node-2 .actions button");
    page.shows("dialog", "Make n2 the primary");
    call(ControlGrpc.getMovePrimaryMethod(), MovePrimaryRequest.newBuilder().setTo(2).build());
    page.shows("dialog [role=alert]", "n2 has changed");
    assertThat(page.count("dialog button.main:enabled")).isZero();
    page.shows("#conflict-118 button", "Restore");
  }

  @Test
  @Order(8)
  void everyRejectedRow_isReachable() throws Exception {
    startNodes("version-dependent-tables", "refuse", "replicate");
    sql(4, "CREATE TABLE only_here(id INTEGER PRIMARY KEY, r REAL, t TEXT AS (r) STORED)");
    sql(4, NUMBERS.formatted(60) + "INSERT INTO only_here(id) SELECT i FROM n");
    logIn(3, "ada");
    page.shows(REJECTED, "60 rows");
    page.shows(CONFLICTS, "No conflicts.");
    List<String> keys = new ArrayList<>(page.texts(REJECTED + " code"));
    page.click(REJECTED + " .next");
    await().atMost(Browser.SOON).until(() -> page.count(REJECTED + " tr") == 10);
    keys.addAll(page.texts(REJECTED + " code"));
    assertThat(keys).hasSize(60).doesNotHaveDuplicates();
    page.click(REJECTED + " header button");
    page.shows(".notice", "0 rows stored, 60 still rejected");
    page.picture("rejected");
  }

  /** Opens a node's page as a user. */
  private static void logIn(int node, String user) {
    page.open(nodes.get(node - 1).address());
    page.shows("main h1", "Marmot");
    if (page.text("#logout").endsWith(user)) {
      return;
    }
    if (page.count("#logout") > 0) {
      page.click("#logout");
    }
    page.shows(".login", "Log in");
    page.find("input[name=user]").sendKeys(user);
    page.find("input[name=key]").sendKeys(PASSWORD + "\n");
    page.shows("#logout", user);
  }

  /** Returns the key of the entry's row. */
  @CanIgnoreReturnValue
  private static String unfold(int id) {
    page.click("#conflict-" + id + " summary");
    page.shows("#conflict-" + id, "Current row");
    return page.text("#conflict-" + id + " summary bdi:last-child");
  }

  private static void addSink(String folder) {
    String sink = "audit file:" + directory.resolve(folder);
    call(ControlGrpc.getAddSinkMethod(), AddSinkRequest.newBuilder().setSink(sink).build());
  }

  private static void barrier() {
    call(ControlGrpc.getBarrierMethod(), BarrierRequest.getDefaultInstance());
  }

  /** Repeats a call on node 1 until the cluster is ready for it. */
  private static <Q> void call(MethodDescriptor<Q, ?> method, Q request) {
    await()
        .atMost(Browser.SOON)
        .ignoreExceptionsInstanceOf(ControlException.class)
        .untilAsserted(() -> assertThat(nodes.get(0).answer(method, request)).isNotNull());
  }

  /** Returns the first value of a query, or nothing for another statement. */
  @CanIgnoreReturnValue
  private static String sql(int node, String sql) throws SQLException {
    try (Connection file = connect(node)) {
      if (sql.startsWith("SELECT")) {
        return Statements.text(file, sql).orElseThrow();
      }
      Statements.execute(file, sql);
      return "";
    }
  }

  private static Connection connect(int node) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:sqlite:" + directory + "/" + node + "?busy_timeout=60000");
  }
}
