package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.apply.backup.RestorePlan;
import dev.marmot.sqlite.apply.backup.SchemaRestore;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** After both steps of a reset to a file, the live file equals a plain one that never changed. */
final class SchemaRestoreTest extends WithReplicas {
  private static final String[] BACKUP = {
    "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT, v CHECK(v<>''), w, g AS (v||'!'))",
    "CREATE TABLE line(v)",
    "CREATE TABLE u(k TEXT PRIMARY KEY, mail) WITHOUT ROWID",
    "CREATE UNIQUE INDEX u_mail ON u(mail)",
    "CREATE TABLE doc(id INTEGER PRIMARY KEY, body, extra)",
    "CREATE VIRTUAL TABLE found USING fts5(body)",
    "CREATE TRIGGER i AFTER INSERT ON doc BEGIN"
        + " INSERT INTO found(rowid,body) VALUES(new.id,new.body); END",
    "CREATE TRIGGER d AFTER DELETE ON doc BEGIN DELETE FROM found WHERE rowid=old.id; END",
    "CREATE TRIGGER audit AFTER INSERT ON t BEGIN INSERT INTO line VALUES(new.v); END",
    "CREATE VIEW names AS SELECT v FROM t",
    "INSERT INTO t(v,w) VALUES('a',1),('b',2.0),('c',x'00'),('gone',0)",
    "DELETE FROM t WHERE v='gone'",
    "DELETE FROM line WHERE v='a'",
    "INSERT INTO u VALUES('x','1'),('y','2')",
    "INSERT INTO doc VALUES(1,'green tea',1),(2,'black tea',2)",
    "PRAGMA user_version=1",
  };

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DROP TABLE u; DROP TRIGGER audit; DROP TABLE line",
        "ALTER TABLE t DROP COLUMN w",
        "ALTER TABLE t ADD COLUMN n DEFAULT 5; ALTER TABLE u RENAME COLUMN mail TO email",
        "ALTER TABLE u RENAME TO users; CREATE VIEW u AS SELECT 1",
        "DROP INDEX u_mail; UPDATE u SET mail='1'",
        "CREATE TABLE n(x); INSERT INTO n VALUES(1); CREATE UNIQUE INDEX n_v ON t(v)",
        "DROP VIEW names; CREATE VIEW more AS SELECT 2; PRAGMA user_version=9",
        "CREATE TRIGGER no BEFORE INSERT ON t BEGIN SELECT RAISE(ABORT,'no'); END",
        "ALTER TABLE doc DROP COLUMN extra",
        "DROP TRIGGER i; DROP TRIGGER d; DROP TABLE found",
      })
  void schemaAndRows_comeBack_asTheDryRunSaid(String migration) throws SQLException {
    Replica a = open(1, BACKUP);
    SqliteSnapshot backup = backup(a);
    a.run("DELETE FROM t WHERE v='b'", "DELETE FROM doc WHERE id=1");
    a.run(migration.split("; (?!END)"));
    List<String> before = contents(a.application);
    RestorePlan dry = SchemaRestore.plan(a.file, backup, TablePatterns.NONE);
    Map<String, Long> dryRows = dry.rows(a.store.restore(backup, true));
    assertThat(contents(a.application)).isEqualTo(before);

    RestorePlan done = SchemaRestore.run(a.file, backup, TablePatterns.NONE, Set.of());
    Map<String, Long> rows = done.rows(a.store.restore(backup, false));

    assertThat(done.changes()).isNotEmpty().isEqualTo(dry.changes());
    assertThat(rows).isEqualTo(dryRows);
    try (Connection plain = DriverManager.getConnection("jdbc:sqlite::memory:")) {
      for (String sql : BACKUP) {
        Statements.execute(plain, sql);
      }
      assertThat(contents(a.application)).isEqualTo(contents(plain));
    }
    assertThat(a.query("SELECT rowid FROM found('tea')")).isEqualTo("1\n2");
    assertThat(a.query("SELECT rowid FROM line")).isEqualTo("2\n3\n4");
    assertThat(a.query("SELECT seq FROM sqlite_sequence")).isEqualTo("4");
    assertThat(SchemaRestore.plan(a.file, backup, TablePatterns.NONE).changes()).isEmpty();
  }

  @Test
  void theDryRun_namesEachChange_andCountsDroppedTables() throws SQLException {
    Replica a = open(1, BACKUP);
    SqliteSnapshot backup = backup(a);
    a.run("DROP TABLE u", "CREATE TABLE n AS SELECT 1", "PRAGMA user_version=2");
    RestorePlan plan = SchemaRestore.plan(a.file, backup, TablePatterns.NONE);
    assertThat(plan.changes())
        .containsExactly(
            "drop table n", "create table u", "create index u_mail", "set user_version to 1");
    assertThat(plan.rows(Map.of())).isEqualTo(Map.of("n", 1L, "u", 2L));
  }

  @Test
  void rowsAlone_areRefused_whenATableHasNoPlace() throws SQLException {
    Replica a = open(1, BACKUP);
    SqliteSnapshot backup = backup(a);
    a.run("DROP TABLE u");
    assertThatThrownBy(() -> a.store.restore(backup, false))
        .hasMessageContaining("cannot restore table u");
  }

  private SqliteSnapshot backup(Replica replica) throws SQLException {
    Path copy = directory.resolve("copy.db");
    replica.run("backup to '" + copy + "'");
    return SqliteSnapshot.ofCopy(copy);
  }

  /** All texts, the user version, and each value with its storage class. */
  private static List<String> contents(Connection file) throws SQLException {
    String own =
        " FROM sqlite_schema WHERE name NOT GLOB '*__marmot_*' AND name NOT GLOB 'found_*'";
    List<String> lines = texts(file, "SELECT sql" + own + " AND sql NOT NULL ORDER BY name");
    lines.addAll(texts(file, "SELECT ''||user_version FROM pragma_user_version"));
    for (String table : texts(file, "SELECT name" + own + " AND type='table' ORDER BY name")) {
      String values =
          String.join(
              "||",
              texts(
                  file, "SELECT 'quote(\"'||name||'\")' FROM pragma_table_info('" + table + "')"));
      lines.addAll(texts(file, "SELECT " + values + " FROM " + Sql.quote(table) + " ORDER BY 1"));
    }
    return lines;
  }

  private static List<String> texts(Connection file, String sql) throws SQLException {
    List<String> found = new ArrayList<>();
    try (Query query = new Query(file, sql)) {
      query.forEach(row -> found.add(row.text(0)));
    }
    return found;
  }
}
