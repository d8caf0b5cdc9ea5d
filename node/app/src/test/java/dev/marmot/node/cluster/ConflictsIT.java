package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What lost is listed on every node, and what a node cannot store appears once it can. */
@Tag("alone")
@Tag("ci")
class ConflictsIT {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** Saves a row now and then, and looks whether it is under the key that it was told. */
  private static final String PERSON =
      """
      import sqlite3, sys, time
      db = sqlite3.connect(sys.argv[1], timeout=60, isolation_level=None); told = {}
      for i in range(15):
          text = "%d of %s" % (i, sys.argv[2])
          told[db.execute("INSERT INTO comments(v) VALUES(?)", (text,)).lastrowid] = text
          time.sleep(0.03)
      time.sleep(1)
      print(sum(db.execute("SELECT v FROM comments WHERE id=?", (k,)).fetchone() == (v,) for k, v in told.items()))
      """;

  private static final String VERSION_DEPENDENT = "--version-dependent-tables=replicate";

  private static String marmot(NodeProcess node, String... arguments) {
    Run run = Run.marmot(node, arguments);
    assertThat(run.exitCode()).as(run.text()).isZero();
    return run.text();
  }

  @Test
  void heldRowsAndConflicts_areListed(@TempDir Path directory) throws Exception {
    String schema =
        "CREATE TABLE t(id INTEGER PRIMARY KEY, v TEXT);"
            + "CREATE TABLE comments(id INTEGER PRIMARY KEY AUTOINCREMENT, v TEXT);";
    try (Cluster cluster = new Cluster(directory, schema, List.of())) {
      cluster.replace(cluster.node(1).with(VERSION_DEPENDENT));
      cluster.replace(cluster.node(2).with(VERSION_DEPENDENT));
      cluster.start();
      rowsInsertedOnAllNodesAtOnce_allStay(cluster);
      tableRefusedOnOneNode_rowsAreHeldThere_andAppearWhenItIsAllowed(cluster);
      sameRowWrittenOnBothSidesOfACut_theLoserIsListedEverywhere(cluster);
      rowsWrittenOnAllNodesAtOnce_theListIsTheSameOnAll(cluster);
    }
  }

  /** What an admin page does in three browsers; each is told the key of its row. */
  private static void rowsInsertedOnAllNodesAtOnce_allStay(Cluster cluster) throws Exception {
    List<Process> people = new ArrayList<>();
    for (NodeProcess node : cluster.nodes()) {
      people.add(Tools.python(PERSON, node.database(), node.id()));
    }
    for (Process person : people) {
      assertThat(Tools.output(person)).isEqualTo("15");
    }
    cluster.assertEqual();
    assertThat(Tools.sqlite(cluster.node(2).database(), "SELECT count(*) FROM comments;"))
        .isEqualTo("45");
    assertThat(marmot(cluster.node(1), "conflicts", "--json")).isEmpty();
  }

  private static void sameRowWrittenOnBothSidesOfACut_theLoserIsListedEverywhere(Cluster cluster)
      throws Exception {
    assertThat(cluster.node(2).stop()).isIn(0, 143);
    Tools.sqlite(cluster.node(1).database(), "INSERT INTO t VALUES(7, 'from one');");
    await("the row on node 3")
        .atMost(PATIENCE)
        .until(
            () -> Tools.sqlite(cluster.node(3).database(), "SELECT v FROM t;").equals("from one"));
    Tools.sqlite(cluster.node(2).database(), "INSERT INTO t VALUES(7, 'from two');");
    cluster.node(2).start();
    cluster.awaitReady();
    cluster.assertEqual();
    assertThat(Tools.sqlite(cluster.node(3).database(), "SELECT v FROM t;")).isEqualTo("from one");
    for (NodeProcess node : cluster.nodes()) {
      assertThat(marmot(node, "conflicts", "--json").lines())
          .as("conflicts of node %d", node.id())
          .singleElement()
          .asString()
          .contains("\"table\":\"t\"")
          .contains("\"value\":\"from two\"")
          .contains("\"reason\":\"INSERTED_TWICE\"")
          .contains("\"losingOrigin\":2,\"winningOrigin\":1");
    }
  }

  private static void rowsWrittenOnAllNodesAtOnce_theListIsTheSameOnAll(Cluster cluster)
      throws Exception {
    for (int i = 0; i < 15; i++) {
      for (NodeProcess node : cluster.nodes()) {
        Tools.sqlite(
            node.database(),
            "UPDATE t SET v='%d of %d' WHERE id=7;".formatted(i, node.id())
                + "INSERT INTO t VALUES(%d, 'same') ON CONFLICT DO NOTHING;".formatted(100 + i));
      }
    }
    cluster.assertEqual();
    await("one list")
        .atMost(PATIENCE)
        .until(
            () ->
                conflicts(cluster.node(1)).equals(conflicts(cluster.node(2)))
                    && conflicts(cluster.node(1)).equals(conflicts(cluster.node(3))));
    assertThat(conflicts(cluster.node(1))).hasSizeGreaterThan(1);
  }

  /** What a node lists, without what is its own: id, time and order. */
  private static List<String> conflicts(NodeProcess node) {
    return marmot(node, "conflicts", "--json", "--limit=0")
        .lines()
        .map(line -> line.replaceAll("\"(id|time|timeMillis)\":\"?[^,]*,", ""))
        .sorted()
        .toList();
  }

  private static void tableRefusedOnOneNode_rowsAreHeldThere_andAppearWhenItIsAllowed(
      Cluster cluster) throws Exception {
    NodeProcess third = cluster.node(3);
    String late = "CREATE TABLE late(k TEXT PRIMARY KEY, v, r REAL, t TEXT AS (r) STORED);";
    Tools.sqlite(cluster.node(1).database(), late);
    marmot(cluster.node(1), "barrier", "--partial");

    Tools.sqlite(
        cluster.node(1).database(),
        "INSERT INTO late(k, v) VALUES('a', 1), ('b', x'00'), ('c', NULL);");
    // Not the barrier: rows of a table that is seconds old may not be captured yet.
    await("rows are held")
        .atMost(PATIENCE)
        .until(() -> third.get("/readyz").body().contains("3 rows are rejected: late"));
    assertThat(marmot(third, "held")).contains("late").contains("k='b'").contains("no such table");
    assertThat(third.status("/readyz")).isEqualTo(200);
    assertThat(marmot(third, "status", "--json")).contains("\"heldRows\" : 3");

    assertThat(third.stop()).isIn(0, 143);
    cluster.replace(third.with(VERSION_DEPENDENT)).start();
    cluster.awaitReady();
    await("the held rows")
        .atMost(PATIENCE)
        .until(() -> Tools.sqlite(third.database(), "SELECT count(*) FROM late;").equals("3"));
    assertThat(marmot(third, "held")).contains("no rejected rows");
    assertThat(marmot(third, "retry")).contains("0 rejected rows resolved");
    await("no warning")
        .atMost(PATIENCE)
        .untilAsserted(
            () -> assertThat(third.get("/readyz").body()).doesNotContain("rows are rejected"));
    Tools.sqlite(third.database(), "UPDATE late SET v=2 WHERE k='a';");
    cluster.assertEqual();
    assertThat(marmot(cluster.node(1), "conflicts", "--json")).isEmpty();
  }
}
