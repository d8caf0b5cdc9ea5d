package dev.marmot.sqlite.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.schema.TableSchema.Reference;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Which keys may change, and which columns follow them. */
class ForeignKeysTest {
  private static final String PARENT = "CREATE TABLE p(id INTEGER PRIMARY KEY)";

  private static Map<String, TableSchema> read(String... statements) throws SQLException {
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite::memory:");
        Statement statement = connection.createStatement()) {
      statement.execute("CREATE TABLE " + Sql.KEY_BLOCKS + "(x)"); // several nodes choose keys
      for (String sql : statements) {
        statement.execute(sql);
      }
      TablePatterns excluded = TablePatterns.of(List.of("local_*"));
      return new TreeMap<>(new SchemaReader(excluded).read(connection).tables());
    }
  }

  private static boolean mayMove(String... statements) throws SQLException {
    TableSchema parent = read(statements).get("p");
    return parent != null && parent.movable();
  }

  private static List<Reference> references(TableSchema table) {
    return table.references();
  }

  @Test
  void columns_thatHoldTheKey_directlyOrByWayOfOthers() throws SQLException {
    Map<String, TableSchema> tables =
        read(
            "CREATE TABLE p(id INTEGER PRIMARY KEY, parent REFERENCES P, UNIQUE(parent, id))",
            "CREATE TABLE c(k PRIMARY KEY, \"Of p\" INT REFERENCES p(ID) ON DELETE CASCADE, plain,"
                + " UNIQUE(\"Of p\", k))",
            "CREATE TABLE g(a, b, FOREIGN KEY(a, b) REFERENCES c(\"of P\", k))",
            "CREATE TABLE nowhere(a REFERENCES missing)");

    assertThat(tables.values().stream().map(ForeignKeysTest::references))
        .containsExactly(
            List.of(new Reference("Of p", "p")),
            List.of(new Reference("a", "p")),
            List.of(),
            List.of(new Reference("parent", "p")));
    assertThat(tables.values().stream().filter(TableSchema::movable).map(TableSchema::name))
        .as("g and nowhere declare no key")
        .containsExactly("g", "nowhere", "p");
  }

  @Test
  void key_thatStandsWhereItCannotFollow_stays() throws SQLException {
    assertThat(mayMove(PARENT)).isTrue();
    assertThat(mayMove(PARENT, "CREATE TABLE c(a REFERENCES p)")).isTrue();
    assertThat(mayMove(PARENT, "CREATE TABLE c(a REFERENCES p, b, PRIMARY KEY(b, a))")).isFalse();
    assertThat(mayMove(PARENT, "CREATE TABLE c(a INTEGER PRIMARY KEY REFERENCES p)")).isFalse();
    assertThat(mayMove(PARENT, "CREATE TABLE c(a VARCHAR(9) REFERENCES p)")).isFalse();
    assertThat(mayMove(PARENT, "CREATE TABLE local_c(a REFERENCES p)")).isFalse();
    assertThat(mayMove("CREATE TABLE p(id INTEGER PRIMARY KEY AUTOINCREMENT)")).isTrue();
    assertThat(mayMove("CREATE TABLE p(id INTEGER PRIMARY KEY CHECK(id=1))")).isFalse();
    assertThat(mayMove("CREATE TABLE p(id INTEGER PRIMARY KEY AUTOINCREMENT CHECK(id=1))"))
        .isFalse();
    assertThat(mayMove("CREATE TABLE p(id INT PRIMARY KEY)")).isFalse();
  }
}
