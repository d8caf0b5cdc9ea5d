package dev.marmot.sqlite.file.triggers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.keys.BlockTable;
import dev.marmot.sqlite.upgrade.FileUpgrade;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Marmot's tables as ORMs need them, in new files and in those of 3d83bddd. */
@Tag("ci")
class OlderTextsTest {
  private static final String TABLE =
      "CREATE TABLE t(a, b, c, e, PRIMARY KEY(a,b,c)) WITHOUT ROWID; CREATE UNIQUE INDEX i ON t(e);";

  /** Tables and key triggers as 3d83bddd wrote them. */
  private static final String RELEASED =
      """
      CREATE TABLE plain(id INTEGER PRIMARY KEY);
      CREATE TABLE __marmot_meta(key TEXT PRIMARY KEY, value);
      CREATE TABLE __marmot_change_log(seq INTEGER PRIMARY KEY, tbl INTEGER, mark INTEGER DEFAULT (random()>>32), k0, k1, k2);
      CREATE TABLE __marmot_guard(x);
      CREATE TABLE __marmot_note(tbl INTEGER, k0, k1, k2);
      CREATE TABLE __marmot_hooks(next_id INTEGER);
      CREATE TRIGGER "__marmot_1_i" AFTER INSERT ON "plain" BEGIN INSERT INTO __marmot_change_log(tbl,k0) VALUES(-1,NEW.rowid); END;
      CREATE TRIGGER "__marmot_1_u" AFTER UPDATE ON "plain" BEGIN INSERT INTO __marmot_change_log(tbl,k0) VALUES(1,NEW.rowid); INSERT INTO __marmot_change_log(tbl,k0) SELECT 1,OLD.rowid WHERE OLD.rowid IS NOT NEW.rowid; END;
      CREATE TRIGGER "__marmot_1_d" AFTER DELETE ON "plain" BEGIN INSERT INTO __marmot_change_log(tbl,k0) VALUES(1,OLD.rowid); END;
      INSERT INTO plain VALUES(1);
      """;

  @TempDir Path directory;

  @Test
  void newFile_hasOnlyTypedColumnsWithoutDefaults() throws SQLException {
    try (TestFile test = TestFile.hooked(directory.resolve("t.db"), TABLE)) {
      FileUpgrade.convert(test.connection);

      assertThat(test.query("SELECT name FROM pragma_table_info('__marmot_note')")).contains("k2");
      assertThat(untypedOrWithDefault(test)).isEmpty();
    }
  }

  @Test
  void releasedFile_isRewritten_andKeepsItsTriggersAndItsLog() throws SQLException {
    try (TestFile test = TestFile.plain(directory.resolve("t.db"), RELEASED)) {
      assertThat(untypedOrWithDefault(test)).hasSize(9);
      List<String> logged = test.query("SELECT seq||' '||mark||' '||k0 FROM __marmot_change_log");

      FileUpgrade.convert(test.connection);

      assertThat(untypedOrWithDefault(test)).isEmpty();
      assertThat(test.install(true).changed()).isFalse();
      assertThat(test.query("SELECT seq||' '||mark||' '||k0 FROM __marmot_change_log"))
          .isEqualTo(logged);
      assertThat(test.logOf("UPDATE plain SET id=2")).containsExactly("plain:2", "plain:1");
      assertThat(test.app("SELECT count(mark) FROM __marmot_change_log; PRAGMA integrity_check"))
          .isEqualTo("2\nok");
    }
  }

  @Test
  void releasedFile_logsTimes_andInventsNoneForItsPendingRows() throws SQLException {
    try (TestFile test = TestFile.plain(directory.resolve("t.db"), RELEASED)) {
      FileUpgrade.convert(test.connection);
      FileUpgrade.convert(test.connection);
      test.execute("UPDATE plain SET id=2");
      test.execute("DELETE FROM plain");
      test.execute("INSERT INTO plain VALUES(3)");

      assertThat(test.query("SELECT typeof(time) FROM __marmot_change_log ORDER BY seq"))
          .containsExactly("null", "real", "real", "real", "real");
    }
  }

  @Test
  void releasedFile_theRewriteIsNotTakenForAMigration() throws SQLException {
    try (TestFile test = TestFile.plain(directory.resolve("t.db"), RELEASED)) {
      Bookkeeping.create(test.connection, new Random(1));
      test.execute(
          "INSERT INTO __marmot_schema(cookie) SELECT schema_version FROM pragma_schema_version");

      FileUpgrade.convert(test.connection);

      assertThat(test.query("SELECT cookie FROM __marmot_schema"))
          .isEqualTo(test.query("PRAGMA schema_version"));
    }
  }

  @Test
  void releasedTriggersForDisplacedRows_areReplacedInPlace() throws SQLException {
    String older =
        Stream.of("q0i", "q0u", "ni", "nu", "nd")
            .map(
                "CREATE TRIGGER __marmot_1_%s AFTER DELETE ON plain BEGIN SELECT 1; END;"
                    ::formatted)
            .collect(Collectors.joining());
    String released =
        RELEASED
            .replace("plain(id INTEGER PRIMARY KEY)", "plain(id INTEGER PRIMARY KEY, e UNIQUE)")
            .replace("plain VALUES(1)", "plain VALUES(1,'a')");
    try (TestFile test = TestFile.plain(directory.resolve("t.db"), released + older)) {
      FileUpgrade.convert(test.connection);

      assertThat(test.install(true).changed()).isFalse();
      assertThat(test.logOf("REPLACE INTO plain VALUES(2,'a')"))
          .containsExactly("plain:1", "plain:2");
    }
  }

  @Test
  void blockTriggersOfFormatSix_areRewrittenInPlace() throws SQLException {
    String released =
        """
        CREATE TABLE "it's"(id INTEGER PRIMARY KEY AuToInCrEmEnT);
        CREATE TABLE __marmot_change_log(seq INTEGER PRIMARY KEY, tbl INTEGER, mark INTEGER, k0 BLOB, k1 BLOB);
        CREATE VIEW __marmot__insert AS SELECT 1 AS tbl,1 AS k,1 AS done;
        CREATE TRIGGER __marmot__log INSTEAD OF INSERT ON __marmot__insert BEGIN SELECT 1; END;
        CREATE TRIGGER "__marmot_1_i" AFTER INSERT ON "it's" BEGIN INSERT INTO __marmot__insert VALUES(1,NEW.rowid,1); END;
        CREATE TRIGGER "__marmot_1_x" BEFORE INSERT ON "it's" BEGIN INSERT INTO __marmot__insert VALUES(1,NEW.rowid,0); END;
        INSERT INTO sqlite_sequence VALUES('it''s', 999);
        """;
    try (TestFile test = TestFile.plain(directory.resolve("t.db"), released)) {
      BlockTable.create(test.connection);
      test.execute(
          "INSERT INTO __marmot__block VALUES(1,'it''s',0,0,999,9000,1,1000,0,9000,1,3000,1000)");

      FileUpgrade.convert(test.connection);
      FileUpgrade.convert(test.connection);
      test.execute("INSERT INTO [it's] DEFAULT VALUES");
      test.execute("INSERT INTO [it's] DEFAULT VALUES");

      assertThat(test.query("SELECT k0 FROM __marmot_change_log ORDER BY seq"))
          .containsExactly("1000", "9001");
    }
  }

  private static List<String> untypedOrWithDefault(TestFile test) throws SQLException {
    return test.query(
        """
        SELECT t.name||'.'||c.name FROM sqlite_schema t, pragma_table_info(t.name) c
        WHERE t.name GLOB '__marmot_*'
          AND (c.type NOT IN ('INTEGER','TEXT','BLOB') OR c.dflt_value NOT NULL)
        """);
  }
}
