package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Where SQLite chooses the keys, all nodes choose alike, and all rows stay: those without a
 * declared key, and without key blocks those with an INTEGER PRIMARY KEY.
 */
class KeylessCampaign {
  private static final int KILLS = 5;

  private static final String SCHEMA =
      """
      CREATE TABLE events(name TEXT, state TEXT);
      CREATE TABLE orders(id INTEGER PRIMARY KEY, name TEXT);
      CREATE TABLE items(code TEXT PRIMARY KEY, order_id INTEGER REFERENCES orders);
      """;

  /**
   * Notes events, finishes some of them and takes some back; says how many it has in the end. Some
   * are orders, each with an item at once and another one some time later.
   */
  private static final String WRITER =
      """
      import sqlite3, sys, time
      db = sqlite3.connect(sys.argv[1], timeout=60, isolation_level=None); left = 0
      for i in range(900):
          name = "%d of %s" % (i, sys.argv[2])
          db.execute("INSERT INTO events VALUES(?, 'begun')", (name,)); left += 1
          if i % 3 == 0:
              assert db.execute("UPDATE events SET state='done' WHERE name=?", (name,)).rowcount == 1
          if i % 5 == 0:
              assert db.execute("DELETE FROM events WHERE name=?", (name,)).rowcount == 1; left -= 1
          if i % 9 == 0:
              db.execute("BEGIN IMMEDIATE")
              order = db.execute("INSERT INTO orders(name) VALUES(?)", (name,)).lastrowid
              db.execute("INSERT INTO items VALUES('1st of ' || ?, ?)", (name, order))
              db.execute("COMMIT")
          time.sleep(0.02)
          if i % 9 == 0:
              db.execute("INSERT INTO items SELECT '2nd of ' || name, id FROM orders WHERE name=?", (name,))
      print(left)
      """;

  @Test
  void rowsInsertedOnAllNodes_whileNodesAreKilled_allStay(@TempDir Path directory)
      throws Exception {
    List<String> noBlocks = List.of("--no-key-blocks=*");
    try (Cluster cluster = new Cluster(directory, SCHEMA, noBlocks).start()) {
      List<Process> writers = new ArrayList<>();
      for (NodeProcess node : cluster.nodes()) {
        writers.add(Tools.python(WRITER, node.database(), node.id()));
      }
      for (int i = 0; i < KILLS; i++) {
        NodeProcess node = cluster.node(1 + i % 3);
        cluster.barrier(node.id());
        node.kill();
        node.start();
        cluster.awaitReady();
      }
      int expected = 0;
      for (Process writer : writers) {
        expected += Integer.parseInt(Tools.output(writer));
      }
      cluster.assertEqual();

      String database = cluster.node(1).database().toString();
      String counts = "SELECT count(*), count(DISTINCT name), sum(state='done') FROM events;";
      assertThat(Tools.sqlite(Path.of(database), counts))
          .isEqualTo(expected + "|" + expected + "|" + 3 * 240);
      String items =
          "SELECT count(*), sum(substr(code,8)=name) FROM items LEFT JOIN orders ON id=order_id;";
      assertThat(Tools.sqlite(Path.of(database), items)).isEqualTo("600|600");
      String conflicts = "SELECT count(*)>0, min(reason), max(reason) FROM __marmot_conflict;";
      assertThat(Tools.sqlite(Path.of(database), conflicts))
          .as("some orders have another number, and nothing is lost")
          .isEqualTo("1|RENUMBERED|RENUMBERED");
      assertThat(Tools.sqlite(Path.of(database), "SELECT max(rowid)>1000000 FROM events;"))
          .as("some have moved")
          .isEqualTo("1");
    }
  }
}
