package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.content.Reading;
import dev.marmot.sqlite.file.search.IndexDigest;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Migrations that create, fill and refill full-text and R-Tree indexes, against a plain file. */
@Tag("slow")
class SearchIndexesTest {
  private static final String POSTS =
      "CREATE TABLE t(id INTEGER PRIMARY KEY, title TEXT, body TEXT, shown INT);" + posts(1, 12);

  /** Indexes that triggers keep: what is declared, the trigger's condition, how a row leaves. */
  private static final String KEPT =
      kept("contentless", "fts5(title, body, content='')", "1", true)
          + kept("deletable", "fts5(title, body, content='', contentless_delete=1)", "1", false)
          + kept("own", "fts5(title, body, tokenize=porter)", "1", false)
          + kept("external", "fts5(title, body, content=t, content_rowid=id)", "1", true)
          + "CREATE VIEW v AS SELECT id, title, body FROM t WHERE shown;"
          + kept("viewed", "fts5(title, body, content=v, content_rowid=id)", "%s.shown", true)
          + kept("filtered", "fts5(title, body, content=t, content_rowid=id)", "%s.shown", true)
          + kept("four", "fts4(title, body)", "1", false)
          + kept("four_external", "fts4(title, body, content=t)", "%s.shown", false)
          + """
          INSERT INTO own(own, rank) VALUES('rank', 'bm25(10.0, 1.0)');
          CREATE VIRTUAL TABLE box USING rtree(id, low, high, +label);
          INSERT INTO box SELECT id, id, id+2, title FROM t;
          CREATE TRIGGER box_i AFTER INSERT ON t BEGIN
            INSERT INTO box VALUES(new.id, new.id, new.id+2, new.title); END;
          CREATE TRIGGER box_d AFTER DELETE ON t BEGIN DELETE FROM box WHERE id=old.id; END;
          """;

  private static final String[] SEARCHES =
      Stream.concat(
              Stream.of("contentless", "deletable", "own", "external", "viewed", "filtered")
                  .map(f -> "SELECT rowid, rank FROM " + f + "('red OR cat') ORDER BY 1"),
              Stream.of(
                  "SELECT rowid FROM four WHERE four MATCH 'red' ORDER BY 1",
                  "SELECT rowid FROM four_external WHERE four_external MATCH 'red' ORDER BY 1",
                  "SELECT * FROM box WHERE high>3 ORDER BY 1"))
          .toArray(String[]::new);

  /** Indexes that nothing but the migration's own statements can give. */
  private static final String FILLED =
      """
      CREATE VIRTUAL TABLE a USING fts5(body); INSERT INTO a SELECT upper(body) FROM t WHERE id>3;
      INSERT INTO a(a, rank) VALUES('rank', 'bm25(3.0)');
      CREATE VIRTUAL TABLE b USING fts5(body, content='');
      INSERT INTO b(rowid, body) SELECT id, title||' '||body FROM t;
      CREATE VIRTUAL TABLE c USING fts5(body, content=t, content_rowid=id);
      INSERT INTO c(rowid, body) SELECT id, body FROM t WHERE shown;
      CREATE VIRTUAL TABLE d USING fts4(body, content=''); INSERT INTO d(docid, body) VALUES(7, 'red');
      CREATE VIRTUAL TABLE e USING rtree(id, low, high); INSERT INTO e SELECT id, -id, id FROM t;
      CREATE VIRTUAL TABLE g USING fts5(body, content=t, content_rowid=id);
      INSERT INTO g(g) VALUES('rebuild');
      """;

  private static final String[] FILLED_SEARCHES = {
    "SELECT rowid, body, rank FROM a('red') ORDER BY 1",
    "SELECT rowid, rank FROM b('cat') ORDER BY 1",
    "SELECT rowid, body FROM c('red') ORDER BY 1",
    "SELECT docid FROM d WHERE d MATCH 'red'",
    "SELECT * FROM e WHERE high>3 ORDER BY 1",
    "SELECT rowid, rank FROM g('red') ORDER BY 1"
  };

  private PlainFileTrial trial;

  private static String posts(int from, int to) {
    return """
        WITH RECURSIVE s(i) AS (SELECT %d UNION ALL SELECT i+1 FROM s WHERE i<%d) INSERT INTO t
        SELECT i, iif(i%%3, 'dog', 'cat'), iif(i%%4, 'red fox ', 'blue ')||(i%%10), i%%2 FROM s;
        """
        .formatted(from, to);
  }

  private static String kept(String name, String module, String when, boolean deleteCommand) {
    return """
        CREATE VIRTUAL TABLE %1$s USING %2$s;
        INSERT INTO %1$s(rowid, title, body) SELECT id, title, body FROM t WHERE %3$s;
        """
            .formatted(name, module, when.formatted("t"))
        + triggers(name, when, deleteCommand);
  }

  private static String triggers(String name, String when, boolean deleteCommand) {
    return """
        CREATE TRIGGER %1$s_i AFTER INSERT ON t WHEN %2$s BEGIN
          INSERT INTO %1$s(rowid, title, body) VALUES(new.id, new.title, new.body); END;
        CREATE TRIGGER %1$s_d BEFORE DELETE ON t WHEN %3$s BEGIN %4$s; END;
        """
        .formatted(
            name,
            when.formatted("new"),
            when.formatted("old"),
            (deleteCommand
                    ? "INSERT INTO %1$s(%1$s, rowid, title, body)"
                        + " VALUES('delete', old.id, old.title, old.body)"
                    : "DELETE FROM %1$s WHERE rowid=old.id")
                .formatted(name));
  }

  @BeforeEach
  void start(@TempDir Path place) throws SQLException {
    trial = new PlainFileTrial(place);
    trial.step(1, POSTS);
  }

  @AfterEach
  void stop() throws SQLException {
    trial.close();
  }

  private List<String> warnings(int node) {
    return trial.node(node).store().warnings().stream()
        .filter(warning -> warning.contains("search index"))
        .toList();
  }

  private Map<String, IndexDigest> digests(int node) {
    try (Reading reading = trial.node(node).store().openRead()) {
      var unused = reading.hashes(reading.undecided());
      return reading.indexes();
    }
  }

  private void assertAllAgree() {
    assertThat(digests(1).values()).isNotEmpty().allMatch(digest -> digest.problem().isEmpty());
    for (int node = 1; node <= 3; node++) {
      assertThat(digests(node)).as("node " + node).isEqualTo(digests(1));
      assertThat(warnings(node)).as("node " + node).isEmpty();
    }
  }

  @Test
  void everyKind_givesTheAuthorsResults_alsoBySnapshot() throws SQLException {
    trial.node(3).kill();
    trial.step(1, "UPDATE t SET body='red cat' WHERE id=4;" + posts(20, 22) + KEPT + FILLED);
    trial.node(3).start();
    assertThat(trial.node(3).install(trial.node(2))).isTrue();
    trial.assertNodes(SEARCHES);
    trial.assertNodes(FILLED_SEARCHES);
    assertAllAgree();

    trial.step(2, "DELETE FROM t WHERE id=4");
    trial.step(3, "DELETE FROM t WHERE id=8;" + posts(30, 33));
    trial.assertNodes(SEARCHES);
    trial.assertCopies(
        Stream.of(SEARCHES, FILLED_SEARCHES).flatMap(Stream::of).toArray(String[]::new));
    assertAllAgree();
  }

  @Test
  void rowsInSeveralChangeSets_areIndexedOnce() throws SQLException {
    trial.step(
        1,
        "UPDATE t SET body='red cat' WHERE id<9;"
            + posts(20, 20 + 2 * MigratingNode.MANY_ROWS)
            + KEPT
            + FILLED);
    trial.assertNodes(SEARCHES);
    trial.assertNodes(FILLED_SEARCHES);
    trial.assertCopies(FILLED_SEARCHES);
    assertAllAgree();
  }

  @Test
  void rowsThatTheAuthorHadNotSeen_areIndexedEverywhere() throws SQLException {
    trial.write(2, posts(50, 53) + "DELETE FROM t WHERE id=1");
    trial.step(1, KEPT);
    trial.assertNodes(SEARCHES);
    assertAllAgree();
  }

  @Test
  void rebuiltTable_hasItsRefilledIndex() throws SQLException {
    trial.step(1, kept("f", "fts5(title, body, content='')", "1", true));
    trial.step(
        1,
        """
        CREATE TABLE n(id INTEGER PRIMARY KEY, title TEXT DEFAULT 'cat', body TEXT);
        INSERT INTO n(id, body) SELECT id, replace(body, 'blue', 'red') FROM t WHERE id<>2;
        DROP TABLE t; ALTER TABLE n RENAME TO t; INSERT INTO f(f) VALUES('delete-all');
        INSERT INTO f(rowid, title, body) SELECT id, title, body FROM t;
        """
            + triggers("f", "1", true));
    trial.step(2, "DELETE FROM t WHERE id=4");
    trial.assertNodes("SELECT rowid, rank FROM f('red cat') ORDER BY 1");
    assertAllAgree();
  }

  @Test
  void rowsThatLeaveForAMoment_areIndexedOnce() throws SQLException {
    trial.step(1, KEPT);
    trial.step(
        1,
        "DELETE FROM t WHERE id>10; INSERT INTO t VALUES(11,'cat','red one',1),(12,'cat','two',0);"
            + " CREATE UNIQUE INDEX t_body ON t(body)");
    trial.step(3, "DELETE FROM t WHERE id IN (1, 11)");
    trial.assertNodes(SEARCHES);
    trial.assertCopies(SEARCHES);
    assertAllAgree();
  }

  @Test
  void rowidsThatDifferByNode_findTheSameRows() throws SQLException {
    trial.step(1, "CREATE TABLE k(slug TEXT PRIMARY KEY, body)");
    trial.write(2, "INSERT INTO k VALUES('two', 'blue dog')");
    trial.step(1, "INSERT INTO k VALUES('one', 'red cat')");
    assertThat(trial.read(1, "SELECT slug FROM k WHERE rowid=1")).containsExactly("one");
    assertThat(trial.read(2, "SELECT slug FROM k WHERE rowid=1")).containsExactly("two");
    trial.step(
        1,
        """
        CREATE VIRTUAL TABLE f USING fts5(body, content='');
        INSERT INTO f(rowid, body) SELECT rowid, body FROM k;
        CREATE TRIGGER k_i AFTER INSERT ON k BEGIN
          INSERT INTO f(rowid, body) VALUES(new.rowid, new.body); END
        """);
    trial.assertNodes("SELECT slug FROM f('red') JOIN k ON k.rowid=f.rowid");
    assertAllAgree();
  }

  @Test
  void indexThatCannotBeReproduced_isNamed_untilItIsDropped() throws SQLException {
    trial.write(2, "UPDATE t SET body='other' WHERE id=1");
    trial.step(1, FILLED);
    assertThat(warnings(2)).singleElement().asString().startsWith("search index c differs");
    assertThat(digests(2).get("c")).isNotEqualTo(digests(1).get("c"));
    trial.step(1, "DROP TABLE c");
    assertThat(warnings(2)).isEmpty();
  }

  @Test
  void valuesThatOnlyOneNodeHas_areNeverReplaced() throws SQLException {
    trial.step(1, "CREATE VIRTUAL TABLE f USING fts5(title, body)");
    trial.node(2).store().sendDocuments(false);
    trial.writeOnly(2, "INSERT INTO f(rowid, title) VALUES(99, 'mine')");
    trial.step(
        1,
        "INSERT INTO f(rowid, title, body) SELECT id, title, body FROM t;"
            + triggers("f", "1", false));
    assertThat(trial.node(2).conflicts()).hasSize(1);
    assertThat(trial.read(2, "SELECT title FROM f")).containsExactly("mine");
    assertThat(warnings(2)).singleElement().asString().contains("written it directly");
    assertThat(digests(3)).isEqualTo(digests(1));
  }

  @Test
  void indexThatIsFilledAfterAPause_isFilledEverywhere() throws SQLException {
    trial.step(
        1,
        "CREATE VIRTUAL TABLE f USING fts5(title, body, content='');" + triggers("f", "1", true));
    trial.step(1, "INSERT INTO f(rowid, title, body) SELECT id, title, body FROM t");
    trial.assertNodes("SELECT rowid, rank FROM f('red') ORDER BY 1");
    assertAllAgree();
  }

  @Test
  void digest_tellsDocumentsApart_andLeavesOutPendingRows() throws SQLException {
    trial.step(1, kept("f", "fts5(title, body, content='')", "1", true));
    trial.writeOnly(
        2,
        """
        INSERT INTO f(f, rowid, title, body) SELECT 'delete', id, title, body FROM t WHERE id<3;
        INSERT INTO f(rowid, title, body) SELECT 3-id, title, body FROM t WHERE id<3
        """);
    assertThat(digests(2)).isNotEqualTo(digests(1));
    trial.write(3, posts(20, 20));
    assertThat(Objects.requireNonNull(digests(3).get("f")).problem())
        .contains("rows of table t are not yet replicated");
  }
}
