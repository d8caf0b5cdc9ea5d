package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.keys.KeyOwner;
import dev.marmot.sqlite.file.triggers.Cleanup;
import dev.marmot.sqlite.upgrade.FileUpgrade;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Keys of AUTOINCREMENT tables: applications insert as always, and no two nodes choose alike. */
class AutoincrementTest {
  private static final String TABLE = "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT, v)";
  private static final String NUMBERS =
      "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<%d) ";

  @TempDir Path directory;

  private List<Replica> three(String... schema) throws SQLException {
    List<Replica> nodes = new ArrayList<>();
    for (int node = 1; node <= 3; node++) {
      nodes.add(Replica.open(directory, node, schema).reserveKeys(1, 2, 3));
    }
    return nodes;
  }

  private static void close(List<Replica> nodes) throws SQLException {
    for (Replica node : nodes) {
      node.close();
    }
  }

  private static void publish(List<Replica> nodes, Replica one) {
    one.publish(nodes.stream().filter(other -> other != one).toArray(Replica[]::new));
  }

  /** Forms in three browsers, each saved before the others have arrived. */
  @Test
  void concurrentInserts_allStay() throws SQLException {
    List<Replica> nodes = three(TABLE);
    for (int round = 0; round < 15; round++) {
      for (Replica node : nodes) {
        node.run("INSERT INTO t(v) VALUES('%d of node %d')".formatted(round, node.node()));
      }
      for (Replica node : nodes) {
        publish(nodes, node);
      }
    }
    for (Replica node : nodes) {
      assertThat(node.query("SELECT count(*), count(DISTINCT v) FROM t")).isEqualTo("45|45");
    }
    close(nodes);
  }

  /** Who is cut off chooses on its own for long, and its keys are still nobody else's. */
  @Test
  @Tag("ci")
  void cutOff_goesOnInKeysOfItsOwn() throws SQLException {
    List<Replica> nodes = three(TABLE);
    for (int i = 0; i < 300; i++) {
      for (Replica node : nodes) {
        node.run("INSERT INTO t(v) VALUES(%d)".formatted(i * 3 + node.node()));
        if (i % 4 == 0) {
          node.store.reserveKeys(() -> {}); // as once a second
        }
      }
    }
    for (Replica node : nodes) {
      publish(nodes, node);
    }
    for (Replica node : nodes) {
      assertThat(node.query("SELECT count(*) FROM t")).isEqualTo("900");
    }
    close(nodes);
  }

  /** Single rows and loads of hundreds, in any order of arrival. */
  @Test
  @Tag("ci")
  void randomLoads_doNotCollide() throws SQLException {
    List<Replica> nodes = three(TABLE, "CREATE TABLE plain(k INTEGER PRIMARY KEY, v)");
    SplittableRandom random = new SplittableRandom(3);
    long inserted = 0;
    for (int step = 0; step < 400; step++) {
      Replica node = nodes.get(random.nextInt(3));
      int rows = 1 + random.nextInt(4);
      node.run(NUMBERS.formatted(rows) + "INSERT INTO t(v) SELECT i FROM n");
      inserted += rows;
      if (random.nextInt(3) == 0) {
        publish(nodes, node);
      }
    }
    for (Replica node : nodes) {
      publish(nodes, node);
    }
    for (Replica node : nodes) {
      assertThat(node.query("SELECT count(*) FROM t")).isEqualTo(Long.toString(inserted));
    }
    close(nodes);
  }

  @Test
  void aTableWithRows_andOneThatComesLater_areReservedToo() throws SQLException {
    List<Replica> nodes = three(TABLE, "INSERT INTO t(v) VALUES('a'),('b'),('c')");
    for (Replica node : nodes) {
      node.run("CREATE TABLE late(id INTEGER PRIMARY KEY /* key */ AUTOINCREMENT, v)");
      node.store.newestSeq();
      node.reserveKeys(1, 2, 3);
      node.run("INSERT INTO late(v) VALUES(1)", "INSERT INTO t(v) VALUES(1)");
    }
    for (Replica node : nodes) {
      publish(nodes, node);
    }
    assertThat(nodes.get(0).query("SELECT count(*) FROM late")).isEqualTo("3");
    assertThat(nodes.get(0).query("SELECT count(*) FROM t")).isEqualTo("6");
    close(nodes);
  }

  /** A file that Marmot has left chooses keys as if it had never been there. */
  @Test
  @Tag("ci")
  void cleanup_givesTheSequenceBack() throws Exception {
    Replica node = Replica.open(directory, 2, TABLE).reserveKeys(1, 2, 3);
    node.run("INSERT INTO t(v) VALUES('a'),('b')", "DELETE FROM t WHERE v='b'").publish();
    node.run("INSERT INTO t(id, v) VALUES(10000, 'c')").publish();
    node.run("DELETE FROM t WHERE id=10000").publish();
    assertThat(Long.parseLong(node.query("SELECT max(seq) FROM sqlite_sequence")))
        .isGreaterThan(10_000);
    node.close();
    new Cleanup(new DatabaseFile(node.file, Duration.ofSeconds(1))).run();
    assertThat(Shell.run(node.file, "SELECT seq FROM sqlite_sequence WHERE name='t'"))
        .isEqualTo("10000");
  }

  /** As {@code migrate:fresh} does; SQLite's own table of sequences goes with the rest. */
  @Test
  void wholeSchemaWiped_goesOn() throws SQLException {
    try (Replica node = Replica.open(directory, 2, TABLE).reserveKeys(1, 2, 3)) {
      node.run("INSERT INTO t(v) VALUES('before')").publish();
      node.run(
          "PRAGMA writable_schema=1",
          "DELETE FROM sqlite_master WHERE type IN ('table','index','trigger')",
          "PRAGMA writable_schema=0",
          "VACUUM");
      node.store.begin().close();
      node.run(TABLE, "INSERT INTO t(v) VALUES('after')").publish();
      node.store.begin().close();
      assertThat(node.query("SELECT count(*) FROM t")).isEqualTo("1");
    }
  }

  /** Two nodes are ready, and neither has heard of the other yet. */
  @Test
  void founders_haveKeysOfTheirOwn_fromTheBeginning() throws SQLException {
    KeyOwner owner = new KeyOwner(2, Set.of(1, 2, 3));
    try (Replica node = Replica.open(directory, 2, TABLE).reserveKeys(owner, 2)) {
      node.run("INSERT INTO t(v) VALUES('first')");
      assertThat(node.query("SELECT id FROM t")).isEqualTo("3001");
    }
  }

  @Test
  void fileWithKeyRuns_getsBlocksInAllTables_aboveTheRunsOfOtherNodes() throws SQLException {
    try (Replica node =
        Replica.open(directory, 2, TABLE, "CREATE TABLE p(id INTEGER PRIMARY KEY)")) {
      node.run(
          "INSERT INTO t VALUES(9, 'in a run')",
          "CREATE TABLE __marmot_sequence(tbl TEXT PRIMARY KEY, left_at INTEGER, used INTEGER)",
          "INSERT INTO __marmot_sequence VALUES('t', 8, 0)");
      node.store.close();

      FileUpgrade.run(node.file);
      FileUpgrade.run(node.file);
      node.reserveKeys(new KeyOwner(2, Set.of(1, 2, 3)), 2);
      node.run("INSERT INTO t(v) VALUES('in a block')", "INSERT INTO p DEFAULT VALUES");

      assertThat(Long.parseLong(node.query("SELECT max(id) FROM t"))).isBetween(100_010L, 120_000L);
      assertThat(node.query("SELECT id FROM p")).isEqualTo("3001");
    }
  }

  @Test
  void whoIsAlone_getsTheKeysOfSqlite() throws SQLException {
    try (Replica alone = Replica.open(directory, 1, TABLE).reserveKeys(1)) {
      alone.run(NUMBERS.formatted(20) + "INSERT INTO t(v) SELECT i FROM n").publish();
      alone.run("INSERT INTO t(v) VALUES('next')");
      assertThat(alone.query("SELECT max(id) FROM t")).isEqualTo("21");
    }
  }
}
