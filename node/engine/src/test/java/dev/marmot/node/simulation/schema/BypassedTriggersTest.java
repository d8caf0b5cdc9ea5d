package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.machine.store.MirrorComparison;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Writes that no trigger has seen. `check merging bypass` makes them in the ways of applications.
 */
final class BypassedTriggersTest {
  private static final String SCHEMA =
      """
      CREATE TABLE t(id INTEGER PRIMARY KEY, name TEXT UNIQUE, content BLOB);
      CREATE TABLE named(k TEXT COLLATE NOCASE PRIMARY KEY, v);
      CREATE TABLE clustered(a, b, v, PRIMARY KEY(a, b DESC)) WITHOUT ROWID;
      CREATE TABLE keyless(a, v);
      WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM s WHERE i<1200) INSERT INTO t SELECT i, 'n' || i, x'0000' FROM s;
      INSERT INTO named VALUES('a', 1), ('b', 0.0); INSERT INTO clustered VALUES(1, 2, 3); INSERT INTO keyless VALUES(1, 2)
      """;
  private static final List<String> TABLES = List.of("t", "named", "clustered", "keyless");

  @SuppressWarnings("NullAway.Init") // set before each test
  private MergingCluster cluster;

  @BeforeEach
  void start(@TempDir Path directory) throws SQLException {
    cluster =
        new MergingCluster(
            directory,
            SCHEMA,
            new Random(1),
            it -> it.withKeyBlocks().withWholeTransactions().merging(true));
  }

  @AfterEach
  void close() throws SQLException {
    cluster.close();
  }

  private void unseen(String script) throws SQLException {
    String newest = read(1, "SELECT ifnull(max(seq), 0) FROM __marmot_change_log");
    Shop.execute(
        cluster.file(1),
        "BEGIN; %s; DELETE FROM __marmot_change_log WHERE seq>%s; COMMIT"
            .formatted(script, newest));
  }

  private String read(int node, String query) throws SQLException {
    return String.join("|", Shop.read(cluster.file(node), query).getFirst());
  }

  private List<List<String>> rows(int node) throws SQLException {
    List<List<String>> rows = new ArrayList<>();
    for (String table : TABLES) {
      rows.addAll(
          Shop.read(
              cluster.file(node), "SELECT '%1$s', * FROM %1$s ORDER BY 2, 3".formatted(table)));
    }
    return rows;
  }

  private MirrorComparison missed() {
    return cluster.node(1).store().missedWrites();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UPDATE t SET content=x'0102' WHERE id=1200",
        "UPDATE t SET name=name || '!'; DELETE FROM t WHERE id=17; INSERT INTO t VALUES(-5, 'n17', NULL)",
        "UPDATE named SET k='A', v=1.0 WHERE k='a'; DELETE FROM named WHERE k='b'",
        "UPDATE clustered SET b=5; UPDATE keyless SET v='2'"
      })
  void difference_replicates(String script) throws SQLException {
    unseen(script);
    List<List<String>> written = rows(1);

    assertThat(missed().compare(() -> true, missed()::send)).isTrue();
    cluster.rest();

    assertThat(cluster.converged(TABLES)).isEqualTo(written);
  }

  @Test
  void renamedTable_isCompared() throws SQLException {
    Shop.execute(
        cluster.file(2), "ALTER TABLE t RENAME TO files; ALTER TABLE files RENAME content TO body");
    cluster.rest();
    unseen("UPDATE files SET body=x'0102' WHERE id=3");

    assertThat(missed().compare(() -> true, missed()::send)).isTrue();
    cluster.rest();

    assertThat(read(3, "SELECT hex(body) FROM files WHERE id=3")).isEqualTo("0102");
    assertThat(cluster.entries()).isEmpty();
  }

  @Test
  void blobWrite_survivesAnotherNodesUpdateOfItsRow() throws SQLException {
    unseen("UPDATE t SET content=x'0102' WHERE id=3");
    Shop.execute(cluster.file(2), "UPDATE t SET name='renamed' WHERE id=3");
    cluster.rest();

    assertThat(read(3, "SELECT name, hex(content) FROM t WHERE id=3")).isEqualTo("renamed|0102");
    assertThat(cluster.converged(TABLES)).isEqualTo(rows(3));
    assertThat(cluster.entries()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 4})
  void blobWrite_survivesTheReturnOfItsOwnRow(int renamed) throws SQLException {
    Shop.execute(cluster.file(2), "UPDATE t SET name='renamed' WHERE id=" + renamed);
    cluster.order(2);
    Shop.execute(cluster.file(1), "UPDATE t SET content=zeroblob(3) WHERE id=3");
    cluster.order(1);
    unseen("UPDATE t SET content=x'010203' WHERE id=3");
    cluster.rest();

    assertThat(
            read(
                3,
                "SELECT hex(content), (SELECT id FROM t WHERE name='renamed') FROM t WHERE id=3"))
        .isEqualTo("010203|" + renamed);
    assertThat(cluster.converged(TABLES)).isEqualTo(rows(3));
    assertThat(cluster.entries()).isEmpty();
  }

  @Test
  void lostPages_getTheMirrorsRowsAndAreLogged() throws SQLException {
    List<List<String>> ordered = rows(1);
    unseen(
        "DELETE FROM t WHERE id=1; UPDATE t SET name='n1' WHERE id=1100; UPDATE t SET content=NULL WHERE id BETWEEN 2 AND 700; INSERT INTO keyless VALUES(7, 7)");

    assertThat(missed().compare(() -> true, found -> missed().restore(found, 1))).isTrue();
    cluster.rest();

    assertThat(cluster.converged(TABLES)).isEqualTo(ordered);
    assertThat(cluster.entries()).hasSize(701);
  }
}
