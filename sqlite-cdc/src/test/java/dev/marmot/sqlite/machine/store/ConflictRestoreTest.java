package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A restore destroys nothing: it refuses, or logs what it replaces. */
class ConflictRestoreTest {
  private static final String ALL =
      "SELECT 'user',* FROM user UNION ALL SELECT 'post',* FROM post UNION ALL SELECT 'note',* FROM note ORDER BY 1,2";

  private Replica node;

  @BeforeEach
  void open(@TempDir Path directory) throws SQLException {
    node =
        Replica.open(
            directory,
            1,
            "CREATE TABLE user(id INTEGER PRIMARY KEY, name UNIQUE ON CONFLICT REPLACE, n)",
            "CREATE TABLE post(id INTEGER PRIMARY KEY, user REFERENCES user ON DELETE CASCADE, v)",
            "CREATE TABLE note(k TEXT COLLATE NOCASE PRIMARY KEY, post REFERENCES post ON DELETE SET NULL, v) WITHOUT ROWID");
  }

  @AfterEach
  void close() throws SQLException {
    node.close();
  }

  /** The row that a statement writes. */
  private RowImage written(String sql) throws SQLException {
    node.publish();
    return node.run(sql).capture().orElseThrow().rows().get(0).plain();
  }

  private RowImage ann() throws SQLException {
    return written("INSERT INTO user VALUES(1,'ann',0)");
  }

  private static Conflict lost(RowImage row, Reason reason) {
    return new Conflict(row, 2, 1, 1, reason);
  }

  private static Conflict lostName(RowImage row) {
    RowImage other = row.with(List.of(SqliteValue.Null.NULL, row.values().get(1)));
    return lost(RowPatches.losing(row, other), Reason.OVERWRITTEN);
  }

  private ConflictRestore restores() {
    return node.store.kept().restore(1);
  }

  @CanIgnoreReturnValue
  private List<Long> restore(Conflict entry) {
    return restores().row(entry, true, Optional.empty()).logged();
  }

  /** Restores an entry, and then the entries that this has logged. */
  private void restoreAndUndo(Conflict entry, int replaced, String expected) throws SQLException {
    String before = node.query(ALL);
    List<Long> logged = restore(entry);
    assertThat(node.query(ALL)).isEqualTo(expected);
    assertThat(logged).hasSize(replaced);
    for (long id : logged) {
      Conflict kept = node.store.kept().conflict(id, false).orElseThrow();
      assertThat(kept.isByRestore()).isTrue();
      restore(kept);
    }
    assertThat(node.query(ALL)).isEqualTo(before);
  }

  @Test
  void everyReplacedValue_isLogged_alsoAtOnePosition() throws SQLException {
    Conflict entry = lostName(ann());
    for (String name : List.of("'bea'", "x'00ff'", "NULL", "hex(randomblob(1000000))")) {
      node.run("UPDATE user SET n=7, name=" + name);
      restoreAndUndo(entry, 1, "user|1|ann|7");
    }
  }

  @Test
  void restoreWithoutEffect_logsNothing() throws SQLException {
    assertThat(restore(lostName(ann()))).isEmpty();
  }

  @Test
  void cascadesOfADelete_areLogged() throws SQLException {
    Conflict delete = lost(ann().keyOnly(), Reason.DELETED);
    node.run("INSERT INTO post VALUES(1,1,'a'),(2,1,'b')", "INSERT INTO note VALUES('K',2,'c')");
    restoreAndUndo(delete, 4, "note|K|null|c");
  }

  @Test
  void rowThatAUniqueValueReplaces_isLoggedWithItsChildren() throws SQLException {
    Conflict entry = lost(ann(), Reason.DISPLACED);
    node.run("REPLACE INTO user VALUES(2,'ann',5)", "INSERT INTO post VALUES(1,2,'a')");
    List<Long> logged = restore(entry);
    assertThat(node.query(ALL)).isEqualTo("user|1|ann|0");
    logged.forEach(id -> restore(node.store.kept().conflict(id, false).orElseThrow()));
    assertThat(node.query(ALL)).isEqualTo("post|1|2|a\nuser|2|ann|5");
  }

  @Test
  void rowsThatATriggerChanges_areLogged() throws SQLException {
    node.run(
        "CREATE TRIGGER renamed AFTER UPDATE ON user WHEN NEW.name='ann' BEGIN DELETE FROM post; UPDATE note SET v='reset'; END");
    Conflict entry = lostName(ann());
    node.run(
        "UPDATE user SET name='bea'",
        "INSERT INTO post VALUES(1,1,'a')",
        "INSERT INTO note VALUES('K',NULL,'c')");
    restoreAndUndo(entry, 3, "note|K|null|reset\nuser|1|ann|0");
  }

  @Test
  void writeThatCommitsWhileTheRestoreWaits_isNotReplaced() throws Exception {
    Conflict entry = lostName(ann());
    node.run("UPDATE user SET name='shown'", "BEGIN IMMEDIATE", "UPDATE user SET name='newer'");
    Optional<String> shown = Optional.of(restores().preview(entry).version());
    CompletableFuture<?> restore =
        CompletableFuture.supplyAsync(() -> restores().row(entry, true, shown));
    assertThat(restore).failsWithin(Duration.ofMillis(300));
    assertThat(node.store.kept().newestConflict()).as("the status answers meanwhile").isZero();

    node.run("COMMIT");

    assertThatThrownBy(restore::get).hasMessageContaining("has changed since it was shown");
    assertThat(node.query(ALL)).isEqualTo("user|1|newer|0");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '"',
      value = {
        "UPDATE user SET n=9; true",
        "UPDATE user SET name=name||'x'; false",
        "UPDATE user SET name=CAST(name AS BLOB); false",
        "DELETE FROM user; false"
      })
  void version_coversTheValuesThatARestoreReplaces(String sql, boolean holds) throws SQLException {
    Conflict entry = lostName(ann());
    node.run("UPDATE user SET name=hex(zeroblob(1000000))");
    String version = restores().preview(entry).version();
    node.run(sql);
    assertThat(restores().preview(entry).version().equals(version)).isEqualTo(holds);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '"',
      value = {
        "OVERWRITTEN; SELECT 1; has these values already",
        "RENUMBERED; UPDATE user SET n=1; has a new key",
        "ORPHANED; DELETE FROM user; --force",
        "DISPLACED; REPLACE INTO user VALUES(2,'ann',5); --under-winner",
        "DROPPED; ALTER TABLE user DROP COLUMN n; other columns",
        "DROPPED; DROP TABLE user; table is gone"
      })
  void obstacleOfThePreview_refusesItsVersion(Reason reason, String sql, String obstacle)
      throws SQLException {
    Conflict entry = lost(ann(), reason);
    node.run(sql);
    ConflictRestore.Preview preview = restores().preview(entry);
    assertThat(preview.obstacle().orElseThrow()).contains(obstacle);
    assertThatThrownBy(() -> restores().row(entry, false, Optional.of(preview.version())))
        .hasMessageContaining(obstacle);
  }

  @Test
  void largeRow_isLoggedWhenItIsReplaced() throws SQLException {
    Conflict entry = lost(ann(), Reason.OVERWRITTEN);
    node.run("UPDATE user SET n=zeroblob(9000000)");
    long replaced = restores().row(entry, true, Optional.empty()).logged().getFirst();
    var unused =
        restores()
            .row(node.store.kept().conflict(replaced, false).orElseThrow(), true, Optional.empty());
    assertThat(node.query("SELECT length(n) FROM user")).isEqualTo("9000000");
  }

  @Test
  void childWithoutItsParent_needsForce() throws SQLException {
    Conflict entry = lost(written("INSERT INTO post VALUES(1,9,'a')"), Reason.DELETED);
    node.run("DELETE FROM post");
    assertThat(restores().preview(entry).obstacle().orElseThrow()).contains("in user is gone");
    assertThatThrownBy(() -> restore(entry)).hasMessageContaining("--force");
    assertThat(restores().row(entry, false, Optional.empty()).logged()).isEmpty();
    assertThat(node.query(ALL)).isEqualTo("post|1|9|a");
  }

  @Test
  void cascade_neverReachesAnExcludedTable() throws SQLException {
    node.reopen(
        new StoreOptions(
            "n1",
            TablePatterns.of(List.of("post")),
            100,
            Duration.ofSeconds(1),
            InstantSource.system()));
    Conflict delete = lost(ann().keyOnly(), Reason.DELETED);
    node.run("INSERT INTO post VALUES(1,1,'a')");
    assertThatThrownBy(() -> restore(delete)).hasMessageContaining("--force");
    assertThat(restores().row(delete, false, Optional.empty()).logged()).hasSize(1);
    assertThat(node.query(ALL)).isEqualTo("post|1|1|a");
  }

  @Test
  void foreignKeyThatSqliteCannotEnforce_isIgnored() throws SQLException {
    node.run("CREATE TABLE odd(id INTEGER PRIMARY KEY, n REFERENCES user(n))");
    Conflict delete = lost(ann().keyOnly(), Reason.DELETED);
    restoreAndUndo(delete, 1, "");
  }

  @Test
  void rowThatATriggerDiscards_isNotReportedAsRestored() throws SQLException {
    node.run(
        "CREATE TRIGGER odd BEFORE INSERT ON user WHEN NEW.n IN (SELECT id FROM post) BEGIN SELECT RAISE(IGNORE); END");
    Conflict entry = lost(ann(), Reason.DELETED);
    node.run("DELETE FROM user", "INSERT INTO post VALUES(0,NULL,'a')");
    assertThatThrownBy(() -> restore(entry)).hasMessageContaining("discards it");
  }

  @Test
  void rowOfAFullTextTable_isLogged() throws SQLException {
    node.run(
        "CREATE VIRTUAL TABLE doc USING fts5(body)",
        "INSERT INTO doc(rowid,body) VALUES(1,'newer')");
    TableShape shape =
        new SchemaReader().read(node.application).documents().values().iterator().next().shape();
    List<SqliteValue> key = List.of(new SqliteValue.Int(1));
    List<Long> logged =
        restore(lost(new RowImage(shape, key, List.of(), true, false, 1), Reason.DELETED));
    assertThat(node.query("SELECT body FROM doc")).isEmpty();
    restore(node.store.kept().conflict(logged.get(0), false).orElseThrow());
    assertThat(node.query("SELECT body FROM doc('newer')")).isEqualTo("newer");
  }

  @Test
  void refusalOfTheFile_promisesNoRetry_andLogsNothing() throws SQLException {
    Conflict entry = lostName(ann());
    node.run("UPDATE user SET name='bea'").store.refuseWrites(Optional.of("this is a standby"));
    assertThatThrownBy(() -> restore(entry))
        .hasMessageStartingWith("cannot restore the row: this is a standby; nothing was changed")
        .hasMessageNotContaining("tried again");
    assertThat(node.store.kept().newestConflict()).isZero();
  }
}
