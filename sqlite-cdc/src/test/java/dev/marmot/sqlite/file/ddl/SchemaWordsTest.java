package dev.marmot.sqlite.file.ddl;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SchemaWordsTest {
  private SchemaAuthor author;

  @BeforeEach
  void open() throws SQLException {
    author = new SchemaAuthor(1, "CREATE TABLE t(a, b);;CREATE INDEX i ON t(a)");
  }

  @AfterEach
  void close() throws SQLException {
    author.close();
  }

  private String words(String sql, String... renames) throws SQLException {
    FileSchema before = author.schema();
    return SchemaWords.of(author.change(sql, renames), before);
  }

  @Test
  void eachStep_isToldByItsNames() throws SQLException {
    assertThat(words("CREATE TABLE u(x, y);;PRAGMA user_version=2"))
        .isEqualTo("create table u(x, y); user_version=2");
    assertThat(words("ALTER TABLE t ADD c;;ALTER TABLE t RENAME b TO d", "t.d", "b"))
        .isEqualTo("alter table t: rename b to d, add c");
    assertThat(words("DROP INDEX i;;CREATE VIEW v AS SELECT 1"))
        .isEqualTo("drop index i; create view v");
    assertThat(words("DROP VIEW v;;CREATE VIEW v AS SELECT 2")).isEqualTo("change view v");
    assertThat(words("ALTER TABLE u RENAME TO w", "w", "u"))
        .isEqualTo("alter table u: rename to w");
    assertThat(words("DROP TABLE w")).isEqualTo("drop table w");
  }

  @Test
  void manySteps_areCut() throws SQLException {
    String many =
        IntStream.range(0, 400)
            .mapToObj(i -> "CREATE TABLE many" + i + "(x)")
            .collect(Collectors.joining(";;"));
    assertThat(words(many)).hasSizeLessThan(4_100).matches(".*; and \\d+ more");
  }
}
