package dev.marmot.sqlite.file.db;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HiddenTriggersTest {
  private static final String SCHEMA =
      "SELECT group_concat(rowid || sql) || (SELECT * FROM pragma_schema_version) FROM sqlite_schema";

  private Connection own;
  private Connection application;
  private HiddenTriggers hidden;
  private String schema;

  @BeforeEach
  void hide(@TempDir Path directory) throws IOException, SQLException {
    DatabaseFile file =
        new DatabaseFile(Files.createFile(directory.resolve("app.db")), Duration.ZERO);
    own = file.connect();
    application = file.connect();
    run(
        application,
        "CREATE TABLE t(v)",
        "CREATE TABLE audit(what)",
        "CREATE TRIGGER [it's] AFTER INSERT ON t BEGIN INSERT INTO audit VALUES('hidden'); END",
        "CREATE TRIGGER shown AFTER INSERT ON t BEGIN INSERT INTO audit VALUES('shown'); END");
    schema = Statements.text(application, SCHEMA).orElseThrow();
    hidden = HiddenTriggers.on(own);
    run(own, "BEGIN IMMEDIATE");
    hidden.hide("it's"::equals);
    run(own, "COMMIT");
  }

  @AfterEach
  void close() throws SQLException {
    own.close();
    application.close();
  }

  private static void run(Connection connection, String... statements) throws SQLException {
    for (String sql : statements) {
      Statements.execute(connection, sql);
    }
  }

  private static String fired(Connection connection) throws SQLException {
    run(connection, "DELETE FROM audit", "INSERT INTO t VALUES(1)");
    return Statements.text(connection, "SELECT group_concat(what ORDER BY what) FROM audit")
        .orElseThrow();
  }

  @Test
  void trigger_staysHiddenThroughTransactions_andOnlyThere() throws SQLException {
    run(own, "BEGIN", "SAVEPOINT s", "INSERT INTO t VALUES(0)", "ROLLBACK TO s", "ROLLBACK");

    assertThat(fired(application)).isEqualTo("hidden,shown");
    assertThat(fired(own)).isEqualTo("shown");
    assertThat(hidden.areHidden()).isTrue();
    assertThat(Statements.text(application, SCHEMA)).hasValue(schema);
  }

  @Test
  void migrationOfTheApplication_isNoticed() throws SQLException {
    run(application, "ALTER TABLE audit RENAME what TO what");

    assertThat(hidden.areHidden()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"DROP TABLE t", "/* SELECT */ DROP TRIGGER IF EXISTS [it's]"})
  void ownChangeOfTheSchema_seesTheTrigger(String sql) throws SQLException {
    run(own, sql);

    assertThat(Statements.text(application, SCHEMA).orElseThrow()).doesNotContain("it's");
    assertThat(hidden.areHidden()).isFalse();
  }

  @Test
  void temporaryObjects_leaveTheTriggerHidden() throws SQLException {
    run(
        own,
        "CREATE TEMP TABLE scratch(x)",
        "CREATE INDEX temp.x ON scratch(x)",
        "DROP TABLE temp.scratch");

    assertThat(hidden.areHidden()).isTrue();
    assertThat(fired(own)).isEqualTo("shown");
  }
}
