package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.file.settings.SharedOptions;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Rows keep the ids that their application was told, and the gaps of key blocks do no harm. */
@Tag("ci")
final class StableIdsTest {
  private static final String TABLE = "CREATE TABLE k(id INTEGER PRIMARY KEY, v)";

  @SuppressWarnings("NullAway.Init") // set before each test
  private KeysTrial trial;

  @BeforeEach
  void start(@TempDir Path directory) throws SQLException {
    trial = new KeysTrial(2, directory, Set.of(), new TreeMap<>());
    trial.rest();
  }

  @AfterEach
  void close() throws SQLException {
    trial.close();
  }

  private void step(int node, String script) throws SQLException {
    Shop.execute(trial.file(node), script);
    trial.rest();
    trial.node(node).enlargeBlocks();
    trial.rest();
  }

  private long number(int node, String query) throws SQLException {
    return Long.parseLong(Shop.read(trial.file(node), query).getFirst().getFirst());
  }

  private static String rows(int count) {
    return "WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM s WHERE i<%d) INSERT INTO k(v) SELECT random() FROM s"
        .formatted(count);
  }

  /** All nodes insert so many rows at the same time, five times. */
  private void assertIdsStay(int count) throws SQLException {
    List<List<String>> told = new ArrayList<>();
    for (int round = 0; round < 5; round++) {
      for (int node = 1; node <= 3; node++) {
        told.addAll(Shop.read(trial.file(node), rows(count) + " RETURNING id, v"));
      }
      trial.rest();
    }
    assertThat(new HashSet<>(Shop.read(trial.file(1), "SELECT * FROM k"))).containsAll(told);
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 100})
  void overrun_enlargesTheSmallBlocksOfItsTable(int count) throws SQLException {
    step(1, TABLE + "; CREATE TABLE other(id INTEGER PRIMARY KEY)");
    step(1, "INSERT INTO k(id) VALUES(1000000000); INSERT INTO other VALUES(1000000000)");
    step(2, rows(count));

    assertIdsStay(count);
    assertThat(Shop.read(trial.file(3), "SELECT size FROM __marmot__block WHERE name='other'"))
        .hasToString("[[6]]");
  }

  @Test
  void singleRows_keepTheSmallBlocks() throws SQLException {
    step(1, TABLE + "; INSERT INTO k(id) VALUES(1000000000)");
    step(2, "BEGIN;" + "INSERT INTO k(v) VALUES(NULL);".repeat(50) + "COMMIT");
    assertThat(trial.node(1).store().settings().orElseThrow().reserves()).isEmpty();
  }

  @Test
  void keyAbove32Bits_bringsLargeBlocksBack() throws SQLException {
    step(1, TABLE + "; INSERT INTO k(id) VALUES(1000000000)");
    step(2, "INSERT INTO k(id) VALUES(2147483648)");

    assertIdsStay(100);
  }

  @Test
  void unwrittenTable_skipsNoKeys_whenTheBlocksChange() throws SQLException {
    step(
        1,
        TABLE + "; CREATE TABLE other(id INTEGER PRIMARY KEY); INSERT INTO other DEFAULT VALUES");
    trial.node(1).changeSettings(new SharedOptions(OptionalInt.of(500), TablePatterns.NONE, 100));
    trial.rest();

    assertThat(number(1, "INSERT INTO k(v) VALUES(0) RETURNING id")).isEqualTo(1);
    assertThat(number(2, "INSERT INTO k(v) VALUES(0) RETURNING id")).isEqualTo(1_501);
    assertThat(number(1, "INSERT INTO other DEFAULT VALUES RETURNING id")).isGreaterThan(100_000);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "BEGIN DELETE FROM k WHERE id <= new.id - 5; END",
        "BEGIN DELETE FROM k WHERE new.rowid - \"ID\" >= 5; END",
        "BEGIN DELETE FROM k WHERE id <= (SELECT max(id) FROM k) - 5; END",
        "BEGIN DELETE FROM k WHERE id < (SELECT ifnull(max(k.id), 0) - 4 FROM k); END",
        "WHEN (new.id) % 1 = 0 BEGIN DELETE FROM k WHERE id NOT IN (SELECT id FROM k ORDER BY id DESC LIMIT 5); END"
      })
  void cappedHistory_keepsItsRows_whicheverNodeWrites(String trigger) throws SQLException {
    step(1, TABLE);
    step(2, "CREATE TRIGGER cap AFTER INSERT ON k " + trigger);
    for (int node : List.of(1, 3, 2)) {
      step(node, rows(2));
    }

    assertThat(Shop.read(trial.file(1), "SELECT count(*), max(id)-min(id) FROM k"))
        .hasToString("[[5, 4]]");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "UPDATE k SET v='INV-' || (new.id + 1000) WHERE id=new.id",
        "UPDATE k SET v=v+1 WHERE id=new.id AND (SELECT count(id) FROM k) - 1 > 0",
        "DELETE FROM k WHERE id NOT IN (SELECT id FROM k ORDER BY id DESC LIMIT 5)"
      })
  void triggerThatNeedsNoConsecutiveKeys_keepsTheBlocks(String body) throws SQLException {
    step(1, TABLE + "; CREATE TRIGGER t AFTER INSERT ON k BEGIN " + body + "; END");

    assertThat(number(2, "INSERT INTO k(v) VALUES(0) RETURNING id")).isEqualTo(3_001);
  }
}
