package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Under a primary, every file has the rowids and sequences of a plain file. */
@Tag("ci")
final class RowidsAndSequencesTest {
  private static final String TAGS = "(name TEXT PRIMARY KEY, n)";
  private static final List<String> SCHEMA =
      List.of(
          "CREATE TABLE tags" + TAGS,
          "CREATE TABLE people(name TEXT PRIMARY KEY, n UNIQUE)",
          "CREATE VIRTUAL TABLE search USING fts5(name, content=people)",
          "CREATE TRIGGER i AFTER INSERT ON people BEGIN INSERT INTO search(rowid, name) VALUES(new.rowid, new.name); END",
          "CREATE TRIGGER d AFTER DELETE ON people BEGIN INSERT INTO search(search, rowid, name) VALUES('delete', old.rowid, old.name); END",
          "CREATE TRIGGER u AFTER UPDATE ON people BEGIN INSERT INTO search(search, rowid, name) VALUES('delete', old.rowid, old.name); INSERT INTO search(rowid, name) VALUES(new.rowid, new.name); END",
          "CREATE TABLE invoices(id INTEGER PRIMARY KEY AUTOINCREMENT, n UNIQUE)");
  private static final List<String> QUESTIONS =
      List.of(
          "SELECT rowid || ':' || name || ':' || n FROM tags ORDER BY rowid",
          "SELECT rowid || ':' || name || ':' || n FROM people ORDER BY rowid",
          "SELECT people.name || ':' || search.rowid FROM people, search(people.name) ORDER BY 1",
          "SELECT id || ':' || n FROM invoices ORDER BY id",
          "SELECT name || ':' || seq FROM sqlite_sequence WHERE name = 'invoices' AND seq <> 0");

  private final SharedLogs logs = new SharedLogs();
  private final List<MigratingNode> nodes = new ArrayList<>();
  private Random random = new Random(1);
  private long now;
  @TempDir Path directory;

  @AfterEach
  void close() throws SQLException {
    for (MigratingNode node : nodes) {
      node.close();
    }
  }

  private void start() throws SQLException {
    InstantSource clock = new MigrationsTrial.QuickClock();
    SchemaPace pace =
        new SchemaPace(
            Duration.ofMillis(25), Duration.ofHours(1), MigratingNode.MANY_ROWS, Set.of());
    for (int id = 1; id <= 2; id++) {
      Path file = directory.resolve("n" + id + ".db");
      RandomApplication application = new RandomApplication(id, file, random, false, line -> {});
      run("n" + id + ".db", SCHEMA);
      nodes.add(
          new MigratingNode(id, file, logs, clock, pace, application)
              .withoutPowerLosses()
              .merging(true));
      node(id).start();
    }
    work(1, 2);
  }

  private MigratingNode node(int id) {
    return nodes.get(id - 1);
  }

  private void elect(int id) {
    node(id).propose(EntryBuilder.term(node(id).applier().state().writers(), id, false));
    work(1, 2);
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

  private void run(String file, List<String> transaction) throws SQLException {
    try (SqlFile sql = new SqlFile(directory.resolve(file))) {
      sql.run("BEGIN");
      for (String statement : transaction) {
        sql.run(statement);
      }
      sql.run("COMMIT");
    }
  }

  private List<String> answers(String file) throws SQLException {
    List<String> all = new ArrayList<>();
    try (SqlFile sql = new SqlFile(directory.resolve(file))) {
      for (String question : QUESTIONS) {
        all.add(sql.query(question).toString());
      }
    }
    return all;
  }

  private String statement() {
    String table = random.nextBoolean() ? "tags" : "people";
    String name = "'n" + random.nextInt(12) + "'";
    int n = random.nextInt(40);
    return switch (random.nextInt(15)) {
      case 0, 1, 2, 3 -> "INSERT OR IGNORE INTO %s VALUES(%s, %d)".formatted(table, name, n);
      case 4 -> "REPLACE INTO tags VALUES(%s, %d)".formatted(name, n);
      case 5 -> "UPDATE OR IGNORE %s SET n = %d WHERE name = %s".formatted(table, n, name);
      case 6 -> "DELETE FROM %s WHERE name = %s".formatted(table, name);
      case 7 -> "UPDATE OR IGNORE %s SET rowid = %d WHERE name = %s".formatted(table, n - 5, name);
      case 8 -> "UPDATE OR IGNORE %s SET name = %s WHERE rowid = %d".formatted(table, name, n / 4);
      case 9, 10 -> "INSERT OR IGNORE INTO invoices(n) VALUES(%d)".formatted(n / 4);
      case 11 -> "DELETE FROM invoices WHERE n >= %d".formatted(n / 4);
      case 12 -> "UPDATE sqlite_sequence SET seq = %d WHERE name = 'invoices'".formatted(n * n);
      case 13 -> "DELETE FROM sqlite_sequence WHERE name = 'invoices'";
      default -> "UPDATE OR IGNORE invoices SET id = id + 50 WHERE n = %d".formatted(n / 4);
    };
  }

  private List<String> transaction() {
    if (random.nextInt(12) == 0) {
      return List.of(
          "CREATE TABLE new_tags" + TAGS,
          "INSERT INTO new_tags(name, n) SELECT name, n FROM tags ORDER BY n, name",
          "DROP TABLE tags",
          "ALTER TABLE new_tags RENAME TO tags");
    }
    return random.ints(1 + random.nextInt(8)).mapToObj(any -> statement()).toList();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void randomStatements_throughHandoversRestartsAndSnapshots(long seed) throws SQLException {
    random = new Random(seed);
    start();
    int primary = 1;
    elect(primary);
    run("plain.db", SCHEMA);
    for (int step = 0; step < 40; step++) {
      List<String> statements = transaction();
      run("n" + primary + ".db", statements);
      run("plain.db", statements);
      int event = random.nextInt(6);
      if (event == 0) {
        node(primary).kill();
        node(primary).start();
      } else if (event == 1) {
        work(primary);
        var unused = node(3 - primary).install(node(primary));
      }
      work(1, 2);

      assertThat(answers("n1.db"))
          .as("after %s in step %d", statements, step)
          .isEqualTo(answers("plain.db"))
          .isEqualTo(answers("n2.db"));
      if (event == 2) {
        primary = 3 - primary;
        elect(primary);
      }
    }
    assertThat(node(1).conflicts()).isEmpty();
  }

  /** Node 1 is the first primary, and has logged the keys of one table without sending them. */
  private void startResend() throws SQLException {
    start();
    run("plain.db", SCHEMA);
    onPlainAnd("n1.db", "INSERT INTO tags VALUES('a', 1), ('b', 2)");
    onPlainAnd("n1.db", "INSERT INTO people VALUES('a', 1), ('b', 2)");
    work(1, 2);
    node(1).propose(EntryBuilder.term(node(1).applier().state().writers(), 1, false));
    logs.commitAll(random);
    nodes.forEach(MigratingNode::catchUp);
    long before = node(1).applier().state().lastOf(1).maxSeq();
    assertThat(node(1).store().newestSeq()).as("two keys and an empty row").isEqualTo(before + 3);
  }

  private void onPlainAnd(String file, String statement) throws SQLException {
    run("plain.db", List.of(statement));
    run(file, List.of(statement));
  }

  private void failOver() throws SQLException {
    node(2).propose(EntryBuilder.term(node(2).applier().state().writers(), 2, false));
    work(2);
    onPlainAnd("n2.db", "UPDATE tags SET n = 7 WHERE name = 'a'");
    onPlainAnd("n2.db", "UPDATE people SET n = 7 WHERE name = 'a'");
    work(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"running", "restarted", "by snapshot"})
  void newTermDuringTheResend_rollsNothingBack(String follows) throws SQLException {
    startResend();
    failOver();
    if (follows.equals("restarted")) {
      node(1).kill();
      node(1).start();
    } else if (follows.equals("by snapshot")) {
      assertThat(node(1).install(node(2))).isTrue();
    }
    work(1, 2);

    assertThat(node(1).applier().fencing().isDue()).isFalse();
    assertThat(node(1).conflicts()).isEmpty();
    assertThat(node(1).isQuiet()).isTrue();
    assertThat(answers("n1.db")).isEqualTo(answers("plain.db")).isEqualTo(answers("n2.db"));
  }

  @Test
  void newTermDuringTheResend_rollsBackOnlyWhatTheApplicationWrote() throws SQLException {
    startResend();
    run(
        "n1.db",
        List.of("UPDATE tags SET n = 9 WHERE name = 'b'", "DELETE FROM people WHERE name = 'b'"));
    failOver();
    work(1, 2);
    assertThat(node(1).applier().fencing().isDue()).isTrue();
    assertThat(node(1).install(node(2))).isTrue();
    work(1, 2);

    assertThat(node(1).conflicts())
        .extracting(entry -> entry.conflict().losing().table())
        .containsExactlyInAnyOrder("tags", "people");
    assertThat(answers("n1.db")).isEqualTo(answers("plain.db")).isEqualTo(answers("n2.db"));
  }

  /** The origin's thread can get the write lock just after the applier has stored the term. */
  @Test
  void resendLoggedOnAStandby_rollsNothingBack() throws SQLException {
    startResend();
    node(2).propose(EntryBuilder.term(node(2).applier().state().writers(), 2, false));
    logs.commitAll(random);
    node(1).catchUp();
    work(1);
    node(1).store().sendKeyStateIf(() -> true);
    long sent = node(1).applier().state().lastOf(1).maxSeq();
    assertThat(node(1).store().newestSeq()).isEqualTo(sent + 3);
    node(1).store().sendKeyStateIf(() -> false);

    work(1);

    assertThat(node(1).applier().fencing().isDue()).isFalse();
    assertThat(node(1).applier().state().lastOf(1).maxSeq()).isEqualTo(sent + 3);
  }

  @Test
  void rowsOfAllWriters_getTheRowidsOfTheFirstPrimary_once() throws SQLException {
    start();
    for (int id = 1; id <= 2; id++) {
      run(
          "n" + id + ".db",
          List.of(
              "WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < 600) INSERT INTO tags SELECT i || 'of%d', i FROM c"
                  .formatted(id),
              "INSERT INTO people VALUES('of%1$d', %1$d)".formatted(id)));
    }
    for (int i = 0; i < 4; i++) {
      work(1, 2);
    }
    List<String> ofPrimary = answers("n2.db");
    assertThat(answers("n1.db")).isNotEqualTo(ofPrimary);

    elect(2);
    for (int i = 0; i < 6; i++) {
      work(1, 2);
    }
    run(
        "n2.db",
        List.of("INSERT INTO tags VALUES('late', 0)", "DELETE FROM tags WHERE name = 'late'"));
    work(2);
    assertThat(node(1).install(node(2))).isTrue();
    work(1, 2);
    long sent = node(2).applier().rows();
    elect(1);

    assertThat(answers("n1.db")).isEqualTo(answers("n2.db")).isEqualTo(ofPrimary);
    assertThat(node(2).applier().rows()).isEqualTo(sent);
  }
}
