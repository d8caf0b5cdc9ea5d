package dev.marmot.sqlite.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.schema.SchemaText.Kind;
import dev.marmot.sqlite.schema.SchemaText.Row;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SchemaTextTest {
  private Connection file;

  @BeforeEach
  void open() throws SQLException {
    file = DriverManager.getConnection("jdbc:sqlite::memory:");
  }

  @AfterEach
  void close() throws SQLException {
    file.close();
  }

  private void run(String sql) throws SQLException {
    try (Statement statement = file.createStatement()) {
      statement.executeUpdate(sql);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16le", "UTF-16be"})
  void rows_areThoseOfTheFile(String encoding) throws SQLException {
    run("PRAGMA encoding='" + encoding + "'");
    assertThat(SchemaText.of(file).rows()).isEmpty();

    run("CREATE TABLE \"é 😀\"(a UNIQUE); CREATE VIEW \"\" AS SELECT 1");

    assertThat(SchemaText.of(file).rows())
        .containsExactly(
            new Row(Kind.TABLE, "é 😀", "é 😀", "CREATE TABLE \"é 😀\"(a UNIQUE)", false),
            new Row(Kind.INDEX, "sqlite_autoindex_é 😀_1", "é 😀", "", false),
            new Row(Kind.VIEW, "", "", "CREATE VIEW \"\" AS SELECT 1", false));
  }

  @Test
  void schemaThatWasRolledBack_isNotTakenForTheNextOne() throws SQLException {
    run("BEGIN; CREATE TABLE t(a)");
    long version = new SchemaReader().read(file).version();

    run("ROLLBACK; CREATE TABLE t(b)");

    DatabaseSchema schema = new SchemaReader().read(file);
    assertThat(schema.version()).isEqualTo(version);
    assertThat(schema.table("t").orElseThrow().columns()).containsExactly("b");
  }

  @Test
  void moreSchemasThanAreRemembered_areEachReadRight_alsoWhenTheyReturn() throws SQLException {
    int schemas = 1_100;
    for (int i = 0; i < schemas + 10; i++) {
      String column = "c" + i % schemas + "_".repeat(300);
      run(
          "DROP TABLE IF EXISTS t; CREATE TABLE t(%1$s UNIQUE, p REFERENCES t(%1$s))"
              .formatted(column));

      assertThat(new SchemaReader().read(file).table("t").orElseThrow().columns())
          .containsExactly(column, "p");
      assertThat(ForeignKey.all(file)).isEqualTo(ForeignKey.of(file, ""));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 30})
  void foreignKeys_followEachChangeOfAParent(int others) throws SQLException {
    for (int i = 0; i < others; i++) {
      run("CREATE TABLE t%d(p REFERENCES Child(p))".formatted(i));
    }
    for (String change :
        List.of(
            "CREATE TABLE child(p REFERENCES Parent)",
            "CREATE TABLE parent(a PRIMARY KEY)",
            "ALTER TABLE parent RENAME a TO b",
            "ALTER TABLE child ADD q REFERENCES child(p)",
            "DROP TABLE parent",
            "DROP TABLE child; CREATE TABLE child(r)")) {
      run(change);
      assertThat(ForeignKey.all(file)).as(change).isEqualTo(ForeignKey.of(file, ""));
    }
  }
}
