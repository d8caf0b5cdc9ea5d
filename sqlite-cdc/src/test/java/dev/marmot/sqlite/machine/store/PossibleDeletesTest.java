package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A row that a write collided with is sent as a delete if, and only if, the application lost it.
 */
class PossibleDeletesTest {
  private static final String TABLE = "CREATE TABLE t(id INTEGER PRIMARY KEY, u UNIQUE, v)";

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(ints = {1, 12_000})
  void rowThatAnotherNodeDeletesAfterANoOp_isNotSentAsADelete(int rows) throws SQLException {
    try (Pair pair = new Pair(directory, TABLE)) {
      pair.write(fill("INSERT", rows, 0));
      pair.a.run(fill("INSERT OR IGNORE", rows, rows));
      pair.b.run("DELETE FROM t").publish(pair.a);

      assertThat(pair.query("SELECT count(*) FROM t")).isEqualTo("0");
      assertThat(pair.a.capture().orElseThrow().rows()).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 12_000})
  @Tag("ci")
  void displacedRow_isPending_andSentAsADelete(int rows) throws SQLException {
    try (Pair pair = new Pair(directory, TABLE)) {
      pair.write(fill("INSERT", rows, 0));
      pair.a.run(fill("REPLACE", rows, rows), "UPDATE t SET u=-u");
      pair.b.run("UPDATE t SET v='concurrent'").publish(pair.a);
      pair.a.publish(pair.b);

      assertThat(pair.query("SELECT count(*),min(id),count(v) FROM t"))
          .isEqualTo(rows + "|" + (rows + 1) + "|0");
    }
  }

  private static String fill(String verb, int rows, int firstKey) {
    return "%s INTO t(id,u) WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM s WHERE i<%d) SELECT i+%d,i FROM s"
        .formatted(verb, rows, firstKey);
  }
}
