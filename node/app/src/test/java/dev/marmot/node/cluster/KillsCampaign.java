package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes are killed again and again under load: nothing lost, nothing doubled. */
class KillsCampaign {
  private static final String SCHEMA =
      """
      CREATE TABLE acked(id INTEGER PRIMARY KEY, node INTEGER, n INTEGER, pad TEXT);
      CREATE TABLE counters(node INTEGER PRIMARY KEY, n INTEGER);
      INSERT INTO counters VALUES(1,0),(2,0),(3,0);
      """;

  /** Writes as fast as it may until told to stop; prints how many transactions were committed. */
  private static final String LOAD =
      """
      import sqlite3, sys, os, time
      path, stop, node = sys.argv[1], sys.argv[2], int(sys.argv[3])
      db = sqlite3.connect(path, timeout=60, isolation_level=None); n = 0
      while not os.path.exists(stop):
          n += 1
          db.execute("BEGIN IMMEDIATE")
          db.execute("INSERT INTO acked VALUES(?, ?, ?, hex(randomblob(50)))", (node * 10000000 + n, node, n))
          db.execute("UPDATE counters SET n = n + 1 WHERE node = ?", (node,))
          db.execute("COMMIT")
          time.sleep(0.025)
      print(n)
      """;

  @Test
  void twentyKills_underLoad_loseNothing(@TempDir Path directory) throws Exception {
    Path stop = directory.resolve("stop");
    SplittableRandom random = new SplittableRandom(20);
    try (Cluster cluster = new Cluster(directory, SCHEMA).start()) {
      List<Process> writers = new ArrayList<>();
      for (NodeProcess node : cluster.nodes()) {
        writers.add(Tools.python(LOAD, node.database(), stop, node.id()));
      }
      for (int kills = 0; kills < 20; ) {
        List<NodeProcess> victims = victims(cluster, random, Math.min(2, 20 - kills));
        victims.forEach(NodeProcess::kill);
        victims.forEach(NodeProcess::start);
        kills += victims.size();
        if (random.nextInt(4) > 0) { // now and then the next kill comes before everybody is back
          cluster.awaitReady();
        }
      }
      cluster.awaitReady();
      Files.createFile(stop);
      long committed = 0;
      for (Process writer : writers) {
        committed += Long.parseLong(Tools.output(writer));
      }
      cluster.assertEqual();
      for (NodeProcess node : cluster.nodes()) {
        assertThat(Tools.sqlite(node.database(), "SELECT count(*) FROM acked;"))
            .as("rows on node %d", node.id())
            .isEqualTo(Long.toString(committed));
        assertThat(
                Tools.sqlite(
                    node.database(),
                    "SELECT c.node FROM counters c WHERE n <> (SELECT max(n) FROM acked a WHERE"
                        + " a.node = c.node);"))
            .as("counters that lost an increment on node %d", node.id())
            .isEmpty();
      }
    }
  }

  /** One node, or two, which takes the quorum away. */
  private static List<NodeProcess> victims(Cluster cluster, SplittableRandom random, int most) {
    int first = 1 + random.nextInt(3);
    return random.nextInt(2) == 0 || most < 2
        ? List.of(cluster.node(first))
        : List.of(cluster.node(first), cluster.node(1 + first % 3));
  }
}
