package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.NodeConfig.PaneConfig;
import dev.marmot.node.control.FakeControlPlane;
import dev.marmot.node.control.PaneServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The web page of the control pane in a real browser. Pictures are in target/screenshots. */
class PageCampaign {
  private static final Duration SOON = Duration.ofSeconds(20);

  private static void shows(Browser page, String selector, String text) {
    await(selector + " shows " + text)
        .atMost(SOON)
        .untilAsserted(() -> assertThat(page.text(selector)).contains(text));
  }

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
      shows(page, "#verdict.good", "Healthy");
      assertThat(page.count(".node")).isEqualTo(3);
      assertThat(page.barriers()).as("barriers").isEmpty();
      putBack(cluster, page);
      moveLeader(page);
      feedSink(page, directory.resolve("events"));
      phone.open(address);
      shows(phone, "#verdict.good", "Healthy");
      assertThat(phone.barriers()).as("barriers in the dark").isEmpty();
      phone.unfold();
      phone.picture("phone-dark");
      cluster.node(3).kill();
      shows(page, "#verdict", "n3 is down");
      shows(page, "#node-3", "down for");
      page.picture("one-node-down");
    }
  }

  /** Two nodes inserted the row; the operator wants the one that lost. */
  private static void putBack(Cluster cluster, Browser page) throws Exception {
    shows(page, "#conflicts summary", "inserted twice");
    page.unfold();
    page.find("#conflicts summary").click();
    shows(page, "#conflicts details[open]", "Current row");
    page.picture("conflict");
    String lost = page.text("#conflicts details[open] .sides > div:first-child td code");
    page.find("#conflicts details[open] button").click();
    page.find("dialog button.main").click();
    await("the row is back on another node")
        .atMost(SOON)
        .until(
            () ->
                Tools.sqlite(cluster.node(2).database(), "SELECT v FROM t WHERE id=1;")
                    .equals(lost));
  }

  private static void feedSink(Browser page, Path events) throws Exception {
    shows(page, "form.sink", "Add a sink");
    page.find("input[name=sink]").sendKeys("audit file:" + events + "\n");
    shows(page, "#sink-audit", "up to date");
    assertThat(events).isDirectoryContaining("glob:**audit-*.jsonl");
    page.picture("feed");
  }

  private static void moveLeader(Browser page) throws Exception {
    String leads = "td[data-log='1'] .leads";
    int leader = page.text("td[data-log='1'][data-node='1']").isEmpty() ? 2 : 1;
    int other = leader == 1 ? 2 : 1;
    page.drag(leads, "td[data-log='1'][data-node='" + other + "']", "drag");
    shows(page, "td[data-log='1'][data-node='" + other + "']", "leader");
    page.find(leads).click(); // or with the keyboard
    page.picture("move");
    page.find("dialog .buttons button.main").click();
    await("another node leads")
        .atMost(SOON)
        .until(() -> page.text("td[data-log='1'][data-node='" + other + "']").isEmpty());
  }

  @Test
  void stranger_hasToLogIn() throws Exception {
    Address address = new Address("127.0.0.1", Ports.next(1).get(0));
    FakeControlPlane plane = new FakeControlPlane();
    try (PaneServer pane =
            PaneServer.open("n1", new PaneConfig(address, AuthKey.of("s3cret")), plane);
        Browser page = new Browser(800, false)) {
      page.open("http://127.0.0.1:" + pane.port() + "/");
      shows(page, "form", "AUTH_KEY");
      page.find("input[name=key]").sendKeys("guess\n");
      shows(page, "form [role=alert]", "Incorrect key");
      page.picture("login");
      page.find("input[name=key]").clear();
      page.find("input[name=key]").sendKeys("s3cret\n");
      shows(page, ".cluster", "n1");
      page.find("section .more button").click();
      page.find("dialog button.main").click();
      shows(page, ".notice", "rebalanced"); // with the token of its session
      page.find("#logout").click();
      shows(page, "form", "AUTH_KEY");
    }
  }
}
