package dev.marmot.sqlite.control.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.control.doctor.Report.Finding;
import dev.marmot.sqlite.control.doctor.Report.Topic;
import dev.marmot.sqlite.schema.TablePatterns;
import dev.marmot.sqlite.schema.VersionPolicy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ExpressionCheckTest {
  @TempDir Path directory;

  private Report examine(String columns, String index) throws SQLException {
    Path file = directory.resolve("app.db");
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = connection.createStatement()) {
      statement.executeUpdate(
          """
          BEGIN;
          CREATE TABLE t(k TEXT PRIMARY KEY, name TEXT, n INT, round INT, price REAL,
            total DECIMAL(9,2), day DATE, untyped, doc TEXT %s);
          INSERT INTO t(k,name,day,untyped,doc)
            VALUES('a','1.5','2020-01-01',0.1,'{"x":0.1,"s":"a"}'), ('b',0,0,0,'not JSON');
          DELETE FROM t WHERE k='b' AND %s;
          CREATE INDEX i ON t%s;
          COMMIT"""
              .formatted(columns, index.contains("json_valid") ? "0" : "1", index));
    }
    VersionPolicy.choose(file, Optional.of(true));
    return new Doctor(TablePatterns.NONE, false).examine(file);
  }

  private List<String> found(String columns, String index) throws SQLException {
    return examine(columns, index).findings().stream()
        .filter(finding -> finding.topic() == Topic.VERSION)
        .map(Finding::what)
        .map(
            what ->
                what.replace("can differ between SQLite versions: it ", "").split(", so ", 2)[0])
        .toList();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      textBlock =
          """
          (n, ROUND(price,2) DESC);                calls round()
          (n) WHERE ln(price)>1;                   calls ln()
          (name||' '||total);                      converts a REAL value to text
          (CAST("price" AS VARCHAR(9)));           converts a REAL value to text
          (printf('%s',n/3.0));                    converts a REAL value to text
          (n) WHERE price LIKE '%5';               converts a REAL value to text
          (lower(untyped));                        converts a REAL value to text
          (doc->>'x');                             converts text to a REAL value
          (doc->>'x') WHERE json_valid(doc);       converts text to a REAL value
          (CAST(name AS REAL));                    converts text to a REAL value
          """)
  void index_thatDependsOnTheVersion_isNamed(String index, String cause) throws SQLException {
    assertThat(found("", index)).containsExactly("its index i " + cause);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "(price, round)",
        "(price*n+0.5) WHERE price>0",
        "(lower(name), price)",
        "(name||'price 1.5'||n)",
        "(substr(day,1,4))",
        "(json_extract(doc,'$.s')) WHERE json_valid(doc)",
        "(CAST(n AS REAL))"
      })
  void index_thatIsExact_isNotNamed(String index) throws SQLException {
    assertThat(found("", index)).isEmpty();
  }

  @Test
  void generatedColumn_isNamedWhereItsValueIsStored() throws SQLException {
    String columns =
        ", label TEXT AS (price) STORED, shown AS (round(price)), indexed_ AS (shown+1),"
            + " once AS (exp(n)) UNIQUE, exact AS (price*n) STORED";

    assertThat(found(columns, "(indexed_)"))
        .containsExactly(
            "its column label converts a REAL value to text",
            "its column once calls exp()",
            "its index i calls round()");
  }

  @Test
  void verdict_namesTheIndex() throws SQLException {
    assertThat(FileVerdict.of("app.db", examine("", "(round(price,2))")).lines())
        .anyMatch(line -> line.startsWith("Warning, table t: its index i can differ between"));
  }
}
