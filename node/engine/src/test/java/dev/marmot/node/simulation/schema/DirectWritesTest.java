package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.backup.SchemaRestore;
import dev.marmot.sqlite.apply.snapshot.Adoption;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.file.content.Reading;
import dev.marmot.sqlite.file.content.TableHash;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Full-text and R-Tree tables that the application writes itself, against a plain file. */
@Tag("slow")
class DirectWritesTest {
  private static final String FIVE = "CREATE VIRTUAL TABLE f USING fts5(a, b, tokenize=trigram)";
  private static final String TEXTS = "SELECT rowid, a FROM f ORDER BY 1";
  private static final String[] SEARCHES = {
    "SELECT rowid, a, typeof(b), b, rank FROM f('red OR cat') ORDER BY 1",
    "SELECT docid, a, b FROM four WHERE four MATCH 'red' AND lang=0 ORDER BY 1",
    "SELECT docid, a, lang FROM four ORDER BY 1",
    "SELECT docid, a, b FROM three WHERE three MATCH 'cat' ORDER BY 1",
    "SELECT * FROM box WHERE high>3 ORDER BY 1",
    "SELECT id, a FROM p ORDER BY 1",
    TEXTS
  };

  @TempDir Path place;
  private PlainFileTrial trial;

  @BeforeEach
  void start() throws SQLException {
    trial = new PlainFileTrial(place);
    trial.step(1, FIVE + "; INSERT INTO f(rowid, a) VALUES(1,'red cat'),(2,'blue dog')");
  }

  @AfterEach
  void stop() throws SQLException {
    trial.close();
  }

  private List<String> lost(int node) {
    return trial.node(node).conflicts().stream()
        .map(LoggedConflict::conflict)
        .map(conflict -> conflict.reason() + " " + text(conflict.losing().values().get(0)))
        .toList();
  }

  private static String text(SqliteValue value) {
    return new String(((SqliteValue.Text) value).bytes(), StandardCharsets.UTF_8);
  }

  private void assertNothingLost() {
    for (int node = 1; node <= 3; node++) {
      assertThat(trial.node(node).conflicts()).as("node " + node).isEmpty();
      assertThat(trial.node(node).store().warnings()).as("node " + node).isEmpty();
    }
  }

  private static String write(Random random) {
    int id = random.nextInt(150) - 10;
    int last = id + (random.nextInt(4) == 0 ? random.nextInt(130) : 0);
    String table = List.of("f", "four", "three", "box").get(random.nextInt(4));
    String text = "'" + List.of("red cat", "red fox", "grey cat").get(random.nextInt(3)) + " '||";
    String where = " WHERE rowid BETWEEN %d AND %d".formatted(id, last);
    String values =
        switch (table) {
          case "box" -> "(id,low,high,a) SELECT i,-0.1*i-1,0.3*i+9," + text + "i";
          case "four" -> "(docid,lang,a) SELECT i,abs(i)%2," + text + "i";
          default -> "(rowid,b,a) SELECT i,iif(i%2,0.5*i,i)," + text + "i";
        };
    return switch (random.nextInt(12)) {
      case 0, 1, 2 -> "DELETE FROM " + table + where;
      case 3, 4 -> "UPDATE " + table + " SET a=" + text + id + where;
      case 5 -> "INSERT INTO f(a) VALUES('red'); INSERT INTO p(a) VALUES(last_insert_rowid())";
      case 6 -> "DROP TABLE f;" + FIVE;
      default ->
          "WITH RECURSIVE s(i) AS (SELECT %d UNION ALL SELECT i+1 FROM s WHERE i<%d) REPLACE INTO %s%s FROM s"
              .formatted(id, last, table, values);
    };
  }

  @Test
  void randomWrites_withRestartsAndSnapshots_giveThePlainFile() throws SQLException {
    Random random = new Random(Integer.getInteger("seed", 1));
    trial.step(
        1,
        """
        CREATE VIRTUAL TABLE four USING fts4(a, b, languageid=lang);
        CREATE VIRTUAL TABLE three USING fts3(a, b);
        CREATE VIRTUAL TABLE box USING rtree(id, low, high, +a)
        """);
    for (int round = 0; round < Integer.getInteger("rounds", 12); round++) {
      int writer = 1 + random.nextInt(2);
      int stopped = random.nextInt(6);
      MigratingNode away = stopped == writer || stopped == 3 ? trial.node(stopped) : null;
      if (away != null) {
        away.kill();
      }
      for (int writes = 1 + random.nextInt(3); writes > 0; writes--) {
        trial.write(writer, write(random));
        if (stopped == 4) {
          trial.node(writer).send(0);
        }
      }
      if (stopped == 3) {
        trial.rest();
      }
      if (away != null) {
        away.start();
      }
      if (stopped == 3) {
        var unused = trial.node(3).install(trial.node(3 - writer));
      }
      trial.rest();
      trial.assertNodes(SEARCHES);
    }
    trial.assertCopies(SEARCHES);
    assertNothingLost();
  }

  @Test
  void document_isCapturedWithTheRowsOfItsTransaction() throws SQLException {
    SqliteReplicaStore store = trial.node(1).store();
    long before = store.newestSeq();
    trial.write(1, "INSERT INTO p(a) VALUES(3); DELETE FROM f WHERE rowid=1");

    assertThat(store.capture(before, new CaptureLimits(100, 1 << 20)).orElseThrow().rows())
        .map(RowImage::table)
        .containsExactly("p", "f");
  }

  @Test
  void renamedOrRedeclaredTable_hasItsDocuments() throws SQLException {
    trial.write(1, "INSERT INTO f(rowid, a) VALUES(3,'red fox')");
    trial.node(1).send(0);
    trial.step(1, "ALTER TABLE f RENAME TO g; CREATE VIRTUAL TABLE f USING fts5(a)");
    trial.assertNodes(TEXTS, "SELECT rowid, a FROM g('red') ORDER BY 1");

    trial.step(2, "DROP TABLE f;" + FIVE + "; INSERT INTO f(rowid, a) VALUES(1,'red cat')");
    trial.assertNodes(TEXTS);
    trial.assertCopies(TEXTS, "SELECT rowid, a FROM g('red') ORDER BY 1");
    assertNothingLost();
  }

  @Test
  void documentOnItsWay_staysOutOfALaterTableOfTheSameText() throws SQLException {
    for (String script : List.of("INSERT INTO f(rowid, a) VALUES(3,'old')", "DROP TABLE f", FIVE)) {
      trial.write(1, script);
      trial.node(1).send(0);
    }
    trial.rest();
    trial.assertNodes(TEXTS);
    assertNothingLost();
  }

  @Test
  void triggersThatComeAndGo_leaveTheAuthorsDocuments() throws SQLException {
    trial.step(
        1,
        """
        DELETE FROM f WHERE rowid=1;
        CREATE TRIGGER p_i AFTER INSERT ON p BEGIN INSERT INTO f(rowid, a) VALUES(new.id, new.a); END;
        INSERT INTO p(id, a) VALUES(7, 'seven')
        """);
    trial.assertNodes(TEXTS);
    trial.step(1, "DROP TRIGGER p_i; DELETE FROM f WHERE rowid=2");
    trial.step(2, "INSERT INTO f(rowid, a) VALUES(8, 'eight')");
    trial.assertNodes(TEXTS);
    assertNothingLost();
  }

  @Test
  void writeThatCaptureHasNotFound_isPendingForTheApplier() throws SQLException {
    trial.node(2).store().sendDocuments(false);
    trial.writeOnly(2, "UPDATE f SET a='later' WHERE rowid=1");
    trial.step(1, "UPDATE f SET a='earlier' WHERE rowid=1");

    for (int node = 1; node <= 3; node++) {
      assertThat(trial.read(node, TEXTS)).containsExactly("1|later", "2|blue dog");
      assertThat(lost(node)).containsExactly("OVERWRITTEN earlier");
    }
  }

  @Test
  void writeThatCaptureHasNotFound_survivesASnapshot() throws SQLException {
    trial.node(3).kill();
    trial.step(1, "UPDATE f SET a='earlier'; INSERT INTO f(rowid, a) VALUES(4,'four')");
    trial.write(3, "REPLACE INTO f(rowid, a) VALUES(1,'later'),(5,'five')");
    trial.node(3).start();
    assertThat(trial.node(3).install(trial.node(1))).isTrue();
    trial.rest();

    trial.assertNodes(TEXTS);
    assertThat(lost(2)).containsExactly("OVERWRITTEN earlier");
  }

  @Test
  void writeThatCaptureHasNotFound_isLeftOutOfASnapshot_andSentEvenIfUndone() throws SQLException {
    SqliteReplicaStore store = trial.node(1).store();
    long before = store.newestSeq();
    trial.write(1, "INSERT INTO f(rowid, a) VALUES(3,'brief')");
    try (StagedReplica staged = store.stage()) {
      trial.write(1, "DELETE FROM f WHERE rowid=3");
      List<RowImage> sent =
          store.capture(before, new CaptureLimits(9, 1 << 20)).orElseThrow().rows();
      assertThat(staged.leftOut()).containsExactly(sent.get(0).keyHash());
    }
  }

  @Test
  void unsentDocumentOfADroppedTable_isInTheConflictLog() throws SQLException {
    trial.node(2).store().sendDocuments(false);
    trial.writeOnly(2, "INSERT INTO f(rowid, a) VALUES(3,'mine')");
    trial.step(1, "DROP TABLE f");

    assertThat(lost(2)).containsExactly("DROPPED mine");
  }

  @Test
  void documentsFromBeforeTheOriginStarted_areSent() throws SQLException {
    trial.node(1).store().sendDocuments(false);
    trial.step(1, "DELETE FROM f WHERE rowid=1; INSERT INTO p(a) VALUES(1)");
    assertThat(trial.read(2, TEXTS)).hasSize(2);

    trial.node(1).store().sendDocuments(true);
    trial.rest();
    trial.assertNodes(TEXTS);
    assertNothingLost();
  }

  @Test
  void restoredBackup_givesItsDocumentsToAllNodes() throws SQLException {
    SqliteReplicaStore store = trial.node(1).store();
    SqliteSnapshot backup;
    try (StagedReplica staged = store.stage()) {
      backup = (SqliteSnapshot) staged.seal();
    }
    for (String change : List.of("DELETE FROM f WHERE rowid=1", "ALTER TABLE f RENAME TO g")) {
      trial.writeOnly(2, "INSERT INTO f(rowid, a) VALUES(3,'later');" + change);
      trial.rest();
      SchemaRestore.run(place.resolve("n1.db"), backup, TablePatterns.NONE, Set.of());
      var unused = store.restore(backup, false);
      trial.rest();
      trial.assertNodes(TEXTS, "SELECT rowid, rank FROM f('red')");
    }
    assertThat(lost(3)).contains("DELETED later");
  }

  @Test
  void adoptedFile_takesTheClustersDocuments_andSendsNone() throws SQLException {
    trial.step(1, "INSERT INTO p(a) VALUES(1)");
    trial.node(3).kill();
    trial.writeOnly(
        3, "DELETE FROM f WHERE rowid=1; REPLACE INTO f(rowid, a) VALUES(2,'x'),(3,'y')");
    assertThat(Adoption.adopt(place.resolve("n3.db"))).isTrue();
    trial.step(1, "INSERT INTO p(a) VALUES(2)");
    trial.node(3).start();
    assertThat(trial.node(3).install(trial.node(1))).isTrue();
    trial.rest();

    trial.assertNodes(TEXTS);
    assertThat(hash(3)).isEqualTo(hash(1));
    assertNothingLost();
  }

  /** Leaves the files as an earlier release would, whose nodes each kept their own documents. */
  private void upgradeAfter(String... writes) throws SQLException {
    for (int node = 1; node <= 3; node++) {
      trial.node(node).kill();
      trial.writeOnly(
          node,
          writes[node - 1]
              + "; DROP TABLE __marmot__document; UPDATE __marmot_schema SET cookie=cookie+1");
      trial.node(node).start();
    }
    trial.rest();
  }

  private TableHash hash(int node) {
    try (Reading reading = trial.node(node).store().openRead()) {
      return Objects.requireNonNull(reading.hashes(reading.undecided()).tables().get("f"));
    }
  }

  @Test
  void documentsFromBeforeAnUpgrade_areSentByTheNodeThatWrites() throws SQLException {
    String own = "REPLACE INTO f(rowid, a) VALUES(1,'new'),(3,'three')";
    upgradeAfter(own, "INSERT INTO f(rowid, a) VALUES(9,'stale')", "DELETE FROM f");
    assertThat(trial.read(3, TEXTS)).isEmpty();
    assertThat(hash(1)).as("nothing to repair by majority").isEqualTo(hash(3));

    trial.node(1).kill();
    trial.step(2, "INSERT INTO p(a) VALUES(1)");
    trial.node(1).start();
    assertThat(trial.node(1).install(trial.node(2))).isTrue();
    trial.step(1, "INSERT INTO f(rowid, a) VALUES(4,'four')");

    List<String> written = List.of("1|new", "2|blue dog", "3|three", "4|four");
    assertThat(trial.read(1, TEXTS)).isEqualTo(written);
    assertThat(trial.read(3, TEXTS)).isEqualTo(written);
    assertThat(trial.read(2, TEXTS)).containsAll(written).contains("9|stale");
    assertThat(lost(2)).containsExactly("OVERWRITTEN red cat");
    assertThat(hash(2)).isEqualTo(hash(1));
  }

  @Test
  void comparison_leavesOutChangedDocuments() throws SQLException {
    assertThat(hash(1).rows()).isEqualTo(2);
    trial.write(1, "UPDATE f SET a='other' WHERE rowid=1");
    try (Reading reading = trial.node(1).store().openRead()) {
      assertThat(reading.undecided()).hasSize(1);
      var unused = reading.hashes(reading.undecided());
      assertThat(Objects.requireNonNull(reading.indexes().get("f")).problem()).isPresent();
    }
  }
}
