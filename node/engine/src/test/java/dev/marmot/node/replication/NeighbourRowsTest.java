package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rows are written several at a time; each fares as if it had been written alone. */
class NeighbourRowsTest {
  private static final String TABLE = "CREATE TABLE t(id INTEGER PRIMARY KEY, v)";

  @TempDir Path directory;

  private static String hundred(String value) {
    return "INSERT INTO t(id, v) WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c)"
        + " SELECT i, %s FROM c LIMIT 100".formatted(value);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        TABLE,
        "CREATE TABLE t(id, v)",
        "CREATE TABLE t(v, id TEXT PRIMARY KEY)",
        "CREATE TABLE t(id INT PRIMARY KEY, v) WITHOUT ROWID"
      })
  void valuesOfAllStorageClasses_arrive(String table) throws SQLException {
    try (Side one = Side.open(directory, 1, table);
        Side two = Side.open(directory, 2, table)) {
      one.run(
          hundred(
              "CASE i % 7 WHEN 0 THEN i WHEN 1 THEN i + 0.5 WHEN 2 THEN 'text' || i"
                  + " WHEN 3 THEN randomblob(i) WHEN 4 THEN zeroblob(2000) WHEN 5 THEN '' END"));
      one.publish(two);
      assertThat(two.query("SELECT count(*) FROM t")).isEqualTo("100");
      assertThat(two.store.digests()).isEqualTo(one.store.digests());

      one.run("UPDATE t SET v = iif(id % 3, typeof(v), NULL)");
      one.publish(two);
      assertThat(two.store.digests()).isEqualTo(one.store.digests());
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE TABLE t(id INTEGER PRIMARY KEY, v INT) STRICT",
        "CREATE TABLE t(id INTEGER PRIMARY KEY, v, w AS (json(v)) STORED)"
      })
  void rowThatIsRefused_isHeld_andThoseAroundItAreStored(String stricter) throws SQLException {
    try (Side one = Side.open(directory, 1, TABLE);
        Side two = Side.open(directory, 2, stricter)) {
      one.run(hundred("iif(i = 30, 'no number', i)"));
      one.publish(two);
      assertThat(two.query("SELECT count(*), sum(v) FROM t")).isEqualTo("99|5020");
      assertThat(two.heldReasons())
          .singleElement()
          .asString()
          .containsAnyOf("cannot store TEXT", "malformed JSON");
    }
  }

  @Test
  void rowUnderTheSameKey_staysIfItIsOrdered_andWhileItIsPending() throws SQLException {
    try (Side one = Side.open(directory, 1, TABLE);
        Side two = Side.open(directory, 2, TABLE)) {
      one.run(hundred("'one'"));
      two.run("INSERT INTO t VALUES(30, 'ordered')");
      two.publish(one);
      two.run("INSERT INTO t VALUES(60, 'pending')");
      one.publish(two);
      assertThat(two.query("SELECT id, v FROM t WHERE v <> 'one'"))
          .isEqualTo("30|ordered 60|pending");
      assertThat(two.query("SELECT count(*) FROM t")).isEqualTo("100");
      assertThat(two.conflicts()).hasSize(1);
    }
  }
}
