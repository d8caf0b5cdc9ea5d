package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.keys.KeyLayout;
import dev.marmot.sqlite.file.settings.SharedOptions;
import dev.marmot.sqlite.file.triggers.Cleanup;
import dev.marmot.sqlite.schema.Autoincrement;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The keys that applications get on three nodes. */
@Tag("slow")
final class KeyBlocksTest {
  private static final String TABLE =
      "CREATE TABLE k(id INTEGER NOT NULL, v UNIQUE, PRIMARY KEY (id))";

  private static final String FAMILY =
      TABLE
          + "; CREATE TABLE line(id INTEGER PRIMARY KEY, k REFERENCES k, v); CREATE TABLE note(id INTEGER PRIMARY KEY, line REFERENCES line)";
  private static final String OWNERS = "SELECT k.v,line.v FROM line JOIN k ON k.id=line.k";

  @TempDir Path directory;

  @SuppressWarnings("NullAway.Init") // each test starts it with its own rules
  private KeysTrial trial;

  private void start(Rule... leftOut) throws SQLException {
    trial = new KeysTrial(2, directory, Set.of(leftOut), new TreeMap<>());
    trial.rest();
  }

  @AfterEach
  void close() throws SQLException {
    trial.close();
  }

  private void step(int node, String script) throws SQLException {
    Shop.execute(trial.file(node), script);
    trial.rest();
  }

  private long number(int node, String query) throws SQLException {
    return Long.parseLong(Shop.read(trial.file(node), query).get(0).get(0));
  }

  private long insert(int node) throws SQLException {
    return number(node, "INSERT INTO k(v) VALUES(NULL) RETURNING id");
  }

  private String text(int node) throws SQLException {
    return Shop.read(trial.file(node), "SELECT sql FROM sqlite_schema WHERE name='k'")
        .get(0)
        .get(0);
  }

  private static String rows(int count, String into) {
    return "WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM s WHERE i<%d) INSERT OR IGNORE INTO %s FROM s"
        .formatted(count, into);
  }

  private void assertEverywhere(String query, String rows) throws SQLException {
    for (int node = 1; node <= 3; node++) {
      assertThat(Shop.read(trial.file(node), query)).as("node %d", node).hasToString(rows);
    }
  }

  @Test
  void thousandRows_stayInTheBlock_afterSkippedRowsAndWithoutMarmot() throws SQLException {
    start();
    step(1, TABLE + "; INSERT INTO k(v) VALUES('taken')");
    Random random = new Random(1);
    for (int node = 1; node <= 3; node++) {
      trial.node(node).kill();
      for (int i = 0; i < 60; i++) {
        int rows = random.nextBoolean() ? 1_000 : 1 + random.nextInt(1_000);
        String values = List.of("NULL", "'taken'", "iif(i>1,'taken',NULL)").get(random.nextInt(3));
        Shop.execute(trial.file(node), rows(rows, "k(v) SELECT " + values));
      }
      assertThat(
              Shop.read(trial.file(node), "SELECT DISTINCT (id-1)/3000%3+1 FROM k WHERE id>3000"))
          .containsExactly(List.of("" + node));
      assertThat(number(node, "SELECT count(*) FROM sqlite_sequence WHERE name='k'")).isLessThan(3);
    }
  }

  @Test
  void loneWriter_getsRunsOfAThousandKeys_whileOthersUpdateItsRows() throws SQLException {
    start();
    step(1, "CREATE TABLE k(id INTEGER PRIMARY KEY, v)");
    for (int i = 0; i < 5; i++) {
      step(2, "BEGIN;" + "INSERT INTO k(v) VALUES(NULL);".repeat(300) + "COMMIT");
      step(3, "UPDATE k SET v=1 WHERE id=(SELECT max(id) FROM k)");
    }

    assertEverywhere(
        "SELECT min(id),max(id),count(*) FROM k GROUP BY id/3000",
        "[[3001, 4000, 1000], [12001, 12500, 500]]");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void overrunningRows_moveInOrder_andTheOwnerKeepsItsKeys(boolean ownerFirst) throws SQLException {
    start();
    overrun(ownerFirst);
  }

  @Test
  void overrunningRows_withoutTheirRule_areReversed() throws SQLException {
    start(Rule.MOVED_ROWS_ASCEND);
    assertThatThrownBy(() -> overrun(true)).hasMessageContaining("[ann3003, 0], [ann3002, 0]");
  }

  private void overrun(boolean ownerFirst) throws SQLException {
    step(1, "CREATE TABLE k(id INTEGER PRIMARY KEY, v); CREATE TABLE line(k REFERENCES k, v)");
    String children = "; INSERT INTO line SELECT id,v FROM k WHERE id>3000";
    String bulk = rows(3_004, "k(v) SELECT 'ann'||i") + children;
    String single = "INSERT INTO k(v) VALUES('bob')";
    if (!ownerFirst) {
      trial.alone(1, bulk);
      trial.rest(1, 3);
    }
    for (int i = 0; i < 3; i++) {
      trial.alone(2, single + (i == 2 ? children : ""));
    }
    step(1, ownerFirst ? bulk : "SELECT 1");

    assertEverywhere(
        "SELECT v, id<4000 FROM k WHERE id>3000 ORDER BY id",
        "[[bob, 1], [bob, 1], [bob, 1], [ann3004, 1], [ann3001, 0], [ann3002, 0], [ann3003, 0]]");
    assertEverywhere("SELECT count(*) FROM line JOIN k ON k.id=line.k AND k.v=line.v", "[[7]]");
    assertThat(trial.node(3).store().warnings()).singleElement().asString().contains("renumbered");
    assertThat(number(3, "INSERT INTO k(v) VALUES(0) RETURNING id"))
        .isGreaterThan(number(1, "SELECT max(id) FROM k"))
        .isLessThan(KeyLayout.SMALL_FROM / 2);
  }

  @Test
  void rebuiltTable_movesARowUnderAKeyThatItHadPassed() throws SQLException {
    start();
    step(1, "CREATE TABLE k(id INTEGER PRIMARY KEY, v)");
    step(2, "INSERT INTO k(v) VALUES('first')");
    Shop.execute(trial.file(2), "INSERT INTO k(v) VALUES('two')");
    trial.alone(3, "INSERT INTO k(v) VALUES('gone'); DELETE FROM k WHERE v='gone'");
    trial.rest(1, 3);
    step(
        1,
        "BEGIN; CREATE TABLE n(id INTEGER PRIMARY KEY, v); INSERT INTO n SELECT * FROM k; DROP TABLE k; ALTER TABLE n RENAME TO k; COMMIT; INSERT INTO k(v) VALUES('one')");

    assertEverywhere("SELECT v, id=3002 FROM k ORDER BY id", "[[first, 0], [two, 1], [one, 0]]");
  }

  @ParameterizedTest
  @ValueSource(strings = {"CHECK(id=1)", "CHECK(\"ID\" BETWEEN 1 AND 10)", "check (k.id < 100)"})
  void boundedKey_startsAtOneAgain(String check) throws SQLException {
    start();
    step(1, "CREATE TABLE k(id INTEGER PRIMARY KEY " + check + ", v)");
    for (int node = 1; node <= 3; node++) {
      step(node, "BEGIN; DELETE FROM k; INSERT INTO k(v) VALUES(" + node + "); COMMIT");
    }

    assertEverywhere("SELECT * FROM k", "[[1, 3]]");
  }

  @Test
  void otherChecks_keepTheBlocks() throws SQLException {
    start();
    step(
        1,
        "CREATE TABLE k(id INTEGER PRIMARY KEY CHECK(id>0), v, up DEFAULT 1, CHECK(up NOT NULL OR id=1))");

    assertThat(List.of(insert(1), insert(2), insert(3))).containsExactly(1L, 3_001L, 6_001L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void largestPossibleKey_onceDeleted_leavesTheBlocksAsTheyWere(boolean replicated)
      throws SQLException {
    start();
    step(1, TABLE);
    Shop.execute(trial.file(2), "INSERT INTO k VALUES(" + Long.MAX_VALUE + ",'last')");
    if (replicated) {
      trial.rest();
    }
    Shop.execute(trial.file(2), "DELETE FROM k");
    assertThat(insert(2)).isLessThan(10_000);
    trial.rest();
    trial.rest();

    assertThat(List.of(insert(1), insert(2), insert(3)))
        .allMatch(key -> key < 30_000)
        .doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "id INTEGER, v, primary key (id)",
        "\"i d\" integer NOT NULL, v, CONSTRAINT \"p k\" PRIMARY KEY(\"i d\"), UNIQUE(v)",
        "`id` INTEGER, v,\n CONSTRAINT pk PRIMARY KEY ( `id` ) ON CONFLICT FAIL"
      })
  void jdbc_namesTheKeyAsInAPlainFile_alsoAfterARename(String columns) throws SQLException {
    start();
    String rename =
        "ALTER TABLE k RENAME \"%s\" TO n".formatted(columns.contains("i d") ? "i d" : "id");
    try (Connection plain = DriverManager.getConnection("jdbc:sqlite::memory:")) {
      for (String statement : List.of("CREATE TABLE k(" + columns + ")", rename)) {
        Shop.execute(plain, statement);
        step(1, statement);
        assertThat(List.of(key(trial.file(1)), key(trial.file(2)))).containsOnly(key(plain));
        assertThat(Autoincrement.unmarked(text(1)))
            .isNotEqualTo(text(1))
            .isEqualTo(Shop.read(plain, "SELECT sql FROM sqlite_schema").get(0).get(0));
      }
    }
  }

  @Test
  void ownTablesAndViews_declareTheTypeOfEachColumn() throws SQLException {
    start();
    step(1, TABLE);

    assertEverywhere(
        "SELECT s.name,c.name FROM sqlite_schema s,pragma_table_info(s.name) c WHERE s.name GLOB '__marmot*' AND c.type=''",
        "[]");
  }

  private static String key(Connection file) throws SQLException {
    try (ResultSet key = file.getMetaData().getPrimaryKeys(null, null, "k")) {
      assertThat(key.next()).isTrue();
      return key.getString("PK_NAME") + " on " + key.getString("COLUMN_NAME");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void pendingChanges_followAnEvictionInASnapshot_onlyWithTheirRule(boolean kept)
      throws SQLException {
    start(kept ? new Rule[0] : new Rule[] {Rule.INSTALL_EVICTS});
    step(1, FAMILY);
    trial.alone(1, rows(3_001, "k(v) SELECT 'ann'||i"));
    trial.rest(1, 3);
    trial.rest(1, 3);
    assertThat(number(3, "SELECT count(*) FROM k")).isEqualTo(3_001);
    Shop.execute(trial.file(3), "INSERT INTO line(k,v) VALUES(3001,'ann3001')");
    trial.alone(2, "INSERT INTO k(v) VALUES('bob')");
    trial.rest(1, 2);
    assertThat(trial.node(3).install(trial.node(1))).isTrue();
    trial.rest();

    assertEverywhere(OWNERS, kept ? "[[ann3001, ann3001]]" : "[[bob, ann3001]]");
  }

  @Test
  void suppliedMinusOne_isOneRow() throws SQLException {
    start();
    step(1, TABLE);
    Shop.execute(trial.file(1), "INSERT INTO k VALUES(-1,'one')");
    step(2, "INSERT INTO k VALUES(-1,'two')");

    assertEverywhere("SELECT id FROM k", "[[-1]]");
  }

  @ParameterizedTest
  @ValueSource(longs = {10_000, 13_000, 50_000})
  void insertedStartValue_holdsOnAllNodes(long start) throws SQLException {
    start();
    step(1, "CREATE TABLE k(id INTEGER PRIMARY KEY AUTOINCREMENT, v)");
    step(1, "INSERT INTO sqlite_sequence VALUES('k'," + start + ")");
    trial.rest();

    assertThat(List.of(insert(1), insert(2), insert(3))).allMatch(key -> key > start);
  }

  @Test
  void keyReserve_keepsLargeBlocksForLargeKeys_alsoOnANodeThatWasStopped() throws SQLException {
    start();
    step(1, TABLE + "; INSERT INTO k(id) VALUES(1500000000)");
    trial.node(3).kill();
    trial.node(1).changeSettings(new SharedOptions(OptionalInt.of(500), TablePatterns.NONE, 100));
    trial.rest(1, 2);
    Shop.execute(trial.file(3), "INSERT INTO k(v) VALUES(NULL);".repeat(90));
    for (int round = 0; round < 2; round++) {
      for (int node = 1; node <= 2 + round; node++) {
        Shop.execute(trial.file(node), rows(500, "k(v) SELECT NULL"));
      }
      trial.rest(1, 2);
      trial.rest();
    }

    assertEverywhere("SELECT count(*) FROM k", "[[2591]]");
    assertThat(trial.node(3).conflicts()).isEmpty();
    assertThat(trial.node(3).store().options().conflictRows().getAsInt()).isEqualTo(100);
  }

  @Test
  void seeds_getTheKeysOfAPlainFile_alsoAfterAPause() throws SQLException {
    start();
    step(3, TABLE + "; INSERT INTO k(v) VALUES('a'),('b')");
    for (long key = 3; key <= 30; key++) {
      assertThat(insert(3)).isEqualTo(key);
      if (key % 10 == 0) {
        trial.rest();
      }
    }
    assertThat(List.of(insert(1), insert(2))).allMatch(key -> key > 3_000).doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void startValue_holdsOnAllNodes(boolean withTheTable) throws SQLException {
    start();
    assertThat(keysAfterStartValue(withTheTable))
        .allMatch(key -> key > 50_000 && key < 60_000)
        .doesNotHaveDuplicates();
    trial.rest();
    assertThat(trial.node(1).conflicts()).isEmpty();
  }

  @Test
  void startValue_duringAMigrationOfAnotherTable_holdsOnAllNodes() throws SQLException {
    start();
    step(1, TABLE);
    step(
        2,
        "CREATE TABLE other(id INTEGER PRIMARY KEY); UPDATE sqlite_sequence SET seq=50000 WHERE name='k'");
    assertThat(insert(3)).isGreaterThan(50_000);
  }

  @Test
  void startValue_withoutItsRule_staysOnOneNode() throws SQLException {
    start(Rule.USED_KEYS_ARE_SKIPPED);
    assertThat(keysAfterStartValue(false)).anyMatch(key -> key < 50_000);
  }

  private List<Long> keysAfterStartValue(boolean withTheTable) throws SQLException {
    String table = "CREATE TABLE k(id INTEGER PRIMARY KEY AUTOINCREMENT, v)";
    if (withTheTable) {
      step(2, table + "; INSERT INTO sqlite_sequence VALUES('k',50000)");
    } else {
      step(1, table);
      step(2, "UPDATE sqlite_sequence SET seq=50000 WHERE name='k'");
      trial.rest();
    }
    return List.of(insert(1), insert(2), insert(3));
  }

  @ParameterizedTest
  @CsvSource({"1,123", "1,321", "1,13", "1,2", "200,12", "200,321"})
  void largeKeys_leaveRoomForNinetyMillionRows(int batch, String turns) throws SQLException {
    start();
    step(1, TABLE + "; INSERT INTO k(id) VALUES(" + KeyLayout.SMALL_FROM + ")");
    long first = insert(2);
    trial.rest();
    int rounds = batch == 1 ? 12 : 2;
    for (char node : turns.repeat(rounds).toCharArray()) {
      step(node - '0', "BEGIN;" + "INSERT INTO k(v) VALUES(NULL);".repeat(batch) + "COMMIT");
    }
    assertThat(number(1, "SELECT max(id) FROM k") - first)
        .isLessThanOrEqualTo(((1L << 31) - first) / 90_000_000 * batch * rounds * turns.length());
  }

  @Test
  void blocks_holdWithoutMarmot_throughVacuumAndIgnoredInserts() throws SQLException {
    start();
    step(1, TABLE + "; INSERT INTO k(v) VALUES('taken')");
    Set<Long> keys = new HashSet<>();
    for (int node = 1; node <= 3; node++) {
      trial.node(node).kill();
      for (int i = 0; i < 400; i++) {
        assertThat(keys.add(insert(node))).isTrue();
        Shop.execute(
            trial.file(node),
            i == 300
                ? "VACUUM"
                : "INSERT OR IGNORE INTO k(v) VALUES('taken');".repeat(i % 9) + "SELECT 1");
      }
    }
    trial.rest();
    assertThat(number(2, "SELECT sum(id) FROM k WHERE v IS NULL"))
        .isEqualTo(keys.stream().mapToLong(key -> key).sum());
  }

  @Test
  void deletedKeys_areNotGivenAgain_whereverAStatementEnds() throws SQLException {
    start();
    step(1, "CREATE TABLE k(id INTEGER PRIMARY KEY AUTOINCREMENT, v)");
    for (int rows : List.of(1, 998, 1_000, 2_999, 3_001, 8_999, 9_000, 9_001, 9_500, 10_001)) {
      Shop.execute(trial.file(2), rows(rows, "k(v) SELECT 0"));
      long largest = number(2, "SELECT max(id) FROM k");
      Shop.execute(trial.file(2), "DELETE FROM k");
      assertThat(insert(2)).isGreaterThan(largest);
    }
  }

  @Test
  void addedAutoincrement_returnsAfterARebuild_andLeavesWithCleanup() throws SQLException {
    start();
    step(1, TABLE + "; INSERT INTO k(v) VALUES('a')");
    String rebuilt = "CREATE TABLE \"k\"(id INTEGER PRIMARY KEY, v, w)";
    step(
        2,
        "BEGIN; CREATE TABLE n(id INTEGER PRIMARY KEY, v, w); INSERT INTO n SELECT *,1 FROM k; DROP TABLE k; ALTER TABLE n RENAME TO k; COMMIT");
    assertThat(List.of(insert(1), insert(2), insert(3))).doesNotHaveDuplicates();
    assertThat(text(3)).isNotEqualTo(rebuilt);
    trial.rest();
    trial.close();

    Path file = directory.resolve("n3.db");
    var unused = new Cleanup(new DatabaseFile(file, Duration.ofSeconds(1))).run();
    try (Connection plain = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      assertThat(
              Shop.read(
                  plain,
                  "SELECT sql FROM sqlite_schema WHERE name='k' OR instr(sql,'AuTo') OR name GLOB '__marmot*'"))
          .containsExactly(List.of(rebuilt));
      assertThat(Shop.read(plain, "PRAGMA integrity_check")).containsExactly(List.of("ok"));
    }
  }

  @Test
  void insertsRightAfterARebuild_moveAlsoInTheOwnBlock() throws SQLException {
    start();
    step(3, "CREATE TABLE k(id INTEGER PRIMARY KEY, v)");
    step(2, "INSERT INTO k(v) VALUES('first')");
    String insert = rows(40, "k(v) SELECT '%s'");
    trial.alone(2, insert.formatted("bulk"));
    step(
        1,
        "BEGIN; CREATE TABLE n(id INTEGER PRIMARY KEY, v); INSERT INTO n SELECT * FROM k; DROP TABLE k; ALTER TABLE n RENAME TO k; COMMIT; "
            + insert.formatted("rebuilt"));
    for (int node = 1; node <= 3; node++) {
      assertThat(Shop.read(trial.file(node), "SELECT v, count(*) FROM k GROUP BY v"))
          .containsExactly(List.of("bulk", "40"), List.of("first", "1"), List.of("rebuilt", "40"));
    }
  }

  @Test
  void largestPossibleKey_leavesTheChoiceToSqlite() throws SQLException {
    start();
    step(1, TABLE);
    step(1, "INSERT INTO k VALUES(" + Long.MAX_VALUE + ",'last')");
    assertThat(List.of(insert(1), insert(2), insert(3))).doesNotHaveDuplicates();
    assertThat(text(2)).isEqualTo(TABLE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"in flight", "stopped", "changed again"})
  void suppliedKey_insertedTwice_takesTheLaterChildrenToTheConflictLog(String how)
      throws SQLException {
    start();
    insertTwice(how);
    List<String> line = List.of(how.equals("changed again") ? "anne" : "ann", "ann");
    for (int node = 1; node <= 3; node++) {
      assertThat(Shop.read(trial.file(node), OWNERS)).containsExactly(line, line);
      assertThat(Shop.read(trial.file(node), "PRAGMA foreign_key_check")).isEmpty();
    }
    assertThat(trial.node(3).conflicts())
        .filteredOn(it -> it.conflict().reason() == Conflict.Reason.ORPHANED)
        .hasSize(2);
    assertThat(Shop.read(trial.file(3), "SELECT v FROM line WHERE k IS NULL"))
        .containsExactly(List.of("bob"), List.of("bob"));
  }

  private void insertTwice(String how) throws SQLException {
    step(1, FAMILY);
    String order =
        "BEGIN; INSERT INTO k VALUES(7,'%1$s'); INSERT INTO line(k,v) VALUES(7,'%1$s'),(7,'%1$s'); INSERT INTO note(line) VALUES(last_insert_rowid()); COMMIT";
    Shop.execute(trial.file(2), order.formatted("bob"));
    trial.alone(1, order.formatted("ann"));
    if (how.equals("stopped")) {
      trial.node(2).kill();
    } else {
      trial.alone(2, "SELECT 1");
    }
    if (how.equals("changed again")) {
      Shop.execute(trial.file(1), "UPDATE k SET v='anne'");
      trial.node(1).catchUp();
    }
    trial.rest();
  }

  @Test
  void suppliedKey_ofAnUnreferencedTable_isNotSentBackWithAnOlderValue() throws SQLException {
    start();
    step(1, "CREATE TABLE lone(id INTEGER PRIMARY KEY, v)");
    Shop.execute(trial.file(2), "INSERT INTO lone VALUES(7,'bob')");
    trial.alone(1, "INSERT INTO lone VALUES(7,'ann')");
    trial.node(1).catchUp();
    trial.alone(1, "UPDATE lone SET v='anne'");
    trial.node(2).catchUp();
    trial.rest();

    assertThat(Shop.read(trial.file(3), "SELECT v FROM lone")).containsExactly(List.of("anne"));
  }

  @Test
  void row_replacedOnTwoNodes_keepsItsChildren() throws SQLException {
    start();
    step(1, FAMILY + "; INSERT INTO k VALUES(7,'ann'); INSERT INTO line(k,v) VALUES(7,'ann')");
    Shop.execute(trial.file(1), "REPLACE INTO k VALUES(7,'anne')");
    Shop.execute(trial.file(2), "REPLACE INTO k VALUES(7,'anna')");
    trial.alone(1, "SELECT 1");
    trial.rest();
    assertThat(Shop.read(trial.file(3), OWNERS)).containsExactly(List.of("anna", "ann"));
  }

  @Test
  void suppliedKey_isNotRenumbered() throws SQLException {
    start();
    step(1, TABLE);
    Shop.execute(trial.file(1), "INSERT INTO k VALUES(1,'one')");
    step(2, "INSERT INTO k VALUES(1,'two')");
    assertThat(number(3, "SELECT sum(id) FROM k")).isEqualTo(1);
  }
}
