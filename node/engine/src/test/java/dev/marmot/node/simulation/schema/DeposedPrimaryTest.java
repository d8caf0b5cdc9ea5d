package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.replication.apply.Fencing;
import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.codec.Slicer;
import dev.marmot.sqlite.file.db.ValueBytes;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Node 1 was the primary and has unsent commits when node 2 takes over. */
@Tag("ci")
final class DeposedPrimaryTest {
  private static final String ROWS = "SELECT id || ':' || name FROM users ORDER BY id";

  private final Random random = new Random(1);
  private final SharedLogs logs = new SharedLogs();
  private final List<MigratingNode> nodes = new ArrayList<>();
  private long now;

  @TempDir Path directory;

  @AfterEach
  void close() throws SQLException {
    for (MigratingNode node : nodes) {
      node.close();
    }
  }

  private void start(boolean standbyWrites, Set<Rule> leftOut) throws SQLException {
    InstantSource clock = new MigrationsTrial.QuickClock();
    SchemaPace pace =
        new SchemaPace(
            Duration.ofMillis(25), Duration.ofHours(1), MigratingNode.MANY_ROWS, Set.of());
    for (int id = 1; id <= 2; id++) {
      Path file = directory.resolve("n" + id + ".db");
      RandomApplication application = new RandomApplication(id, file, random, false, line -> {});
      application.run(
          List.of(
              "CREATE TABLE users(id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT UNIQUE)",
              "INSERT INTO users(name) VALUES('ann')"));
      nodes.add(
          new MigratingNode(id, file, logs, clock, pace, application)
              .withoutPowerLosses()
              .without(leftOut)
              .merging(true));
      node(id).start();
    }
    work(1, 2);
    elect(1, standbyWrites);
    work(1, 2);
  }

  private MigratingNode node(int id) {
    return nodes.get(id - 1);
  }

  private void elect(int id, boolean standbyWrites) {
    node(id).propose(EntryBuilder.term(node(id).applier().state().writers(), id, standbyWrites));
    work(id);
  }

  private void work(int... ids) {
    for (int round = 0; round < 4; round++) {
      now += 1_000;
      for (int id : ids) {
        node(id).send(now);
        logs.commitAll(random);
        node(id).catchUp();
      }
    }
  }

  private void write(int id, String... sql) throws SQLException {
    node(id).application.run(List.of(sql));
  }

  private List<String> rows(int id) throws SQLException {
    return node(id).application.query(ROWS);
  }

  /** Both nodes give key 2 to a user, and node 1 returns. */
  private void failOver(boolean standbyWrites) throws SQLException {
    write(1, "INSERT INTO users(name) VALUES('unsent')", "INSERT INTO users(name) VALUES('too')");
    elect(2, standbyWrites);
    write(2, "INSERT INTO users(name) VALUES('bob')");
    work(2);
    work(1, 2);
  }

  @Test
  void whereStandbysWrite_unsentCommitsAreRolledBack_andLaterOnesReplicate() throws SQLException {
    start(true, Set.of());
    failOver(true);
    assertThat(node(1).install(node(2))).isTrue();
    write(1, "INSERT INTO users VALUES(10, 'session')");
    work(1, 2);

    assertThat(rows(1)).isEqualTo(rows(2)).containsExactly("1:ann", "2:bob", "10:session");
    assertThat(node(1).conflicts())
        .hasSize(2)
        .allMatch(entry -> entry.conflict().reason() == Conflict.Reason.ROLLED_BACK);
  }

  @Test
  void standbyWithACommit_isSuspected_untilItsRollbackIsDue() throws SQLException {
    start(false, Set.of());
    Fencing fencing = node(2).applier().fencing();
    assertThat(fencing.isSuspected()).isFalse();

    write(2, "CREATE TABLE unsent(id INTEGER PRIMARY KEY)");
    node(2).send(now + 1_000);
    assertThat(fencing.isSuspected()).isTrue();
    assertThat(fencing.isDue()).isFalse();

    node(2).catchUp();
    assertThat(fencing.isDue()).isTrue();
    assertThat(fencing.isSuspected()).isFalse();
  }

  @Test
  void withoutItsRule_anUnsentUserArrives() throws SQLException {
    start(true, Set.of(Rule.FENCED_NODE_STOPS));
    failOver(true);

    assertThat(rows(2)).contains("3:too");
  }

  /** Node 1's application updates an unsent user between the two steps of the rollback. */
  private List<String> rowsAfterAWriteDuringTheRollback(Set<Rule> leftOut) throws SQLException {
    start(true, leftOut);
    failOver(true);
    node(1)
        .beforeInstall(
            () ->
                assertThatCode(() -> write(1, "UPDATE users SET name='kept' WHERE name='too'"))
                    .doesNotThrowAnyException());
    try (StagedReplica staged = node(2).store().stage()) {
      assertThat(node(1).applier().install(staged.seal(), false)).isTrue();
    }
    write(1, "INSERT INTO users VALUES(10, 'session')");
    work(1, 2);
    return rows(2);
  }

  @Test
  void writeDuringARollback_isRefused() throws SQLException {
    assertThat(rowsAfterAWriteDuringTheRollback(Set.of()))
        .containsExactly("1:ann", "2:bob", "10:session");
  }

  @Test
  void withoutItsRule_aWriteDuringARollbackKeepsAnUnsentRow() throws SQLException {
    assertThat(rowsAfterAWriteDuringTheRollback(Set.of(Rule.ROLLBACK_REFUSES_WRITES)))
        .contains("3:kept");
  }

  /** Node 1 sends some of the ten parts of a transaction, and node 2 applies what it can. */
  private void sendHalfOfALargeTransaction() throws SQLException {
    write(
        1,
        "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000) INSERT INTO users(name) SELECT i FROM n");
    for (int i = 0; i < 4; i++) {
      node(1).send(now += 1_000);
      logs.commitAll(random);
      node(1).catchUp();
    }
    work(2);
  }

  @Test
  void largeTransaction_isNotCutByAFailover() throws SQLException {
    start(false, Set.of());
    sendHalfOfALargeTransaction();
    assertThat(node(2).applier().fencing().awaitsPrimary()).isTrue();
    elect(2, false);
    work(1, 2);
    assertThat(node(1).install(node(2))).isTrue();

    assertThat(rows(1)).isEqualTo(rows(2)).containsExactly("1:ann");
    assertThat(node(1).conflicts()).hasSize(1_000);
  }

  @Test
  void largeTransaction_becomesVisibleOnAStandbyAtOnce() throws SQLException {
    start(false, Set.of());
    write(
        1,
        "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 3000) INSERT INTO users(name) SELECT i FROM n");
    Set<Integer> seen = new TreeSet<>();
    for (int step = 0; step < 500 && !seen.contains(3_001); step++) {
      work(1);
      node(2).deliver(1);
      node(2).apply();
      seen.add(rows(2).size());
    }

    assertThat(seen).containsExactly(1, 3_001);
  }

  @Test
  void withoutItsRule_aFailoverLeavesAPart() throws SQLException {
    start(false, Set.of(Rule.PARTS_AWAIT_THE_LAST));
    sendHalfOfALargeTransaction();
    elect(2, false);

    assertThat(rows(2)).hasSizeBetween(2, 1_000);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void largeTransaction_isSentAgain_afterARestartOrASwitch(boolean restart) throws SQLException {
    start(false, Set.of());
    sendHalfOfALargeTransaction();
    if (restart) {
      node(1).kill();
      node(1).start();
    } else {
      node(1).propose(EntryBuilder.term(node(1).applier().state().writers(), 0, false));
    }
    for (int i = 0; i < 6; i++) {
      work(1, 2);
    }

    assertThat(rows(2)).isEqualTo(rows(1)).hasSize(1_001);
    assertThat(node(2).conflicts()).isEmpty();
  }

  @Test
  void keysAfterARollback_haveNoGap_andADeletedKeyIsNotUsedAgain() throws SQLException {
    start(false, Set.of());
    failOver(false);
    assertThat(node(1).install(node(2))).isTrue();
    work(1, 2);
    elect(1, false);
    write(
        1,
        "INSERT INTO users(name) VALUES('cy')",
        "INSERT INTO users(name) VALUES('gone')",
        "DELETE FROM users WHERE name = 'gone'");
    work(1, 2);
    elect(2, false);
    write(2, "INSERT INTO users(name) VALUES('di')");

    assertThat(rows(2)).containsExactly("1:ann", "2:bob", "3:cy", "5:di");
  }

  @Test
  void keptByTheOperator_unsentRowsStay_exceptWhereTheSuccessorWrote() throws SQLException {
    start(false, Set.of());
    failOver(false);

    node(1).applier().fencing().waive(node(1).store(), node(2).applier().state().position());
    work(1);
    elect(1, false);
    work(1, 2);

    assertThat(rows(1)).isEqualTo(rows(2)).containsExactly("1:ann", "2:bob", "3:too");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void keptByTheOperator_anUnsentRowTakesNoUniqueValue_onlyByItsRule(boolean rule)
      throws SQLException {
    start(false, rule ? Set.of() : Set.of(Rule.UNSENT_ROWS_YIELD));
    write(1, "INSERT INTO users VALUES(100, 'bob')");
    failOver(false);

    node(1).applier().fencing().waive(node(1).store(), node(2).applier().state().position());
    work(1);
    elect(1, false);
    work(1, 2);

    assertThat(rows(1))
        .isEqualTo(rows(2))
        .containsExactlyInAnyOrder("1:ann", rule ? "2:bob" : "100:bob", "101:unsent", "102:too");
    assertThat(node(1).conflicts())
        .extracting(entry -> entry.conflict().reason())
        .isEqualTo(rule ? List.of(Conflict.Reason.ROLLED_BACK) : List.of());
  }

  @Test
  void onAStandby_aTableThatDoesNotReplicateRefusesWrites_untilTheNodeIsPrimary()
      throws SQLException {
    start(false, Set.of());
    try (SqlFile standby = new SqlFile(directory.resolve("n1.db"))) {
      standby.run("CREATE TABLE \"it's\"(rowid, _rowid_, oid, price REAL)");
      standby.run("INSERT INTO \"it's\"(price) VALUES(1)");
      work(1, 2);
      elect(2, false);
      work(1, 2);
      List<String> writes =
          List.of(
              "INSERT INTO \"it's\"(price) VALUES(2)",
              "UPDATE \"it's\" SET price = 3",
              "DELETE FROM \"it's\"");

      node(1).store().refuseWrites(Optional.of("ask node 2"));
      for (String sql : writes) {
        assertThatThrownBy(() -> standby.run(sql)).hasMessageContaining("ask node 2");
      }
      write(2, "INSERT INTO users(name) VALUES('bob')");
      work(2, 1);
      assertThat(rows(1)).containsExactly("1:ann", "2:bob");
      assertThat(node(1).store().schema().unreplicated()).containsExactly("it's");

      node(1).store().refuseWrites(Optional.empty());
      for (String sql : writes) {
        standby.run(sql);
      }
    }
  }

  @Test
  void largeRow_isLogged_alsoAfterARestartOfTheClosedFile() throws Exception {
    start(false, Set.of());
    write(1, "INSERT INTO users(name) VALUES(hex(zeroblob(5000000)))");
    elect(2, false);
    node(1).store().refuseWrites(Optional.of("it's a standby"));
    node(1).kill();
    node(1).start();
    work(1, 2);
    assertThat(node(1).install(node(2))).isTrue();
    work(1, 2);

    assertThat(rows(1)).containsExactly("1:ann");
    assertThat(node(1).conflicts())
        .singleElement()
        .matches(
            it ->
                ValueBytes.exist(it.conflict().losing())
                    && Slicer.allBytes(it.conflict().losing()) > 10_000_000);
  }

  @Test
  void onAStandby_everyStatementFails_andSearchIndexesAndTablesAreRolledBack() throws SQLException {
    start(false, Set.of());
    try (SqlFile primary = new SqlFile(directory.resolve("n1.db"))) {
      primary.run("CREATE VIRTUAL TABLE notes USING fts5(text)");
      primary.run("INSERT INTO notes VALUES('first')");
    }
    work(1, 2);
    node(2).store().refuseWrites(Optional.of("ask node 1"));
    try (SqlFile standby = new SqlFile(directory.resolve("n2.db"))) {
      for (String sql :
          List.of(
              "INSERT OR IGNORE INTO users VALUES(7, 'x')",
              "REPLACE INTO users VALUES(7, 'ann')",
              "UPDATE OR FAIL users SET name = 'x'",
              "DELETE FROM users")) {
        assertThatThrownBy(() -> standby.run(sql)).hasMessageContaining("ask node 1");
      }
      standby.run("INSERT INTO notes VALUES('second')");
      standby.run("DROP TABLE users");
      work(1, 2);
      assertThat(node(2).install(node(1))).isTrue();
      work(1, 2);

      assertThat(rows(1)).isEqualTo(rows(2)).containsExactly("1:ann");
      assertThat(standby.query("SELECT text FROM notes('first OR second')"))
          .containsExactly("first");
      assertThat(node(2).isQuiet()).isTrue();
    }
  }
}
