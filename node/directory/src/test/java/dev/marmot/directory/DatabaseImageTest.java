package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
final class DatabaseImageTest {
  private static final String NAME = "app.db";

  @TempDir private Path folder;
  private SqlProcess sqlite;
  private FileTree tree;
  private Path database;

  @BeforeEach
  void createDatabase() throws IOException {
    sqlite = new SqlProcess(folder);
    tree = new FileTree(Files.createDirectory(folder.resolve("data")), new Exclusions(List.of()));
    database = tree.resolve(NAME);
    sqlite.run(
        database,
        "PRAGMA synchronous=OFF",
        "CREATE TABLE t(id INTEGER PRIMARY KEY, data)",
        "WITH i(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM i WHERE i < 50) INSERT INTO t SELECT i, randomblob(3000) FROM i");
  }

  @AfterEach
  void stopApplication() {
    sqlite.close();
  }

  private void update(int id) throws IOException {
    sqlite.run(database, "UPDATE t SET data = randomblob(3000) WHERE id = " + id);
  }

  private DatabaseImage open() throws IOException {
    return DatabaseImage.open(tree, NAME, DatabaseImage.Known.NOTHING, false);
  }

  private static String hash(DatabaseImage image) throws IOException {
    ByteBuffer all = ByteBuffer.allocate((int) image.length());
    for (long block = 0; block < image.blocks(); block++) {
      all.put(image.read(block));
    }
    return Listing.hash(all.array());
  }

  @Test
  void restartOfTheLog_replacesTheFramesOfAnEarlierImage() throws IOException {
    sqlite.run(database, "PRAGMA journal_mode=WAL");
    update(1);
    update(2);
    DatabaseImage.Known before;
    try (DatabaseImage image = open()) {
      before = new DatabaseImage.Known(image.frames(), false);
    }
    update(10);
    sqlite.run(database, "PRAGMA wal_checkpoint(RESTART)");
    for (int id = 20; id < 24; id++) {
      update(id);
      try (DatabaseImage image = DatabaseImage.open(tree, NAME, before, false)) {
        assertThat(hash(image)).isEqualTo(sqlite.hash(database));
      }
    }
  }

  @Test
  void trackerThatLagsBehindARestart_hasTheChangedPagesUnlessACommitWasOverwritten()
      throws IOException {
    sqlite.run(database, "PRAGMA journal_mode=WAL");
    assertThat(pagesAfterARestart(1, Set.of())).isEqualTo(2);
    assertThat(pagesAfterARestart(3, Set.of())).as("all").isEqualTo(50);
    assertThat(pagesAfterARestart(3, Set.of(DirectoryRule.COUNT_COMMITS)))
        .as("of four")
        .isEqualTo(3);
  }

  private long pagesAfterARestart(int commits, Set<DirectoryRule> leftOut) throws IOException {
    sqlite.run(database, "PRAGMA wal_checkpoint(TRUNCATE)");
    update(1);
    update(2);
    BlockSet changed = new BlockSet();
    try (WalTracker tracker = new WalTracker(database, 4096, changed, leftOut)) {
      tracker.written();
      tracker.batchEnded();
      tracker.batchEnded();
      changed.clear();
      update(10);
      sqlite.run(database, "PRAGMA wal_checkpoint(RESTART)");
      for (int id = 20; id < 20 + commits; id++) {
        update(id);
      }
      tracker.databaseWritten();
      tracker.batchEnded();
    }
    return IntStream.range(0, 50).filter(changed::contains).count();
  }

  @Test
  void openTransaction_isLeftOutAndWatched() throws IOException {
    sqlite.run(database, "PRAGMA journal_mode=WAL", "PRAGMA cache_size=1");
    update(1);
    String committed = sqlite.hash(database);
    sqlite.run(database, "BEGIN", "UPDATE t SET data = randomblob(3000)");
    try (DatabaseImage image = open()) {
      assertThat(hash(image)).isEqualTo(committed);
      assertThat(image.isCommitPending()).isTrue();
    }
  }

  @Test
  void exclusiveLockingInWalMode_isReadFromTheLog() throws IOException {
    sqlite.run(
        database,
        "PRAGMA locking_mode=EXCLUSIVE",
        "PRAGMA journal_mode=WAL",
        "PRAGMA cache_size=1");
    update(1);
    sqlite.run(database, "BEGIN", "UPDATE t SET data = randomblob(3000)");
    String read;
    try (DatabaseImage image = open()) {
      read = hash(image);
    }
    sqlite.close(database);
    assertThat(read).isEqualTo(sqlite.hash(database));
  }

  @Test
  void commitUnderWay_isLeftOutWhetherItsWriterLivesOrNot() throws IOException {
    String committed = sqlite.hash(database);
    sqlite.run(
        database,
        "PRAGMA synchronous=FULL",
        "PRAGMA cache_size=1",
        "BEGIN",
        "UPDATE t SET data = randomblob(3500)",
        "INSERT INTO t SELECT NULL, data FROM t");
    byte[] halfDone = Files.readAllBytes(database);
    assertThat(Listing.hash(halfDone)).isNotEqualTo(committed);
    try (DatabaseImage image = open()) {
      assertThat(hash(image)).isEqualTo(committed);
    }
    sqlite.close();
    try (DatabaseImage image = open()) {
      assertThat(hash(image)).isEqualTo(committed);
    }
    assertThat(database).as("the application's own file").hasBinaryContent(halfDone);
    assertThat(DatabaseFiles.recover(tree, NAME)).isTrue();
    assertThat(Listing.hash(Files.readAllBytes(database))).isEqualTo(committed);
  }

  @Test
  void commitUnderWayWithoutAJournal_isNotRead() throws IOException {
    sqlite.run(
        database,
        "PRAGMA journal_mode=MEMORY",
        "PRAGMA cache_size=1",
        "BEGIN",
        "UPDATE t SET data = randomblob(3000)");
    assertThatThrownBy(() -> open()).isInstanceOf(BusyDatabaseException.class);
  }

  @Test
  void checkpointDuringARead_succeedsAndVoidsIt() throws IOException {
    sqlite.run(database, "PRAGMA journal_mode=WAL", "PRAGMA busy_timeout=0");
    update(1);
    try (DatabaseImage image = open()) {
      update(2);
      assertThat(image.isUndisturbed()).isTrue();
      assertThat(sqlite.run(database, "PRAGMA wal_checkpoint(TRUNCATE)")).isEqualTo("0");
      assertThat(image.isUndisturbed()).isFalse();
    }
  }
}
