package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.NodeConfig.PaneConfig;
import dev.marmot.node.control.api.FakeControlPlane;
import dev.marmot.node.control.api.PaneServer;
import dev.marmot.proto.v1.ColumnValue;
import dev.marmot.proto.v1.ConflictEntry;
import dev.marmot.proto.v1.HeldEntry;
import dev.marmot.proto.v1.HistoryReply;
import dev.marmot.proto.v1.MemberStatus;
import dev.marmot.proto.v1.NodeSeries;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.proto.v1.TableStatus;
import dev.marmot.raft.FreePorts;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The web page of the control pane in a real browser. Pictures are in target/screenshots. */
class PageCampaign {
  private static final String RECORD_LABELS =
      """
      window.drawn = new Set();
      window.clipped = new Set();
      const fillText = CanvasRenderingContext2D.prototype.fillText;
      CanvasRenderingContext2D.prototype.fillText = function (text, x, y) {
        const box = this.measureText(text);
        drawn.add(text);
        if (x - box.actualBoundingBoxLeft < 0 || x + box.actualBoundingBoxRight > this.canvas.width
            || y - box.actualBoundingBoxAscent < 0) {
          clipped.add(text);
        }
        fillText.call(this, text, x, y);
      };
      """;

  @Test
  void operator_seesTheCluster_andActs(@TempDir Path directory) throws Exception {
    try (Cluster cluster =
            new Cluster(
                    directory,
                    "CREATE TABLE t(id INTEGER PRIMARY KEY, v TEXT);",
                    List.of("--feed=true"))
                .start();
        Browser page = new Browser(1280, false);
        Browser phone = new Browser(400, true)) {
      // Node 2 cannot hear of the first row before it has written its own.
      cluster.node(2).kill();
      for (int id = 1; id <= 2; id++) {
        Tools.sqlite(cluster.node(id).database(), "INSERT INTO t VALUES(1,'of node " + id + "');");
      }
      cluster.node(2).start();
      cluster.awaitReady();
      String address = "http://127.0.0.1:" + cluster.node(1).panePort() + "/";
      page.open(address);
      page.shows("#verdict.warn", "Healthy");
      page.shows("#warnings", "removed 1 committed row");
      assertThat(page.count(".node")).isEqualTo(3);
      assertThat(page.barriers()).as("barriers").isEmpty();
      putBack(cluster, page);
      page.shows("#verdict.good", "Healthy");
      moveLeader(page);
      feedSink(page, directory.resolve("events"));
      phone.open(address);
      phone.shows("#verdict.good", "Healthy");
      assertThat(phone.barriers()).as("barriers in the dark").isEmpty();
      phone.unfold();
      phone.picture("phone-dark");
      historyIsThereAtOnce(cluster, page.open(address));
      warnings(cluster, page);
      outages(cluster, page);
    }
  }

  private static void historyIsThereAtOnce(Cluster cluster, Browser page) throws Exception {
    await("rates")
        .atMost(Browser.SOON)
        .pollInterval(Duration.ofSeconds(1))
        .until(
            () -> {
              Tools.sqlite(cluster.node(2).database(), "INSERT INTO t(v) VALUES('x'),('y');");
              return page.text(".tables tbody td:last-child").matches("0\\.[3-9]|[1-9].*");
            });
    page.shows(".tables tbody tr", "replicating");
    assertThat(
            new JsonObject(cluster.node(1).get("/api/v1/history").body())
                .getJsonArray("timesMillis")
                .size())
        .isGreaterThan(1);
    page.unfold();
    page.picture("healthy");
  }

  /**
   * Only node 2 has a row without a key; only node 1 has the refused table, whose name reverses
   * text.
   */
  private static void warnings(Cluster cluster, Browser page) throws Exception {
    Tools.sqlite(
        cluster.node(2).database(),
        "CREATE TABLE coupon(code TEXT PRIMARY KEY); INSERT INTO coupon VALUES(NULL);");
    Tools.sqlite(
        cluster.node(1).database(),
        "CREATE TABLE \"prices\u202egpj.exe\"(id INTEGER PRIMARY KEY, price REAL);"
            + "CREATE INDEX rounded ON \"prices\u202egpj.exe\"(round(price, 2));");
    page.shows("#warnings", "rows with NULL");
    page.shows("#warnings", "prices\\u202egpj.exe");
    page.shows(".tables tbody tr", "not replicated");
    page.shows("#verdict.warn", "warnings");
    assertThat(page.text("main")).doesNotContain("\u202e");
    page.unfold();
    page.picture("warnings");
  }

  private static void outages(Cluster cluster, Browser page) throws Exception {
    cluster.node(3).kill();
    page.shows("#verdict", "n3 is down");
    page.shows("#verdict", "The other nodes are replicating");
    page.shows("#node-3", "down for");
    assertThat(page.text("#warnings")).contains("rows with NULL", "prices");
    assertThat(page.texts("td[data-node='3']")).hasSize(5).allMatch(cell -> cell.endsWith("down"));
    page.picture("one-node-down");
    cluster.node(2).kill();
    page.shows("#verdict.bad", "Replication has stopped");
    page.shows("#verdict", "reaches 1 of 3 voters");
    page.shows("#verdict", "can still read and write");
    page.shows(".logs tbody th", "no leader");
    page.shows(".tables", "paused");
    page.shows("#warnings", "Last report: table coupon");
    assertThat(page.barriers()).as("barriers without a quorum").isEmpty();
    page.picture("quorum-lost");
    cluster.node(1).kill();
    page.shows("#verdict", "This node is unreachable");
  }

  @Test
  void primaryStandbyAndWitness_areToldApart_alsoOnTheWitness(@TempDir Path directory)
      throws Exception {
    try (Cluster cluster =
            new Cluster(
                directory,
                "CREATE TABLE t(id INTEGER PRIMARY KEY);",
                List.of("--writers=primary", "--shards=2", "--exec=exec sleep infinity"));
        Browser page = new Browser(1280, false)) {
      Files.delete(cluster.node(3).database());
      var unused = cluster.replace(cluster.node(3).asWitness());
      cluster.start();
      await("node 1 is the primary")
          .atMost(Browser.SOON)
          .until(() -> cluster.node(1).post("/api/v1/primary/move?to=1").statusCode() == 200);
      assertThat(cluster.node(1).post("/api/v1/drain?node=2").statusCode()).isEqualTo(200);
      for (int id : List.of(2, 3)) {
        page.open("http://127.0.0.1:" + cluster.node(id).panePort() + "/");
        page.shows("#verdict.good", "2 nodes replicating. n1 is the primary.");
        assertThat(page.texts(".tag.role")).containsExactly("primary", "standby", "witness");
        page.shows("#node-2 .drained", "drained");
        page.shows(".logs thead", "n2 (drained)");
        assertThat(page.barriers()).as("barriers").isEmpty();
        page.unfold();
        page.picture("primary-seen-from-n" + id);
      }
      page.find(".leads").click();
      page.shows("dialog", "Choose the leader");
      assertThat(page.texts("dialog button:disabled")).containsExactly("n1", "n2", "n3");
      page.find("dialog button").click();
      assertThat(cluster.node(1).post("/api/v1/rebalance").statusCode()).isEqualTo(200);
      page.open("http://127.0.0.1:" + cluster.node(2).panePort() + "/");
      for (int id : List.of(2, 1)) {
        page.shows("#node-" + id + " .actions", "Make primary");
        page.find("#node-" + id + " .actions button").click();
        page.find("dialog button.main").click();
        page.shows("#verdict", "n" + id + " is the primary");
      }
      page.shows("#node-2", "runs only on the primary");
      page.open("http://127.0.0.1:" + cluster.node(3).panePort() + "/");
      cluster.node(1).kill();
      page.shows("#verdict", "n2 is the primary");
      assertThat(page.texts(".tag.role")).containsExactly("primary", "witness");
      page.picture("failover");
      cluster.node(2).kill();
      page.shows("#verdict", "Replication has stopped");
      page.shows("#verdict", "writes fail");
      page.picture("primary-quorum-lost");
    }
  }

  /** The charts are on a canvas, so the test records where their labels are drawn. */
  @Test
  void anHourOfHistory_fillsTheCharts_andEveryLabelFits() throws Exception {
    FakeControlPlane plane = withData();
    try (PaneServer pane = open(plane, AuthKey.NONE);
        Browser page = new Browser(1280, false)) {
      plane.history = anHour(40);
      page.open("http://127.0.0.1:" + pane.port() + "/");
      page.shows(".u-legend", "n1");
      var unused = page.script(RECORD_LABELS);
      for (Map.Entry<Double, String> peak :
          List.of(
              Map.entry(12_000.0, "10 s"),
              Map.entry(86_400_000.0, "80,000 s"),
              Map.entry(900.0, "800 ms"))) {
        plane.history = anHour(peak.getKey());
        await(peak.getValue())
            .atMost(Browser.SOON)
            .untilAsserted(
                () ->
                    assertThat(page.script("return [...drawn].join('|')").split("\\|", -1))
                        .contains(peak.getValue()));
        page.picture("history-" + peak.getValue().replaceAll("\\W", ""));
      }
      assertThat(page.script("return [...clipped].join()")).isEmpty();
    }
  }

  private static HistoryReply anHour(double peak) {
    HistoryReply.Builder history = HistoryReply.newBuilder();
    NodeSeries.Builder series = history.addNodesBuilder().setNode(1);
    for (int i = 0; i <= 720; i++) {
      double value = i % 200 > 190 ? -1 : peak * Math.abs(Math.sin(i / 50.0));
      history.addTimesMillis(1_800_000_000_000L + i * 5_000L);
      series
          .addLagP50Millis(value)
          .addLagP99Millis(value)
          .addAppliedPerSecond(value)
          .addCapturedPerSecond(value);
    }
    return history.build();
  }

  @Test
  void controlAndDirectionCharacters_areEscapedEverywhere() throws Exception {
    String forged = "a\u202eb\u2066c\u001b[2Jd\u009be\nf\u200bg\u2028h\udb40\udc41";
    String escaped = "a\\u202eb\\u2066c\\u001b[2Jd\\u009be\\nf\\u200bg\\u2028h\\udb40\\udc41";
    String natural = "\u0645\u06cc\u200c\u0634\u0648\u062f \ud83d\udc69\u200d\ud83d\udcbb";
    FakeControlPlane plane = withData();
    ColumnValue value = FakeControlPlane.value(forged, "TEXT", forged);
    plane.status =
        plane.status.toBuilder()
            .setCluster(forged)
            .addWarnings(forged)
            .addTables(TableStatus.newBuilder().setTable(forged).setReason(forged))
            .addTables(TableStatus.newBuilder().setTable(natural).setReplicated(true))
            .build();
    plane.conflicts.add(
        ConflictEntry.newBuilder()
            .setId(1)
            .setTable(forged)
            .addKey(value)
            .addLosing(value)
            .setReason("OVERWRITTEN")
            .build());
    plane.held.add(
        HeldEntry.newBuilder().setId(1).setTable(forged).addKey(value).setReason(forged).build());
    try (PaneServer pane = open(plane, AuthKey.NONE);
        Browser page = new Browser(1280, false)) {
      page.open("http://127.0.0.1:" + pane.port() + "/");
      page.shows("#conflicts summary", escaped);
      page.shows("section[aria-labelledby=rejected] .scroll", escaped);
      page.find("#conflicts summary").click();
      for (String place :
          List.of(".cluster", "#warnings", ".tables tbody th", ".sides th", ".sides code")) {
        page.shows(place, escaped);
      }
      assertThat(page.text(".tables")).contains(natural);
      assertThat(page.script("return document.body.textContent"))
          .doesNotContain("\u202e", "\u2066", "\u001b", "\u009b", "\u200b", "\u2028");
      page.unfold();
      page.picture("escapes");
    }
  }

  private static FakeControlPlane withData() {
    FakeControlPlane plane = new FakeControlPlane();
    plane.status =
        plane.status.toBuilder()
            .setDatabase("/srv/app.db")
            .addMembers(
                MemberStatus.newBuilder()
                    .setNode(1)
                    .setReachable(true)
                    .setSummary(NodeSummary.newBuilder().setState("REPLICATING")))
            .build();
    return plane;
  }

  private static PaneServer open(FakeControlPlane plane, AuthKey key) throws IOException {
    return PaneServer.open(
        "n1", new PaneConfig(new Address("127.0.0.1", FreePorts.next()), key), plane);
  }

  /** Two nodes inserted the row; the operator wants the one that lost. */
  private static void putBack(Cluster cluster, Browser page) throws Exception {
    page.shows("#conflicts summary", "inserted twice");
    page.unfold();
    page.find("#conflicts summary").click();
    page.shows("#conflicts details[open]", "Current row");
    page.picture("conflict");
    String lost = page.text("#conflicts details[open] .sides > div:first-child td code");
    page.find("#conflicts details[open] button").click();
    page.find("dialog button.main").click();
    await("the row is back on another node")
        .atMost(Browser.SOON)
        .until(
            () ->
                Tools.sqlite(cluster.node(2).database(), "SELECT v FROM t WHERE id=1;")
                    .equals(lost));
  }

  private static void feedSink(Browser page, Path events) throws Exception {
    page.shows("form.sink", "Add a sink");
    page.find("input[name=sink]").sendKeys("audit file:" + events + "\n");
    page.shows("#sink-audit", "up to date");
    assertThat(events).isDirectoryContaining("glob:**audit-*.jsonl");
    page.picture("feed");
  }

  private static void moveLeader(Browser page) throws Exception {
    String leads = "td[data-log='1'] .leads";
    int leader = page.text("td[data-log='1'][data-node='1']").isEmpty() ? 2 : 1;
    int other = leader == 1 ? 2 : 1;
    page.drag(leads, "td[data-log='1'][data-node='" + other + "']", "drag");
    page.shows("td[data-log='1'][data-node='" + other + "']", "leader");
    page.find(leads).click(); // or with the keyboard
    page.picture("move");
    page.find("dialog .buttons button.main").click();
    await("another node leads")
        .atMost(Browser.SOON)
        .until(() -> page.text("td[data-log='1'][data-node='" + other + "']").isEmpty());
  }

  @Test
  void stranger_hasToLogIn() throws Exception {
    try (PaneServer pane = open(new FakeControlPlane(), AuthKey.of("s3cret"));
        Browser page = new Browser(800, false)) {
      page.open("http://127.0.0.1:" + pane.port() + "/");
      page.shows("form", "AUTH_KEY");
      page.find("input[name=key]").sendKeys("guess\n");
      page.shows("form [role=alert]", "Incorrect key");
      page.picture("login");
      page.find("input[name=key]").clear();
      page.find("input[name=key]").sendKeys("s3cret\n");
      page.shows(".cluster", "n1");
      page.find("section .more button").click();
      page.find("dialog button.main").click();
      page.shows(".notice", "rebalanced"); // with the token of its session
      page.find("#logout").click();
      page.shows("form", "AUTH_KEY");
    }
  }
}
