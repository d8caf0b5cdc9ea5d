package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The bytes that a change of a database costs. A cut before each commit lets Marmot open the
 * sidecar in time, so that no count depends on timing.
 */
@Tag("ci")
final class DatabaseCostTest extends TwoNodes {
  private static final long SIZE = 8 << 20;
  private static final long FEW_PAGES = 20 * 4096;
  private static final String UPDATE = "UPDATE t SET data = randomblob(3000) WHERE id = ";

  private SqlProcess sqlite;
  private Path database;

  @BeforeEach
  void createDatabase() throws IOException {
    sqlite = new SqlProcess(folder);
    database = one.root.resolve("app.db");
    sqlite.run(
        database,
        "CREATE TABLE t(id INTEGER PRIMARY KEY, data)",
        "WITH i(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM i WHERE i < 2048) INSERT INTO t SELECT i, zeroblob(3000) FROM i");
    cluster.startWith(one);
    cluster.settle(one);
  }

  @AfterEach
  void stopApplication() {
    sqlite.close();
  }

  private void run(String... statements) throws IOException {
    sqlite.run(database, statements);
    cluster.settle(one);
  }

  private void assertEqualFiles() throws IOException {
    assertThat(Listing.of(two.root, sqlite)).isEqualTo(Listing.of(one.root, sqlite));
  }

  @Test
  void rollbackJournal_costsThePagesOfTheCommit_alsoAfterAFailover() throws IOException {
    sqlite.close(database);
    cluster.failOverTo(two);
    cluster.settle(two);
    long before = two.readBytes();
    sqlite.run(
        two.root.resolve("app.db"),
        "BEGIN",
        UPDATE + 700,
        "INSERT INTO t SELECT NULL, randomblob(9000)");
    cluster.settle(two);
    sqlite.run(two.root.resolve("app.db"), UPDATE + 1500, "COMMIT");
    cluster.settle(two);

    assertThat(two.readBytes() - before).isLessThan(FEW_PAGES);
    assertEqualFiles();
  }

  @Test
  void logThatIsTruncatedOrDeleted_costsItsPages() throws IOException {
    run("PRAGMA journal_mode=WAL");
    sqlite.close(database);
    cluster.settle(one);
    long before = one.readBytes();
    for (int id = 1; id <= 3; id++) {
      run(UPDATE + id);
      run("PRAGMA wal_checkpoint(TRUNCATE)");
      sqlite.run(database, UPDATE + 500 * id);
      sqlite.close(database);
      cluster.settle(one);
    }

    assertThat(one.readBytes() - before).isLessThan(FEW_PAGES);
    assertEqualFiles();
  }

  @ParameterizedTest
  @ValueSource(strings = {"DELETE", "PERSIST", "WAL"})
  void writePastSqlite_isFound(String journal) throws IOException {
    run("PRAGMA journal_mode=" + journal, UPDATE + 1);
    run(UPDATE + 2);
    shell(one.root, "printf changed | dd of=app.db bs=1 seek=4099000 conv=notrunc");
    run(UPDATE + 3);

    assertEqualFiles();
  }

  @ParameterizedTest
  @ValueSource(strings = {"DELETE", "MEMORY", "OFF", "WAL"})
  void longTransaction_delaysNoOtherWrite(String journal) throws IOException {
    run("PRAGMA journal_mode=" + journal, "PRAGMA cache_size=1", UPDATE + 1);
    String committed = sqlite.hash(database);
    long before = one.readBytes();
    run("BEGIN EXCLUSIVE", UPDATE + "0 OR id < 100");
    AtomicInteger id = new AtomicInteger(100);
    cluster.onRead =
        () ->
            assertThatCode(() -> sqlite.run(database, UPDATE + id.incrementAndGet()))
                .doesNotThrowAnyException();
    write(one, "other", "confirmed");
    cluster.settle(one);
    cluster.onRead = () -> {};

    assertThat(two.root.resolve("other")).hasContent("confirmed");
    assertThat(Listing.hash(Files.readAllBytes(two.root.resolve("app.db")))).isEqualTo(committed);
    assertThat(one.readBytes() - before).isLessThan(FEW_PAGES);
    assertThat(cluster.pauses).isZero();
    run("COMMIT");
    assertEqualFiles();
  }

  @Test
  void commitBetweenTheFirstTransactionsOfTwoLogs_isConfirmed() throws IOException {
    run("PRAGMA journal_mode=WAL");
    sqlite.close(database);
    String[] begin = {"PRAGMA cache_size=1", "BEGIN", UPDATE + "0 OR id < 100"};
    run(begin);
    sqlite.run(database, "COMMIT");
    sqlite.close(database);
    run(begin);

    assertEqualFiles();
  }

  @Test
  void formerPrimary_readsItsDatabaseOnce_andShowsWhatItSetsAside() throws IOException {
    one.stop();
    sqlite.run(database, UPDATE + 1000);
    sqlite.close(database);
    String unconfirmed = Files.readString(database, StandardCharsets.ISO_8859_1);
    cluster.failOverTo(two);
    one.start();
    cluster.settle(two);

    assertThat(one.readBytes()).isBetween(SIZE, SIZE + (2 << 20));
    assertThat(one.setAside().equals(List.of("app.db: " + unconfirmed))).as("the copy").isTrue();
    assertThat(warnings(one)).anyMatch(warning -> warning.endsWith("to free 9 MiB"));
    assertThat(one.view().totals().getSetAsideBytes()).isEqualTo(unconfirmed.length());
    assertEqualFiles();
  }
}
