package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Transactions that exceed a change set, on SQLite files. {@code -Dschedules=} runs more of them.
 */
@Tag("slow")
final class WholeTransactionsTest {
  /** Five change sets, as in a real node. */
  private static final int WINDOW = 5 * MigratingNode.MANY_ROWS;

  /** Enough for the applier to suspend its triggers. */
  private static final int ROWS = 750;

  private static final int STEPS = 250;
  private static final String SCHEMA =
      "SELECT rowid||' '||sql FROM sqlite_schema UNION ALL SELECT * FROM pragma_schema_version";

  @TempDir Path directory;

  @Test
  void noNode_showsAPartOfATransaction() throws Exception {
    for (long seed = 1; seed <= Long.getLong("schedules", 4); seed++) {
      schedule(seed, Set.of());
    }
  }

  @Test
  void concurrentWrite_beyondTheRememberedKeys_isInTheConflictLog() throws Exception {
    overflow(Set.of());
  }

  @Test
  void laterWriteOfTheOrigin_isNoConflict() throws Exception {
    writeBehind(Set.of());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void backlog_arrivesInStatesThatTheOriginHad(boolean primary) throws Exception {
    backlogs(primary, Set.of());
  }

  @Test
  void shift_meetsAnInsertAtItsEnd_isUndoneAsAWhole() throws Exception {
    shift(Set.of());
  }

  @Test
  void backlogOfDistinctRows_isAppliedBeforeAllOfItIsOrdered() throws Exception {
    assertThat(backlog(1, 0, false, Set.of()).steps()).isGreaterThan(2);
  }

  @Test
  void backlogOfMergingTables_travelsInShortPrefixes() throws Exception {
    assertThat(backlog(1, 0, false, Set.of()).changeSets())
        .isGreaterThan(4 * ROWS / MigratingNode.MANY_ROWS);
  }

  @Test
  void backlog_rewritesAKeyAfterTooManyToCompare_isNotCutBeforeThat() throws Exception {
    try (Cluster cluster = new Cluster(1, ROWS, Set.of())) {
      // Each transaction spans the whole key range, so no later key can be skipped.
      List<String> transactions = new ArrayList<>();
      for (int i = 1; i <= 30; i++) {
        transactions.add("UPDATE t1 SET round=%d WHERE id%%40=%d".formatted(i, i));
      }
      transactions.add("UPDATE t1 SET round=-1 WHERE id=1");
      var unused = arrival(cluster, transactions);
    }
  }

  @ParameterizedTest
  @MethodSource("migrations")
  void largeMigration_arrivesWhole(String statements) throws Exception {
    migrate(statements, Set.of());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void constantSchemaChanges_doNotStarveALargeTransaction(boolean primary) throws Exception {
    try (Cluster cluster = new Cluster(1, 4 * ROWS, Set.of())) {
      cluster.leadIf(primary);
      cluster.write(1, "UPDATE t1 SET round=1");
      for (int i = 0; i < 40; i++) {
        cluster.exchange();
        cluster.write(1, "CREATE TABLE batch%d(id INTEGER PRIMARY KEY)".formatted(i));
      }

      assertThat(cluster.files.get(1).query("SELECT max(round) FROM t1")).containsExactly("1");
    }
  }

  private void shift(Set<Rule> leftOut) throws Exception {
    try (Cluster cluster = new Cluster(1, ROWS, leftOut)) {
      cluster.write(2, "INSERT INTO t1 VALUES(0, 0, %d, 0)".formatted(ROWS + 1));
      cluster.order(2);
      cluster.files.get(0).run("BEGIN");
      cluster.files.get(0).run("UPDATE t1 SET u=-u-1");
      cluster.files.get(0).run("UPDATE t1 SET u=-u");
      cluster.files.get(0).run("COMMIT");
      cluster.rest();
      for (MigratingNode node : cluster.nodes) {
        assertThat(cluster.files.get(node.id - 1).rows()).isEqualTo(cluster.plain.rows());
        assertThat(node.conflicts()).hasSize(ROWS);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void schemaChangesBetweenParts_showNoPieceOfTheTransaction(boolean primary) throws Exception {
    try (Cluster cluster = new Cluster(1, 4 * ROWS, Set.of())) {
      cluster.leadIf(primary);
      cluster.write(1, "UPDATE t1 SET round=1");
      for (int i = 0; i < 60; i++) {
        cluster.exchange();
        if (i < 15 && i % 3 == 0) {
          cluster.write(1, "ALTER TABLE t1 ADD COLUMN extra" + i);
        }
        assertThat(cluster.files.get(1).query("SELECT DISTINCT round FROM t1")).hasSize(1);
      }

      for (MigratingNode node : cluster.nodes) {
        assertThat(cluster.files.get(node.id - 1).content()).isEqualTo(cluster.plain.content());
        assertThat(node.conflicts()).isEmpty();
        assertThat(node.store().policy().fallbacks()).isZero();
      }
    }
  }

  static List<String> migrations() {
    return List.of(
        "UPDATE t1 SET round=1; CREATE INDEX other ON t2(note)",
        "ALTER TABLE t1 ADD COLUMN twice; UPDATE t1 SET twice=2*id",
        // Its last part has a checksum.
        "CREATE TABLE n(id INTEGER PRIMARY KEY, round INT, u INT UNIQUE);"
            + " INSERT INTO n SELECT id, round+1, u FROM t1; DROP TABLE t1; ALTER TABLE n RENAME TO t1",
        // Its schema travels in chunks.
        "UPDATE t1 SET round=1; CREATE VIEW long AS SELECT '" + "x".repeat(20_000) + "'");
  }

  @ParameterizedTest
  @MethodSource("dev.marmot.sqlite.ProtocolRules$Rule#ofLargeTransactions")
  void rule_leftOut_isFound(Rule rule) {
    Throwable thrown =
        catchThrowable(
            () -> {
              switch (rule) {
                case OVERFLOW_FORGETS_WRITERS -> overflow(Set.of(rule));
                case SCHEMA_JOINS_ITS_PARTS -> migrate(migrations().get(0), Set.of(rule));

                case PARTS_ARE_DECIDED_AS_ONE -> shift(Set.of(rule));
                case CAPTURE_AFTER_PARTS -> writeBehind(Set.of(rule));
                case PREFIX_IS_UNTOUCHED -> backlogs(false, Set.of(rule));

                default -> schedule(1, Set.of(rule));
              }
            });

    assertThat(thrown).isInstanceOf(AssertionError.class);
  }

  /** With odd seeds node 1 alone writes; with even ones nodes 1 and 2, each its own table. */
  private void schedule(long seed, Set<Rule> leftOut) throws Exception {
    try (Cluster cluster = new Cluster(seed, ROWS, leftOut)) {
      List<String> schema = cluster.files.get(1).query(SCHEMA);
      int writers = 2 - (int) (seed % 2);
      for (int i = 0; i < STEPS; i++) {
        cluster.step(writers);
        for (SqlFile file : cluster.files) {
          assertThat(
                  file.query(
                      "SELECT count(DISTINCT round)||','||count(*) FROM t1 UNION SELECT count(DISTINCT round)||','||count(*) FROM t2"))
              .as("seed %d, step %d", seed, i)
              .containsExactly("1," + ROWS);
        }
      }
      cluster.rest();
      for (MigratingNode node : cluster.nodes) {
        assertThat(cluster.files.get(node.id - 1).rows())
            .as("seed %d", seed)
            .isEqualTo(cluster.plain.rows());
        assertThat(node.held()).isEmpty();
        assertThat(cluster.files.get(1).query(SCHEMA)).isEqualTo(schema);
        if (writers == 1) {
          assertThat(node.conflicts()).as("seed %d", seed).isEmpty();
        }
      }
    }
  }

  private void backlogs(boolean primary, Set<Rule> leftOut) throws Exception {
    for (long seed = 1; seed <= Long.getLong("schedules", 8); seed++) {
      var unused = backlog(seed, 2, primary, leftOut);
    }
  }

  /** How another node got a backlog. */
  private record Arrival(int steps, long changeSets) {}

  /** Transactions of new rows, of which so many also write an earlier row again. */
  private Arrival backlog(long seed, int repeats, boolean primary, Set<Rule> leftOut)
      throws Exception {
    try (Cluster cluster = new Cluster(seed, ROWS, leftOut)) {
      cluster.leadIf(primary);
      int each = 20; // a short prefix has up to 25
      int count = ROWS / each;
      List<Integer> again = cluster.random.ints(repeats, 1, count).boxed().toList();
      List<String> transactions = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        int earlier = again.contains(i) ? 1 + cluster.random.nextInt(each * i) : 0;
        transactions.add(
            "UPDATE t1 SET round=%d WHERE (id-1)/%d=%d OR id=%d"
                .formatted(i + 1, each, i, earlier));
      }
      return arrival(cluster, transactions);
    }
  }

  /** Fails if the other node shows a state that the origin never had. */
  private static Arrival arrival(Cluster cluster, List<String> transactions) throws Exception {
    String state = "SELECT group_concat(round) FROM t1";
    List<List<String>> states = new ArrayList<>(List.of(cluster.plain.query(state)));
    for (String transaction : transactions) {
      cluster.write(1, transaction);
      var unused = cluster.nodes.get(0).store().newestSeq(); // as the commit watch does
      states.add(cluster.plain.query(state));
    }
    Set<List<String>> shown = new HashSet<>();
    for (int step = 0; step < 60; step++) {
      cluster.nodes.get(0).send(cluster.now += 50);
      cluster.logs.commitAll(cluster.random);
      cluster.nodes.get(0).catchUp();
      cluster.nodes.get(1).deliver(Integer.MAX_VALUE);
      while (cluster.nodes.get(1).applier().step(1)) {
        shown.add(cluster.files.get(1).query(state));
      }
    }
    assertThat(shown)
        .as("%s", transactions)
        .isSubsetOf(states)
        .contains(states.get(transactions.size()));
    assertThat(cluster.nodes.get(1).conflicts()).isEmpty();
    assertThat(cluster.nodes.get(0).store().policy().fallbacks()).isZero();
    return new Arrival(shown.size(), cluster.nodes.get(1).applier().changeSets());
  }

  private void migrate(String statements, Set<Rule> leftOut) throws Exception {
    try (Cluster cluster = new Cluster(1, ROWS, leftOut)) {
      List<String> before = cluster.plain.content();
      cluster.write(1, statements.split("; ", -1));
      List<String> after = cluster.plain.content();
      cluster.order(1);
      cluster.nodes.get(1).deliver(Integer.MAX_VALUE);
      while (cluster.nodes.get(1).applier().step(1)) {
        assertThat(cluster.files.get(1).content()).isIn(before, after);
      }
      cluster.rest();
      cluster.write(2, "UPDATE t1 SET round=-1 WHERE id=1"); // its triggers are back
      cluster.rest();

      for (MigratingNode node : cluster.nodes) {
        assertThat(cluster.files.get(node.id - 1).content()).isEqualTo(cluster.plain.content());
        assertThat(node.conflicts()).isEmpty();
      }
    }
  }

  /** Only the writer window tells what a delete had not seen; a patch has its former values. */
  private void overflow(Set<Rule> leftOut) throws Exception {
    try (Cluster cluster = new Cluster(1, 5 * WINDOW, leftOut)) {
      cluster.write(1, "UPDATE t1 SET round=1");
      cluster.order(1);
      cluster.write(2, "DELETE FROM t1 WHERE id=" + 5 * WINDOW);
      cluster.order(2);
      cluster.rest();

      assertThat(cluster.files.get(2).rows()).isEqualTo(cluster.plain.rows());
      assertThat(cluster.nodes.get(2).conflicts()).hasSize(1);
    }
  }

  /** With a delete, for the same reason. */
  private void writeBehind(Set<Rule> leftOut) throws Exception {
    try (Cluster cluster = new Cluster(1, 5 * WINDOW, leftOut)) {
      cluster.write(1, "UPDATE t1 SET round=1");
      cluster.order(1);
      cluster.write(1, "DELETE FROM t1 WHERE id=1");
      cluster.order(1);
      cluster.rest();

      assertThat(cluster.files.get(2).rows()).isEqualTo(cluster.plain.rows());
      assertThat(cluster.nodes.get(2).conflicts()).isEmpty();
    }
  }

  /** Three nodes, and a plain file that gets all their writes. */
  private final class Cluster implements AutoCloseable {
    private final Random random;
    private final SharedLogs logs = new SharedLogs();
    private final List<MigratingNode> nodes = new ArrayList<>();
    private final List<SqlFile> files = new ArrayList<>();
    private final SqlFile plain;
    private long now;

    Cluster(long seed, int rows, Set<Rule> leftOut) throws Exception {
      random = new Random(new SplittableRandom(seed).nextLong());
      Path place = Files.createTempDirectory(directory, "seed");
      plain = new SqlFile(place.resolve("plain.db"));
      for (String table : List.of("t1", "t2")) {
        plain.run(
            "CREATE TABLE " + table + "(id INTEGER PRIMARY KEY, round INT, u INT UNIQUE, note)");
        plain.run(
            "INSERT INTO "
                + table
                + " WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n) SELECT i,0,i,0 FROM n LIMIT "
                + rows);
      }
      for (int id = 1; id <= 3; id++) {
        Path file = Files.copy(place.resolve("plain.db"), place.resolve("n" + id + ".db"));
        MigratingNode node =
            new MigratingNode(
                    id,
                    file,
                    logs,
                    new MigrationsTrial.QuickClock(),
                    new SchemaPace(Duration.ofMillis(25), Duration.ofHours(1)),
                    new RandomApplication(id, file, random, false, line -> {}))
                .withoutPowerLosses()
                .without(leftOut)
                .withKeyBlocks()
                .withWindow(WINDOW, 4L * WINDOW)
                .withWholeTransactions();
        nodes.add(node.merging(true));
        files.add(new SqlFile(file));
      }
      rest();
    }

    /** Makes node 1 the primary, which captures each part by itself. */
    void leadIf(boolean primary) {
      if (primary) {
        nodes.get(0).propose(EntryBuilder.term(nodes.get(0).applier().state().writers(), 1, false));
        logs.commitAll(random);
        rest();
      }
    }

    void write(int node, String... statements) throws SQLException {
      for (SqlFile file : List.of(plain, files.get(node - 1))) {
        file.run("BEGIN IMMEDIATE");
        for (String sql : statements) {
          file.run(sql);
        }
        file.run("COMMIT");
      }
    }

    void step(int writers) throws SQLException {
      now += 50;
      MigratingNode node = nodes.get(random.nextInt(3));
      int writer = 1 + random.nextInt(writers);
      String table = "t" + writer;
      int choice = random.nextInt(100);
      if (choice < 2) {
        write(writer, "UPDATE " + table + " SET round=round+1");
      } else if (choice < 3) { // the rows swap their unique values
        write(
            writer,
            "UPDATE " + table + " SET u=-u",
            "UPDATE %s SET round=round+1,u=%d+u".formatted(table, ROWS + 1));
      } else if (choice < 10) {
        write(
            writer,
            "UPDATE %s SET note=note+1 WHERE id=%d".formatted(table, 1 + random.nextInt(ROWS)));
      } else if (!node.isUp()) {
        node.start();
      } else if (choice < 12) {
        node.killAt(random.nextInt(12));
      } else if (choice < 14) {
        var unused = node.install(nodes.get(random.nextInt(3)));
      } else if (choice < 65) {
        node.send(now);
        for (int i = random.nextInt(8); i > 0; i--) {
          logs.commitOne(random);
        }
      } else {
        node.deliver(1 + random.nextInt(20));
        node.apply();
      }
    }

    /** Node 1 sends once, and all nodes apply what is committed. */
    void exchange() {
      nodes.get(0).send(now += 1_000);
      logs.commitAll(random);
      nodes.forEach(MigratingNode::catchUp);
    }

    /** Has a node's writes ordered; nobody applies them. */
    void order(int node) {
      for (int i = 0; i < 30; i++) {
        now += 1_000;
        nodes.get(node - 1).send(now);
        logs.commitAll(random);
      }
    }

    void rest() {
      for (int round = 0; round < 100; round++) {
        for (MigratingNode node : nodes) {
          if (!node.isUp()) {
            node.start();
          }
          node.killAt(0);
          order(node.id);
        }
        nodes.forEach(MigratingNode::catchUp);
        if (nodes.stream().allMatch(MigratingNode::isQuiet)) {
          return;
        }
      }
      throw new IllegalStateException(
          "not quiet: " + nodes.stream().map(MigratingNode::describe).toList());
    }

    @Override
    public void close() throws SQLException {
      for (MigratingNode node : nodes) {
        node.close();
        files.get(node.id - 1).close();
      }
      plain.close();
    }
  }
}
