package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Schema changes in random schedules. {@code -Dseed=} runs one again; long runs: {@code
 * scripts/simulate --migrations}.
 */
@Tag("slow")
final class MigrationsTest {
  private static final int FIRST = 35; // in some of these, snapshots are installed
  private static final int SCHEDULES = 8;

  @TempDir Path directory;

  @Test
  void filesEndEqual_andNothingIsLost() throws Exception {
    Long one = Long.getLong("seed");
    if (one != null) {
      run(one);
      return;
    }
    int installs = 0;
    for (int seed = FIRST; seed < FIRST + SCHEDULES; seed++) {
      installs += run(seed).installs();
    }
    assertThat(installs).isPositive();
  }

  /**
   * 768: a NULL arrived where only that file's own change, not ordered yet, allowed one. 1056: rows
   * were deferred when another node dropped their table.
   */
  @ParameterizedTest
  @ValueSource(longs = {768, 1056})
  void schedulesThatFailed_passNow(long seed) throws Exception {
    run(seed);
  }

  @ParameterizedTest
  @EnumSource
  void everyRule_hasAScheduleThatNeedsIt(SchemaRule rule) throws Exception {
    List<String> schedule =
        Files.readAllLines(Path.of("engine/src/test/resources/schema-rules.txt")).stream()
            .dropWhile(line -> !line.equals(rule.name()))
            .skip(1)
            .takeWhile(line -> !line.isEmpty())
            .toList();
    new MigrationsTrial(1).play(Files.createDirectory(directory.resolve("with")), schedule);
    Path place = Files.createDirectory(directory.resolve("without"));
    assertThatThrownBy(() -> new MigrationsTrial(1, rule).play(place, schedule))
        .isInstanceOf(AssertionError.class);
  }

  @Test
  void rowThatARebuildLeavesOut_staysOut_thoughAnotherTableResemblesItsOwn() throws Exception {
    new MigrationsTrial(1)
        .play(
            directory,
            List.of(
                "1 runs INSERT INTO p VALUES(1, 'one', 'x')",
                "1 runs CREATE TABLE alike(id INTEGER PRIMARY KEY, a, b); INSERT INTO alike VALUES(9, 9, 9)",
                "rest",
                "2 runs INSERT INTO p(id, a) VALUES(2, 'unwanted')",
                "rest",
                "1 runs CREATE TABLE n(id INTEGER PRIMARY KEY, a); INSERT INTO n SELECT id, a FROM p WHERE id = 1; DROP TABLE p; ALTER TABLE n RENAME TO p",
                "rest",
                "3 reads SELECT a FROM p ORDER BY id => one"));
  }

  @Test
  void indexThatIsDroppedMeanwhile_decidesTheSameOnAllNodes() throws Exception {
    new MigrationsTrial(1)
        .play(
            directory,
            List.of(
                "1 runs CREATE UNIQUE INDEX u ON p(a)",
                "rest",
                "3 runs INSERT INTO p(id, a) VALUES(3, 'same')",
                "3 sends",
                "2 runs INSERT INTO p(id, a) VALUES(2, 'same')",
                "2 sends",
                "1 runs DROP INDEX u",
                "rest",
                "1 reads SELECT id FROM p => 3"));
  }

  /** The history omits the long value, so the update cannot be undone. */
  @Test
  void rejectedDuplicate_isStoredOnceItsIndexIsDropped() throws Exception {
    new MigrationsTrial(1)
        .play(
            directory,
            List.of(
                "1 runs INSERT INTO p(id, a) VALUES(1, 'same'), (2, hex(zeroblob(600)))",
                "rest",
                "2 runs UPDATE p SET a = 'same' WHERE id = 2",
                "2 sends",
                "3 runs CREATE UNIQUE INDEX u ON p(a)",
                "3 sends",
                "rest",
                "3 reads SELECT count(*) FROM __marmot_held => 1",
                "2 runs UPDATE p SET b = 'concurrent' WHERE id = 1",
                "2 sends",
                "1 runs DROP INDEX u",
                "rest",
                "3 reads SELECT a FROM p => same same"));
  }

  /** When schedules change, these seeds have to be searched again. */
  @ParameterizedTest
  @CsvSource({
    "DIFFERING_ROWS_ARE_SENT, 21",
    "NEW_ROWS_ARE_SENT, 7",
    "LOG_FOLLOWS_THE_TABLE, 5",
    "PENDING_STAYS_ON_TOP, 107",
    "UNSEEN_ROWS_ARE_KEPT, 30"
  })
  void ruleThatIsLeftOut_isMissed(SchemaRule rule, long seed) throws Exception {
    run(seed);
    Path place = Files.createDirectory(directory.resolve("without"));
    assertThatThrownBy(() -> new MigrationsTrial(seed, rule).run(place))
        .isInstanceOf(AssertionError.class);
  }

  /** Node 1 adopts a rebuild; node 2 converts in steps, and node 3 at once. */
  @ParameterizedTest
  @CsvSource({
    "1, KILL",
    "1, POWER_LOSS",
    "2, KILL",
    "2, POWER_LOSS",
    "2, FAILED_CALL",
    "3, KILL",
    "3, POWER_LOSS",
    "3, FAILED_CALL"
  })
  void rebuild_survivesABlowAtEachStep(int victim, MigrationsTrial.Blow blow) throws Exception {
    List<String> before =
        List.of(
            "1 runs INSERT INTO p VALUES(1, 'one', 'x'), (2, 'two', 'y')",
            "rest",
            "2 runs INSERT INTO p VALUES(12, 'second', 'z')",
            "3 runs INSERT INTO p VALUES(13, 'third', 'z')",
            "1 runs CREATE TABLE new__t(id INTEGER PRIMARY KEY, a TEXT, b, c DEFAULT '-');"
                + " INSERT INTO new__t SELECT id, a, b, '+' FROM p WHERE id = 1;"
                + " DROP TABLE p; ALTER TABLE new__t RENAME TO p");
    List<String> during = List.of("1 sends", "1 applies", "2 applies", "3 applies");
    List<String> after = List.of("3 reads SELECT a || c FROM p => one+ second- third-");
    int passage = 1;
    while (new MigrationsTrial(1)
        .strike(
            Files.createDirectory(directory.resolve("at" + passage)),
            List.of(before, during, after),
            victim,
            blow,
            passage)) {
      passage++;
    }
    assertThat(passage).isGreaterThan(3);
  }

  /** Each makes the old rows violate a constraint that the migration's own rows satisfy. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "ALTER TABLE p ADD c NOT NULL DEFAULT ''; UPDATE p SET c = id; CREATE UNIQUE INDEX u ON p(c) | 1 2 3",
        "DELETE FROM p WHERE id > 1; CREATE UNIQUE INDEX u ON p(a) | 1",
        "DELETE FROM p WHERE id < 3; CREATE UNIQUE INDEX u ON p(a) | 3",
        "CREATE TABLE n(id INTEGER PRIMARY KEY, a INT, b TEXT) STRICT; INSERT INTO n SELECT id, 7, b FROM p; DROP TABLE p; ALTER TABLE n RENAME TO p | 1 2 3",
        "UPDATE p SET a = '{}'; CREATE INDEX j ON p(json_extract(a, '$.x')) | 1 2 3",
        "CREATE TABLE n(id INTEGER PRIMARY KEY, a UNIQUE ON CONFLICT REPLACE, b TEXT); INSERT INTO n SELECT * FROM p WHERE id = 1; DROP TABLE p; ALTER TABLE n RENAME TO p | 1"
      })
  void rowsThatTheAuthorRepaired_stay(String migration, String keys) throws Exception {
    new MigrationsTrial(1)
        .play(
            directory,
            List.of(
                "1 runs INSERT INTO p(id, a) VALUES(1, 'same'), (2, 'same'), (3, 'same')",
                "rest",
                "1 runs " + migration,
                "rest",
                "2 reads SELECT id FROM p ORDER BY id => " + keys,
                "3 reads SELECT count(*) FROM __marmot_conflict => 0"));
  }

  @Test
  void migrationThatIsLargerThanAnEntry_arrives() throws Exception {
    String remark = "x".repeat(800_000);
    String tables =
        Stream.of("q", "r", "s")
            .map(
                name ->
                    "CREATE TABLE %s(id INTEGER PRIMARY KEY /* %s */); ".formatted(name, remark))
            .collect(Collectors.joining());
    new MigrationsTrial(1)
        .play(
            directory,
            List.of(
                "1 runs " + tables + "INSERT INTO s VALUES(7)",
                "rest",
                "2 reads SELECT id FROM s => 7"));
  }

  private MigrationsTrial run(long seed) throws Exception {
    MigrationsTrial trial = new MigrationsTrial(seed);
    try {
      trial.run(Files.createDirectory(directory.resolve("seed" + seed)));
      return trial;
    } catch (Exception | AssertionError e) {
      throw new AssertionError("seed " + seed + ":\n" + trial.course(), e);
    }
  }
}
