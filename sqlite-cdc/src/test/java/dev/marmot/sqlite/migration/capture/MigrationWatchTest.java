package dev.marmot.sqlite.migration.capture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MigrationWatchTest {
  private static final String[] REBUILD = {
    "CREATE TABLE n(id INTEGER PRIMARY KEY, a, b)",
    "INSERT INTO n SELECT id,a,b FROM t",
    "DROP TABLE t",
    "ALTER TABLE n RENAME TO t"
  };

  @TempDir Path directory;
  private WatchedFile file;

  @BeforeEach
  void open() throws SQLException {
    file =
        new WatchedFile(
            directory,
            "CREATE TABLE t(id INTEGER PRIMARY KEY, a, b)",
            "CREATE TABLE other(k TEXT PRIMARY KEY, v) WITHOUT ROWID",
            "INSERT INTO t VALUES(1,'a','x'),(2,'b','y'),(3,'c','z')");
  }

  @AfterEach
  void close() throws SQLException {
    file.close();
  }

  /** What SQLite counts, so that nothing is missed and little is looked at in vain. */
  @Test
  void cookie_countsStatementsThatChangeTheSchema() throws SQLException {
    assertThat(steps("ALTER TABLE t ADD COLUMN c")).isEqualTo(1);
    assertThat(steps("CREATE TABLE u(a UNIQUE)", "DROP TABLE u")).isEqualTo(2);
    assertThat(steps("VACUUM")).isEqualTo(1);
    assertThat(steps("CREATE INDEX i ON t(a)", "ANALYZE")).isGreaterThan(1);
    assertThat(steps("ANALYZE")).isZero();
    assertThat(steps("PRAGMA user_version=3", "PRAGMA application_id=3")).isZero();
    assertThat(steps("CREATE TEMP TABLE x(a)", "UPDATE t SET a=1")).isZero();
  }

  private long steps(String... statements) throws SQLException {
    long before = Header.read(file.application).cookie();
    file.run(statements);
    return Header.read(file.application).cookie() - before;
  }

  /** It holds the write lock until no reader needs the log, and nobody else could free it then. */
  @Test
  void applicationsCheckpoint_doesNotWaitForThePin() throws SQLException {
    file.run("PRAGMA busy_timeout=20000", "UPDATE t SET a=1");
    assertThat(Statements.number(file.application, "PRAGMA main.wal_checkpoint(TRUNCATE)"))
        .as("gave up waiting")
        .isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"OFF", "ON"})
  @Tag("ci")
  void hooks_logWritesAfterEachAlter(String legacy) throws SQLException {
    file.run("PRAGMA legacy_alter_table=" + legacy);
    for (String alter :
        List.of(
            "RENAME COLUMN a TO x",
            "ADD COLUMN y",
            "DROP COLUMN b",
            "RENAME COLUMN id TO number",
            "RENAME TO u")) {
      String table = alter.endsWith("u") ? "u" : "t";
      file.run("ALTER TABLE t " + alter, "UPDATE " + table + " SET x=x WHERE rowid=2");
      assertThat(file.settle()).hasSize(2).last().isEqualTo(table + ":2");
    }
  }

  @Test
  void headerNumbers_areChangesOfTheirOwn() throws SQLException {
    file.run("PRAGMA user_version=7");
    assertThat(file.settle()).containsExactly("user_version=7");
    file.run("PRAGMA application_id=-5");
    assertThat(file.settle()).containsExactly("application_id=-5");
  }

  @Test
  void vacuumAndAnalyze_areNoChange() throws SQLException {
    file.run("VACUUM", "ANALYZE");
    assertThat(file.watch.settled()).isFalse();
    assertThat(file.settle()).isEmpty();
  }

  @Test
  void columnThatWasDroppedAndAddedAgain_looksTheSame_butItsRowsDiffer() throws SQLException {
    file.run("ALTER TABLE t DROP COLUMN b", "ALTER TABLE t ADD COLUMN b");
    file.run("UPDATE t SET b='y' WHERE id=2");
    assertThat(file.settle()).containsExactly("t:1", "t:2", "t:3");
  }

  /** The application goes on writing while Marmot waits and compares. */
  @Test
  void renamedColumn_isKnown_thoughAFewRowsHaveChanged() throws SQLException {
    file.run(
        "INSERT INTO t(a,b) WITH n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<20)"
            + " SELECT i,i FROM n");
    file.settle();
    file.run("ALTER TABLE t RENAME COLUMN b TO c", "UPDATE t SET c='new' WHERE id IN (2,3)");
    assertThat(file.settle()).containsExactly("alter t b>c", "t:2", "t:3");
  }

  @Test
  void columnThatTakesTheNameOfARenamedOne_isNew() throws SQLException {
    file.run("ALTER TABLE t RENAME COLUMN b TO c", "ALTER TABLE t ADD COLUMN b DEFAULT 1");
    assertThat(file.settle()).containsExactly("alter t b>c +b=1");
  }

  @Test
  void columnsThatSwapTheirNames_sendNoRow() throws SQLException {
    file.run(
        "ALTER TABLE t RENAME a TO x",
        "ALTER TABLE t RENAME b TO a",
        "ALTER TABLE t RENAME x TO b");

    assertThat(file.settle()).containsExactly("alter t a>b b>a");
  }

  @Test
  void columnThatReplacesADroppedOneWhileMarmotIsDown_isNew() throws SQLException {
    file.whileStopped("ALTER TABLE t DROP COLUMN b", "ALTER TABLE t ADD COLUMN c");

    assertThat(file.settle()).containsExactly("alter t -b +c=NULL", "t:1", "t:2", "t:3");
  }

  @Test
  void loneDropWhileMarmotIsDown_sendsNoRow() throws SQLException {
    file.whileStopped("ALTER TABLE t DROP COLUMN a");

    assertThat(file.settle()).containsExactly("alter t -a");
  }

  @Test
  void rebuild_tellsWhatItChanged_andWhatWasPending() throws SQLException {
    file.run("UPDATE t SET a='pending' WHERE id=1");
    file.run(REBUILD);
    file.run("UPDATE t SET a='unlogged' WHERE id=2", "INSERT INTO t VALUES(4,'new','')");
    file.run("DELETE FROM t WHERE id=3");
    assertThat(file.settle()).containsExactly("alter t", "t:1", "t:2", "t:3", "t:4");
  }

  @Test
  void rowThatANoOpCollidedWith_isSentWhenAMigrationChangesIt() throws SQLException {
    file.run(
        "CREATE TABLE u(id INTEGER PRIMARY KEY, e UNIQUE, v)", "INSERT INTO u VALUES(1,'a',1)");
    file.settle();
    file.run(
        "CREATE TABLE n(id INTEGER PRIMARY KEY, e UNIQUE, v)", "INSERT INTO n VALUES(1,'a',2)");
    file.run(
        "INSERT OR IGNORE INTO u VALUES(2,'a',0)", "DROP TABLE u", "ALTER TABLE n RENAME TO u");
    assertThat(file.settle()).contains("u:1");
  }

  @Test
  void writesAfterARebuild_areLogged() throws SQLException {
    file.run(REBUILD);
    assertThat(file.settle()).containsExactly("alter t");
    file.run("UPDATE t SET a=1 WHERE id=2");
    assertThat(file.settle()).containsExactly("t:2");
  }

  /** The hooks may come before the tool fills its table; then they log each row that it copies. */
  @Test
  void copyThatWasLogged_isNotSent() throws SQLException {
    file.run("CREATE TABLE n(id INTEGER PRIMARY KEY, a, b)");
    file.hook();
    file.run("INSERT INTO n SELECT id,a,b FROM t", "UPDATE n SET a='other' WHERE id=3");
    file.run("DROP TABLE t", "ALTER TABLE n RENAME TO t");
    assertThat(file.settle()).containsExactly("alter t", "t:3");
    file.run("UPDATE t SET a=1 WHERE id=2");
    assertThat(file.settle()).containsExactly("t:2");
  }

  @Test
  void rebuildWhileMarmotWasDown_sendsAllRows() throws SQLException {
    file.run("UPDATE t SET a='pending' WHERE id=1");
    file.news();
    file.whileStopped(REBUILD);
    assertThat(file.settle()).contains("alter t", "t:1", "t:2", "t:3");
  }

  @Test
  void whatIsKnown_outlastsARestart() throws SQLException {
    file.run("ALTER TABLE t ADD COLUMN c DEFAULT 'x'");
    file.settle();
    KnownFile known = file.watch.known();
    file.whileStopped("UPDATE t SET a=1");
    assertThat(file.watch.settled()).isTrue();
    assertThat(file.watch.known()).isEqualTo(known);
    assertThat(known.pending()).hasSize(1);
  }

  /** Not replicated any more is not the same as gone: others must not drop it. */
  @Test
  void tableThatCannotReplicateAnyMore_staysOnOthers() throws SQLException {
    file.run(
        "CREATE TABLE n(k TEXT PRIMARY KEY, v)",
        "INSERT INTO n VALUES('x',1)",
        "CREATE UNIQUE INDEX r ON n(" + "v,".repeat(200) + "v)");
    file.run("DROP TABLE other", "ALTER TABLE n RENAME TO other");
    assertThat(file.settleWithout("other")).isEmpty();
    file.run("DROP INDEX r", "CREATE INDEX i ON other(v)");
    assertThat(file.settle()).containsExactly("alter other", "set index i", "other:x");
  }

  @Test
  void tableWithAnotherKey_isAnotherTable() throws SQLException {
    file.run("CREATE TABLE n(id INTEGER, a PRIMARY KEY, b)", "INSERT INTO n SELECT id,a,b FROM t");
    file.run("DROP TABLE t", "ALTER TABLE n RENAME TO t");
    assertThat(file.settle())
        .containsExactly("drop a table", "create t(id,a,b)", "t:a", "t:b", "t:c");
  }

  @Test
  void tableWithAnotherKeyTypeWhileMarmotIsDown_isAnotherTable() throws SQLException {
    file.whileStopped(
        "CREATE TABLE n(id TEXT NOT NULL PRIMARY KEY, a, b)",
        "INSERT INTO n SELECT * FROM t",
        "DROP TABLE t",
        "ALTER TABLE n RENAME TO t");

    assertThat(file.settle()).contains("drop a table", "create t(id,a,b)");
  }

  @Test
  void keyColumnWithAnotherName_isTheSame() throws SQLException {
    file.run("ALTER TABLE other RENAME COLUMN k TO name", "ALTER TABLE t RENAME id TO number");
    assertThat(file.settle()).containsExactly("alter t id>number", "alter other k>name");
  }

  @Test
  void indexesTriggersAndViews_areToldByText() throws SQLException {
    file.run("CREATE INDEX i ON t(a)", "CREATE VIEW v AS SELECT a FROM t");
    file.run("CREATE TRIGGER g AFTER INSERT ON t BEGIN DELETE FROM other; END");
    assertThat(file.settle()).containsExactly("set index i", "set view v", "set trigger g");
    file.run("DROP INDEX i", "DROP VIEW v", "CREATE VIEW v AS SELECT b FROM t");
    assertThat(file.settle()).containsExactly("drop index i", "set view v");
    file.run("DROP TABLE t");
    assertThat(file.settle()).containsExactly("drop a table");
  }

  @Test
  @Tag("ci")
  void schemaThatKeepsChanging_isTakenAfterAHundredSeconds() throws SQLException {
    for (int i = 0; i < 250; i++) {
      file.run("CREATE TABLE t" + i + "(a)");
      assertThat(file.looksSettledAfter(Duration.ofMillis(400))).isFalse();
    }
    file.run("CREATE TABLE last(a)");
    assertThat(file.looksSettledAfter(Duration.ofMillis(400))).isTrue();
    assertThat(file.news()).hasSize(251);
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 1})
  void clockJump_neitherEndsNorProlongsTheWait(int hours) throws SQLException {
    file.run("CREATE INDEX i ON t(a)");
    assertThat(file.looksSettledAfter(Duration.ZERO)).isFalse();
    file.jump = Duration.ofHours(hours);
    assertThat(file.looksSettledAfter(WatchedFile.GAP.dividedBy(2))).isFalse();
    assertThat(file.looksSettledAfter(WatchedFile.GAP)).isTrue();
  }
}
