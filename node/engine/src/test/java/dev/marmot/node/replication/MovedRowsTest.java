package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.Conflict.Reason;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tables without a declared key: of two rows that were given one rowid, both stay. */
class MovedRowsTest {
  private static final String TABLE = "CREATE TABLE t(v)";

  @TempDir Path directory;

  private static void order(Side origin, CapturedChanges changes, List<Side> sides) {
    sides.forEach(side -> side.apply(origin, changes));
  }

  private static void assertSame(List<Side> sides, String query, String expected)
      throws SQLException {
    for (Side side : sides) {
      assertThat(side.query(query)).isEqualTo(expected);
      assertThat(side.query("SELECT rowid,* FROM t ORDER BY rowid"))
          .isEqualTo(sides.get(0).query("SELECT rowid,* FROM t ORDER BY rowid"));
      assertThat(side.query("PRAGMA integrity_check")).isEqualTo("ok");
    }
  }

  @Test
  void insertedOnThreeNodes_allStay_andAreNoConflict() throws SQLException {
    try (Side one = Side.open(directory, 1, TABLE);
        Side two = Side.open(directory, 2, TABLE);
        Side three = Side.open(directory, 3, TABLE)) {
      List<Side> all = List.of(one, two, three);
      for (Side side : all) {
        side.run("INSERT INTO t VALUES('same'),('same')");
      }
      CapturedChanges first = one.capture();
      CapturedChanges second = two.capture();
      CapturedChanges third = three.capture();
      order(one, first, all);
      order(two, second, all);
      order(three, third, all);

      assertSame(all, "SELECT count(*) FROM t", "6");
      assertThat(one.query("SELECT rowid FROM t ORDER BY rowid LIMIT 3")).startsWith("1 2 ");
      assertThat(two.conflicts()).isEmpty();
      assertThat(one.query("SELECT count(*) FROM __marmot_moved WHERE origin>0")).isEqualTo("4");

      two.run("INSERT INTO t VALUES('it has seen the others')");
      order(two, two.capture(), all);
      assertSame(all, "SELECT count(*) FROM t", "7");
      assertThat(one.query("SELECT DISTINCT origin FROM __marmot_moved WHERE origin>0"))
          .isEqualTo("3");
    }
  }

  @Test
  void changedBeforeItsOriginKnowsTheMove_isStillThatRow() throws SQLException {
    try (Side one = Side.open(directory, 1, TABLE);
        Side two = Side.open(directory, 2, TABLE)) {
      List<Side> both = List.of(one, two);
      one.run("INSERT INTO t VALUES('of one')");
      two.run("INSERT INTO t VALUES('of two'),('gone')");
      CapturedChanges first = one.capture();
      CapturedChanges second = two.capture();
      two.run("UPDATE t SET v='sent' WHERE v='of two'", "DELETE FROM t WHERE v='gone'");
      CapturedChanges third = two.store.capture(second.maxSeq(), Side.ALL).orElseThrow();
      two.run("UPDATE t SET v='pending' WHERE v='sent'");
      order(one, first, both);
      assertThat(two.query("SELECT v FROM t")).isEqualTo("pending");
      order(two, second, both);
      assertThat(two.query("SELECT v FROM t ORDER BY v")).isEqualTo("of one pending");
      order(two, third, both);
      assertThat(one.query("SELECT v FROM t ORDER BY v")).isEqualTo("of one sent");
      order(two, two.capture(), both);

      assertSame(both, "SELECT v FROM t ORDER BY v", "of one pending");
      assertThat(one.conflicts()).isEmpty();
      assertThat(two.conflicts()).isEmpty();
    }
  }

  @Test
  void rowidThatTheApplicationGives_movesToo() throws SQLException {
    try (Side one = Side.open(directory, 1, TABLE);
        Side two = Side.open(directory, 2, TABLE)) {
      List<Side> both = List.of(one, two);
      one.run("INSERT INTO t(rowid,v) VALUES(7,'of one')");
      two.run("REPLACE INTO t(rowid,v) VALUES(7,'of two')", "INSERT INTO t VALUES('another')");
      CapturedChanges first = one.capture();
      CapturedChanges second = two.capture();
      order(one, first, both);
      order(two, second, both);

      assertSame(both, "SELECT rowid,v FROM t", "7|of one 8|another 1000000000|of two");
      assertThat(one.conflicts()).isEmpty();
    }
  }

  @Test
  void uniqueColumn_rowsMoveAndCollideByTheOtherRules() throws SQLException {
    String table = "CREATE TABLE t(u UNIQUE, v, w INTEGER UNIQUE)";
    try (Side one = Side.open(directory, 1, table);
        Side two = Side.open(directory, 2, table)) {
      List<Side> both = List.of(one, two);
      String rows = "WITH n(i) AS (VALUES(1) UNION ALL SELECT i+1 FROM n WHERE i<600) ";
      one.run(rows + "INSERT INTO t SELECT 'one'||i, i, i FROM n");
      two.run(rows + "INSERT INTO t SELECT 'two'||i, i, -i FROM n");
      one.run("INSERT INTO t VALUES('both',1,NULL)");
      two.run("INSERT INTO t VALUES('both',2,NULL)");
      CapturedChanges first = one.capture();
      CapturedChanges second = two.capture();
      order(one, first, both);
      order(two, second, both);

      assertSame(both, "SELECT count(*) FROM t", "1201");
      assertSame(both, "SELECT v FROM t WHERE u='both'", "1");
      for (Side side : both) {
        assertThat(side.conflicts())
            .extracting(logged -> logged.conflict().reason())
            .containsExactly(Reason.DISPLACED);
      }
    }
  }

  @Test
  void searchIndex_knowsTheNewRowid() throws SQLException {
    String[] schema = {
      TABLE,
      "CREATE VIRTUAL TABLE f USING fts5(v, content='t')",
      "CREATE TRIGGER ti AFTER INSERT ON t BEGIN"
          + " INSERT INTO f(rowid,v) VALUES(NEW.rowid,NEW.v); END",
      "CREATE TRIGGER td AFTER DELETE ON t BEGIN"
          + " INSERT INTO f(f,rowid,v) VALUES('delete',OLD.rowid,OLD.v); END"
    };
    try (Side one = Side.open(directory, 1, schema);
        Side two = Side.open(directory, 2, schema)) {
      List<Side> both = List.of(one, two);
      one.run("INSERT INTO t VALUES('apple')");
      two.run("INSERT INTO t VALUES('pear')");
      CapturedChanges first = one.capture();
      CapturedChanges second = two.capture();
      order(one, first, both);
      order(two, second, both);

      for (String word : List.of("apple", "pear")) {
        assertSame(both, "SELECT v FROM f WHERE f MATCH '" + word + "'", word);
      }
      for (Side side : both) {
        side.run("INSERT INTO f(f,rank) VALUES('integrity-check',1)");
      }
    }
  }

  @Test
  void movedInASnapshot_whatIsPendingOfItFollows() throws SQLException {
    try (Side one = Side.open(directory, 1, TABLE);
        Side two = Side.open(directory, 2, TABLE)) {
      List<Side> both = List.of(one, two);
      one.run("INSERT INTO t VALUES('same'),('of one')");
      two.run("INSERT INTO t VALUES('same'),('of two'),('gone')");
      CapturedChanges first = one.capture();
      CapturedChanges second = two.capture();
      two.run(
          "UPDATE t SET v='newer' WHERE v='of two'",
          "DELETE FROM t WHERE v='gone'",
          "UPDATE t SET v='same' WHERE v='same'",
          "INSERT INTO t VALUES('newest')");
      order(one, first, List.of(one));
      order(two, second, List.of(one));
      two.install(one);

      assertThat(two.query("SELECT v FROM t ORDER BY v"))
          .isEqualTo("newer newest of one same same");
      order(two, two.capture(), both);
      assertSame(both, "SELECT v FROM t ORDER BY v", "newer newest of one same same");
      assertThat(two.conflicts()).isEmpty();
    }
  }
}
