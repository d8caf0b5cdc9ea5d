package dev.marmot.sqlite.migration.apply;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("ci")
class PreparationTest {
  private static final String FILL =
      "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<3000) INSERT INTO t"
          + " SELECT %s,'a'||i,i%%7,'c' FROM n";

  @TempDir private Path directory;

  /** What the application writes while the new table is filled, also to rows that are copied. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "t(id INTEGER PRIMARY KEY AUTOINCREMENT, a TEXT, b INT, c)",
        "t(id TEXT PRIMARY KEY COLLATE NOCASE, a TEXT, b INT, c)",
        "t(id TEXT PRIMARY KEY, a TEXT UNIQUE, b INT, c) WITHOUT ROWID",
        "\"t\" ( id INT, a TEXT, b INT, c, PRIMARY KEY(id, a DESC))"
      })
  void largeTable_isFilledBeforehand_whileTheApplicationWrites(String table) throws Exception {
    String create = "CREATE TABLE " + table + ";;CREATE INDEX t_b ON t(b);;";
    try (ConvertedFile file = new ConvertedFile(directory, create)) {
      file.execute(FILL.formatted("i"));
      file.prepare(
          "DELETE FROM t WHERE id=5;;UPDATE t SET b=-1 WHERE id=6;;INSERT INTO t"
              + " VALUES(9001,'new',1,2);;REPLACE INTO t VALUES(7,'a7',99,'r')");
      List<String> rows = List.of("1|a1|1", "6|a6|-1", "7|a7|99", "9001|new|1");
      file.follow("ALTER TABLE t DROP COLUMN c;;CREATE INDEX t_ab ON t(a, b) WHERE b>0");
      assertThat(
              file.query(
                  "SELECT id||'|'||a||'|'||b FROM t WHERE id IN (1,5,6,7,9001)"
                      + " ORDER BY CAST(id AS INT)"))
          .isEqualTo(rows);
      assertThat(file.query("SELECT count(*) FROM t")).containsExactly("3000");
      if (table.contains("AUTOINCREMENT")) {
        assertThat(file.query("SELECT name||seq FROM sqlite_sequence")).containsExactly("t9001");
      }
    }
  }

  @Test
  void largeTable_thatIsDropped_givesItsNameFreeAtOnce() throws Exception {
    try (ConvertedFile file =
        new ConvertedFile(
            directory,
            "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT, a TEXT UNIQUE, b INT, c);;CREATE"
                + " INDEX t_b ON t(b);;CREATE VIEW v AS SELECT a FROM t;;CREATE TABLE s(id INTEGER"
                + " PRIMARY KEY, a);;CREATE TRIGGER g AFTER INSERT ON t BEGIN INSERT INTO s(a)"
                + " VALUES(new.a); END")) {
      file.execute(FILL.formatted("i"));
      file.prepare("INSERT INTO t VALUES(9001,'new',1,2)");
      file.follow("DROP VIEW v;;DROP TABLE t");
      assertThat(file.query("SELECT count(*) FROM s")).containsExactly("3001");
      file.prepare("");
      file.follow(
          "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT, z);;CREATE INDEX t_b ON t(z)");
      file.execute("INSERT INTO t(z) VALUES(1)");
      assertThat(file.query("SELECT id FROM t")).containsExactly("1");
    }
  }

  /** SQLite looks into each of them, and says if a row has no entry or a wrong one. */
  @Test
  void indexes_areFilledInTheirOwnOrder() throws Exception {
    try (ConvertedFile file =
        new ConvertedFile(directory, "CREATE TABLE t(id INTEGER PRIMARY KEY, a TEXT, b INT, c)")) {
      file.execute(FILL.formatted("i"));
      file.prepare("UPDATE t SET a=NULL WHERE id%3=0;;DELETE FROM t WHERE id%7=0");
      file.follow(
          "CREATE INDEX one ON t(a COLLATE NOCASE DESC, b);;CREATE INDEX two ON t(lower(a)) WHERE a"
              + " IS NOT NULL;;CREATE UNIQUE INDEX three ON t(a, id);;CREATE INDEX four ON t(id)");
      assertThat(file.query("SELECT count(*) FROM t INDEXED BY two WHERE a IS NOT NULL"))
          .isEqualTo(file.query("SELECT count(*) FROM t NOT INDEXED WHERE a IS NOT NULL"));
    }
  }

  /** SQLite would refuse to remove a parent whose children are only in a table of Marmot's. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "b INT REFERENCES s, c)",
        "b INT CONSTRAINT k REFERENCES s(id) ON UPDATE SET NULL ON DELETE NO ACTION NOT"
            + " DEFERRABLE INITIALLY IMMEDIATE NOT NULL, c)",
        "b INT, c, CHECK(b>0) FOREIGN KEY(b) REFERENCES s(id) ON DELETE RESTRICT DEFERRABLE, CHECK"
            + " (a>''))",
        "b INT, c, UNIQUE(id, a), CONSTRAINT k FOREIGN KEY(b) REFERENCES s MATCH FULL)"
      })
  void parents_canBeRemoved_whileTablesChange(String columns) throws Exception {
    String remove =
        "PRAGMA foreign_keys=ON;;DELETE FROM t WHERE b=%1$d;;DELETE FROM s WHERE id=%1$d;;PRAGMA"
            + " foreign_keys=OFF";
    try (ConvertedFile file =
        new ConvertedFile(
            directory,
            "CREATE TABLE s(id INTEGER PRIMARY KEY);;CREATE TABLE t(id INTEGER PRIMARY KEY, a TEXT, "
                + columns)) {
      file.execute(
          "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<7) INSERT INTO s"
              + " SELECT i FROM n");
      file.execute(FILL.formatted("i").replace("i%7", "i%7+1"));
      file.prepare(remove.formatted(3));
      file.behind(remove.formatted(5));
      file.follow("ALTER TABLE t DROP COLUMN c;;CREATE INDEX t_b ON t(b)");
      assertThat(file.query("SELECT DISTINCT b FROM t ORDER BY b"))
          .containsExactly("1", "2", "4", "6", "7");
      assertThat(file.query("SELECT count(*) FROM pragma_foreign_key_list('t')"))
          .containsExactly("1");
    }
  }

  @Test
  void rowsWithoutRoom_areLeftToTheConversion() throws Exception {
    try (ConvertedFile file =
        new ConvertedFile(
            directory, "CREATE TABLE t(id INTEGER PRIMARY KEY, a TEXT, b INT, c);;")) {
      file.execute("INSERT INTO t VALUES(1,'x',1,1),(2,'y',1,1),(3,'x',1,1)");
      file.prepare("");
      file.follow("CREATE UNIQUE INDEX t_a ON t(a)");
      assertThat(file.removed).hasSize(1);
      assertThat(file.query("SELECT count(*) FROM t")).containsExactly("2");
    }
  }
}
