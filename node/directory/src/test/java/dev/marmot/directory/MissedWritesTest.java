package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A rule that is left out plants a miss in a fast path, which the primary has to find. */
@Tag("ci")
final class MissedWritesTest extends TwoNodes {
  private static final String UPDATE = "UPDATE t SET data = randomblob(3000) WHERE id = ";
  private static final String GROW = "INSERT INTO t SELECT NULL, randomblob(30000)";

  private SqlProcess sqlite;
  private Path database;

  @BeforeEach
  void createDatabase() throws IOException {
    sqlite = new SqlProcess(folder);
    database = one.root.resolve("app.db");
    sqlite.run(
        database,
        "PRAGMA secure_delete=0",
        "CREATE TABLE t(id INTEGER PRIMARY KEY, data)",
        "WITH i(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM i WHERE i < 700) INSERT INTO t SELECT i, zeroblob(3000) FROM i");
  }

  @AfterEach
  void stopApplication() {
    sqlite.close();
  }

  private void start(Set<DirectoryRule> leftOut) throws IOException {
    cluster.leftOut = leftOut;
    cluster.plantsMisses = !leftOut.isEmpty();
    cluster.startWith(one);
    cluster.settle(one);
  }

  private void run(String... statements) throws IOException {
    sqlite.run(database, statements);
    cluster.settle(one);
  }

  /** The cut in between lets Marmot open the journal in time. */
  private void commit(String statement) throws IOException {
    run("BEGIN", statement);
    run("COMMIT");
  }

  /** Writes what only this rule accounts for. */
  private void provoke(DirectoryRule rule) throws IOException {
    switch (rule) {
      case REUSED_FREE_PAGES -> {
        commit("DELETE FROM t WHERE id > 600");
        commit(GROW);
      }
      case PAGES_AFTER_THE_CONTENT -> {
        sqlite.close(database);
        shell(one.root, "truncate -s +1M app.db");
        cluster.settle(one);
        commit(GROW);
      }
      case ACCOUNT_FOR_WRITES -> one.withLateEvents(() -> sqlite.run(database, UPDATE + 650));
      case COUNT_COMMITS -> {
        run("PRAGMA journal_mode=WAL", UPDATE + 1);
        run(UPDATE + 2);
        one.withLateEvents(
            () ->
                sqlite.run(database, UPDATE + 650, "PRAGMA wal_checkpoint(TRUNCATE)", UPDATE + 3));
      }
      default -> {
        run("PRAGMA journal_mode=WAL");
        sqlite.close(database);
        run(UPDATE + 1);
        run("PRAGMA wal_checkpoint(TRUNCATE)");
        one.withLateEvents(
            () -> {
              sqlite.close(); // leaves the index behind
              sqlite = new SqlProcess(folder);
              sqlite.run(database, UPDATE + 650, "PRAGMA wal_checkpoint(TRUNCATE)");
            });
      }
    }
    cluster.settle(one);
  }

  private boolean standbyHasAllPages() throws IOException {
    try (FileContent image =
        FileContent.open(new FileTree(one.root, new Exclusions(List.of())), "app.db")) {
      ByteBuffer pages = ByteBuffer.allocate((int) image.length());
      image.read(0, pages);
      return Arrays.equals(pages.array(), Files.readAllBytes(two.root.resolve("app.db")));
    }
  }

  static Stream<DirectoryRule> rules() {
    return Stream.of(
        DirectoryRule.REUSED_FREE_PAGES,
        DirectoryRule.PAGES_AFTER_THE_CONTENT,
        DirectoryRule.ACCOUNT_FOR_WRITES,
        DirectoryRule.COUNT_COMMITS,
        DirectoryRule.COUNT_BY_ONE_INDEX);
  }

  @ParameterizedTest
  @MethodSource("rules")
  void withAllRules_nothingIsMissed(DirectoryRule rule) throws IOException {
    start(Set.of());
    provoke(rule);

    assertThat(standbyHasAllPages()).isTrue();
    cluster.compare(one);
    assertThat(warnings(one)).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("rules")
  void plantedMiss_isRepairedAndReported_andEndsTheFastPath(DirectoryRule rule) throws IOException {
    start(Set.of(rule));
    provoke(rule);
    assertThat(standbyHasAllPages()).isFalse();

    cluster.until(() -> one.missedWrites() == 1);
    cluster.settle(one);

    assertThat(standbyHasAllPages()).isTrue();
    assertThat(warnings(one))
        .anyMatch(warning -> warning.startsWith("a write to app.db replicated late"));
    long partial = one.view().totals().getPartialReads();
    commit(GROW);
    assertThat(one.view().totals().getPartialReads()).isEqualTo(partial);
    assertThat(standbyHasAllPages()).isTrue();
  }

  @Test
  void standbyThatAsksForAComparison_hasTheRepairWhenItEnds() throws IOException {
    start(Set.of(DirectoryRule.REUSED_FREE_PAGES));
    provoke(DirectoryRule.REUSED_FREE_PAGES);

    CompletableFuture<Long> compared = two.replica().compareOnPrimary(Duration.ofMinutes(1));
    cluster.until(compared::isDone);

    assertThat(compared).isCompleted();
    assertThat(standbyHasAllPages()).isTrue();
  }

  /** Of such a database, the journal says only that any page may have changed. */
  @ParameterizedTest
  @ValueSource(ints = {18, 19, 20})
  void longTransactionOnAnEncryptedDatabase_isNoMiss(int rounds) throws IOException {
    sqlite.run(database, "DELETE FROM t WHERE id < 100");
    sqlite.close(database);
    shell(one.root, "printf x | dd of=app.db bs=1 seek=72 conv=notrunc status=none");
    start(Set.of());
    run("PRAGMA cache_size=3", "BEGIN", UPDATE + 650, "ROLLBACK");
    shell(one.root, "chmod 640 app.db");
    cluster.settle(one);
    assertThat(one.view().totals().getPartialReads()).isPositive();

    run("BEGIN", "INSERT INTO t SELECT NULL, randomblob(300000)");
    cluster.pass(6_000);
    cluster.rounds(rounds); // so that a comparison follows the commit before a cut does
    sqlite.run(database, "COMMIT");
    cluster.compare(one);

    assertThat(one.missedWrites()).isZero();
    assertThat(standbyHasAllPages()).isTrue();
  }

  @Test
  void comparison_readsAtItsRate_andThenRests() throws IOException {
    start(Set.of());
    commit(UPDATE + 1);
    long size = Files.size(database);

    assertThat(warnings(one)).isEmpty();
    assertThat(one.view().totals().getComparisonAgeMillis()).isGreaterThanOrEqualTo(10_000);
    assertThat(one.view().totals().getComparedBytes()).isBetween(1L, 1L << 20);
    cluster.rounds(200);
    assertThat(one.view().totals().getComparisonAgeMillis()).isZero();
    assertThat(one.view().totals().getComparedBytes()).isEqualTo(size);
  }

  @Test
  void writeWithoutAnEvent_isFoundByTheSweep_andTheNextOneAtOnce() throws Exception {
    Path outside = Files.createLink(folder.resolve("outside"), write(one, "linked", "first"));
    start(Set.of());
    cluster.plantsMisses = true;
    Files.writeString(outside, "second");
    Thread.sleep(PathReader.QUIET.toMillis() + 100); // the file system's clock is not simulated

    cluster.pass(60_000);
    cluster.until(() -> one.missedWrites() == 1);
    Files.writeString(outside, "third");
    cluster.settle(one);

    assertThat(two.root.resolve("linked")).hasContent("third");
  }

  @Test
  void persistentJournals_areNotKeptOpen() throws IOException {
    start(Set.of());
    run("PRAGMA journal_mode=PERSIST");
    commit(UPDATE + 1);

    assertThat(shell(folder, "ls -l /proc/" + ProcessHandle.current().pid() + "/fd || true"))
        .contains("manifest.db")
        .doesNotContain(database + "-journal");
  }
}
