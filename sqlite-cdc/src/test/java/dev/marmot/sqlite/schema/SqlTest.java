package dev.marmot.sqlite.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SqlTest {
  private static final String VALUES =
      """
      (NULL),(0),(0.0),(-0.0),(1),(1.0),(1.5),(-1),(-1.0),(9e999),(-9e999),(1e308),(5e-324),
      (9007199254740992),(9007199254740992.0),(9007199254740993),(9223372036854775807),
      (-9223372036854775808),(-9223372036854775808.0),(''),(' '),('0'),('1'),('1.0'),('a'),('A'),(x''),(x'31'),(x'61')""";

  @ParameterizedTest
  @ValueSource(strings = {"", "INTEGER", "REAL", "NUMERIC", "TEXT COLLATE NOCASE", "COLLATE RTRIM"})
  void identical_holdsOnlyForTheSameClassAndBits(String type) throws SQLException {
    try (Connection file = DriverManager.getConnection("jdbc:sqlite::memory:")) {
      for (String table : List.of("a(v " + type + ")", "b(v)")) {
        Statements.execute(file, "CREATE TABLE " + table);
        Statements.execute(file, "INSERT INTO " + table.charAt(0) + " VALUES" + VALUES);
      }
      String sql =
          "SELECT a.v, b.v, %s, %s FROM a, b"
              .formatted(Sql.identical("a.v", "b.v"), Sql.identical("b.v", "a.v"));
      List<List<SqliteValue>> pairs = new ArrayList<>();
      try (Query query = new Query(file, sql)) {
        query.forEach(row -> pairs.add(row.values(0, 4)));
      }

      assertThat(pairs)
          .hasSize(29 * 29)
          .allSatisfy(
              it ->
                  assertThat(it.subList(2, 4))
                      .containsOnly(new SqliteValue.Int(it.get(0).equals(it.get(1)) ? 1 : 0)));
    }
  }
}
