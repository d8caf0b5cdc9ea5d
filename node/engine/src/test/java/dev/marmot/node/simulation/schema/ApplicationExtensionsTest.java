package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.ddl.state.MissingObjects.Missing;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Schema changes that need a collation, function, tokenizer or module of the application. */
@Tag("ci")
class ApplicationExtensionsTest {
  private static final String SCHEMA =
      "SELECT sql FROM sqlite_schema WHERE name NOT GLOB '*__marmot_*' ORDER BY name";
  private static final String INTEGRITY = "PRAGMA integrity_check";
  private static final String USERS =
      "CREATE TABLE u(id INTEGER PRIMARY KEY, name TEXT); INSERT INTO u VALUES(1,'a'),(2,'b');";
  private static final String REBUILD_P =
      "CREATE TABLE n(id INTEGER PRIMARY KEY, a INT, b TEXT); INSERT INTO n SELECT * FROM p;"
          + " DROP TABLE p; ALTER TABLE n RENAME TO p";

  private PlainFileTrial trial;

  @BeforeEach
  void start(@TempDir Path place) throws SQLException {
    trial = new PlainFileTrial(place);
  }

  @AfterEach
  void stop() throws SQLException {
    trial.close();
  }

  private List<String> missing(int node) {
    return trial.node(node).store().schema().missing().stream()
        .map(Missing::name)
        .sorted()
        .toList();
  }

  @Test
  void columnWithCollation_hasTheAuthorsTextAndRows() throws SQLException {
    trial.node(3).kill();
    trial.step(
        1,
        """
        CREATE TABLE u(id INTEGER PRIMARY KEY, name TEXT CONSTRAINT c COLLATE backwards NOT NULL,
          mail TEXT UNIQUE, code DEFAULT (twice('x')) CHECK(twice(code)<>''));
        INSERT INTO u(id,name,mail) VALUES(1,'a','m1'),(2,'b','m2');
        ALTER TABLE p ADD COLUMN c TEXT COLLATE backwards NOT NULL DEFAULT (twice('d'));
        CREATE VIEW v AS SELECT twice(name) AS t FROM u ORDER BY name;
        CREATE TRIGGER g AFTER UPDATE ON u BEGIN INSERT INTO p(a) VALUES(twice(new.name)); END
        """);
    trial.node(3).start();
    assertThat(trial.node(3).install(trial.node(2))).isTrue();
    trial.step(2, "UPDATE u SET name='c' WHERE id=1; INSERT INTO u VALUES(3,'d','m3','y')");
    trial.step(
        3,
        """
        DROP VIEW v;
        CREATE TABLE n(id INTEGER PRIMARY KEY, mail TEXT, name TEXT COLLATE backwards,
          tag TEXT COLLATE backwards NOT NULL);
        INSERT INTO n SELECT id,mail,name,'t' FROM u; DROP TABLE u; ALTER TABLE n RENAME TO u;
        CREATE INDEX u_mail ON u(mail); DELETE FROM u WHERE id=2
        """);
    String[] checks = {SCHEMA, INTEGRITY, "SELECT * FROM u ORDER BY name", "SELECT * FROM p"};
    trial.assertNodes(checks);
    trial.assertCopies(checks);
    assertThat(missing(2)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"name COLLATE backwards", "twice(name)"})
  void indexThatMarmotCannotBuild_isNamed_andTheRestReplicates(String term) throws SQLException {
    trial.step(1, USERS + "CREATE INDEX plain ON u(name)");
    trial.step(1, "CREATE INDEX own ON u(" + term + "); INSERT INTO p VALUES(1,1,1)");
    assertThat(missing(2)).containsExactly("own");
    assertThat(trial.node(1).store().warnings()).anyMatch(w -> w.startsWith("table u is not"));
    trial.step(2, REBUILD_P + "; ALTER TABLE u ADD COLUMN age DEFAULT 7");
    trial.step(1, "INSERT INTO u VALUES(3,'c',8)");
    trial.assertNodes(
        INTEGRITY, "SELECT * FROM p", SCHEMA.replace("WHERE", "WHERE name<>'own' AND"));

    trial.step(1, "DROP INDEX own");
    trial.assertNodes(SCHEMA, INTEGRITY, "SELECT * FROM u");
    trial.assertCopies(SCHEMA, "SELECT * FROM u");
    assertThat(missing(2)).isEmpty();
  }

  @Test
  void tableThatItsAuthorCannotReplicate_survivesChangesOfOthers() throws SQLException {
    trial.step(1, USERS);
    trial.step(1, "ALTER TABLE u ADD COLUMN d AS (twice(name))");
    trial.step(2, "ALTER TABLE u RENAME TO users; INSERT INTO p VALUES(1,1,1)");
    trial.writeOnly(2, "ALTER TABLE users DROP COLUMN name");
    trial.step(2, REBUILD_P);
    trial.step(1, "CREATE TABLE later(id INTEGER PRIMARY KEY)");
    assertThat(trial.read(1, "SELECT * FROM users")).containsExactly("1|a|aa", "2|b|bb");
    assertThat(trial.read(3, "SELECT * FROM users")).containsExactly("1", "2");
    trial.assertNodes(INTEGRITY, "SELECT * FROM p", "SELECT * FROM later");
  }

  @Test
  void indexThatMeetsANewCollation_isNeverBuiltWithAnotherOne() throws SQLException {
    trial.step(1, USERS);
    trial.writeOnly(2, "CREATE INDEX by_name ON u(name)");
    trial.node(2).look();
    trial.step(
        1,
        "CREATE TABLE n(id INTEGER PRIMARY KEY, name TEXT COLLATE backwards);"
            + " INSERT INTO n SELECT * FROM u; DROP TABLE u; ALTER TABLE n RENAME TO u");
    trial.step(3, "INSERT INTO u VALUES(3,'c')");
    trial.assertNodes(INTEGRITY, "SELECT name FROM u ORDER BY name");
    assertThat(List.of(missing(1), missing(2), missing(3))).containsOnly(List.of("by_name"));
  }

  /** The driver cannot register a tokenizer or module, so the text is edited to name one. */
  @ParameterizedTest
  @ValueSource(strings = {"fts5(name, tokenize=own)", "fts4(name, tokenize=own)", "own(name)"})
  void virtualTableThatCannotBeCreated_isNamed_andWritesGoOn(String module) throws SQLException {
    trial.step(1, USERS);
    trial.writeOnly(
        1,
        """
        CREATE VIRTUAL TABLE f USING %s(name);
        CREATE TRIGGER u_i AFTER INSERT ON u BEGIN INSERT INTO f(name) VALUES(new.name); END;
        PRAGMA writable_schema=ON;
        UPDATE sqlite_schema SET sql='CREATE VIRTUAL TABLE f USING %s' WHERE name='f'
        """
            .formatted(module.startsWith("fts4") ? "fts4" : "fts5", module));
    trial.step(2, REBUILD_P);
    assertThat(missing(2)).contains("f");
    trial.step(2, "INSERT INTO u VALUES(3,'c'); INSERT INTO p VALUES(1,1,1)");
    trial.step(3, "ALTER TABLE p DROP COLUMN b");
    trial.assertNodes("SELECT * FROM p");
    trial.assertCopies("SELECT * FROM p", "SELECT * FROM u");
    assertThat(trial.read(3, "SELECT name FROM u")).containsExactly("a", "b", "c");
    if (module.startsWith("fts5")) {
      assertThat(missing(2)).containsExactly("f", "u_i");
      trial.assertNodes("SELECT * FROM u");
    }
  }
}
