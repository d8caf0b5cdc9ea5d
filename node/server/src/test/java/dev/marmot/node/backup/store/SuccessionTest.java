package dev.marmot.node.backup.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which of a store's histories a restore takes by itself. */
final class SuccessionTest {
  private static final String FRESH =
      """
      CREATE TABLE role(name TEXT PRIMARY KEY); INSERT INTO role VALUES('admin'),('editor'),('guest');
      CREATE TABLE user(id INTEGER PRIMARY KEY, name TEXT COLLATE NOCASE);
      CREATE TABLE [a "post"]("the body");
      """;
  private static final String USED =
      FRESH + "INSERT INTO user VALUES(1,'ann'); INSERT INTO [a \"post\"] VALUES('hello');";
  private static final Duration DAY = Duration.ofDays(1);

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "INSERT INTO user VALUES(2,'bob')",
        "ALTER TABLE user ADD COLUMN email; ALTER TABLE role ADD COLUMN rank",
        "UPDATE user SET name='as before the mistake'"
      })
  void clusterThatBeganWithTheRestoredFile_replacesTheOneThatEnded(String since) throws Exception {
    store("former", USED, -3);
    store("new", USED + since, -1);

    assertThat(restoredHistory()).isEqualTo("new");
    assertThat(users(directory.resolve("restored.db")))
        .isEqualTo(users(directory.resolve("new.db")));
    assertThat(directory).isDirectoryNotContaining("glob:**/marmot-*");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE TABLE other(x)",
        FRESH,
        FRESH + "INSERT INTO user VALUES(1,'bob'),(2,'cy')"
      })
  void emptySecondCluster_neverWins(String content) throws Exception {
    store("former", USED, -3);
    store("new", content, -1);

    assertThatThrownBy(this::restoredHistory).isInstanceOf(AmbiguousStoreException.class);
  }

  @Test
  void clusterWithOnlyAFullTextTable_isNotTakenForEmpty() throws Exception {
    String schema = "CREATE VIRTUAL TABLE note USING fts5(words);";
    store("former", schema + "INSERT INTO note VALUES('kept')", -3);
    store("new", schema, -1);

    assertThatThrownBy(this::restoredHistory).isInstanceOf(AmbiguousStoreException.class);
  }

  @Test
  void laterRestore_replacesAnEmptyAttemptToo() throws Exception {
    store("former", USED, -5);
    store("attempt", FRESH, -3);
    store("new", USED, -1);

    assertThat(restoredHistory()).isEqualTo("new");
  }

  @Test
  void drillBesideALivingCluster_neverWins() throws Exception {
    store("production", USED, -3);
    store("drill", USED, -2);
    head("production", -3, Instant.now().minus(DAY));

    assertThatThrownBy(this::restoredHistory).isInstanceOf(AmbiguousStoreException.class);
  }

  @Test
  void drillBetweenTwoHeartbeats_neverWins() throws Exception {
    store("production", USED, -3);
    head("production", -3, Instant.now());
    store("drill", USED, 0);
    Retrieval retrieval =
        new Retrieval(
            archive(),
            step -> {
              if (step.startsWith("waiting")) {
                head("production", -3, Instant.now());
              }
            });

    assertThatThrownBy(
            () -> retrieval.restore(RestorePoint.NEWEST, directory.resolve("restored.db")))
        .isInstanceOf(AmbiguousStoreException.class);
  }

  @Test
  void directory_descendsOnlyWithItsRowsAndFiles() throws Exception {
    Path former = site("former", USED, "photo");

    assertThat(Succession.overlap(former, site("restored", USED, "photo", "later")).showsDescent())
        .isTrue();
    assertThat(Succession.overlap(former, site("fresh", FRESH)).showsDescent()).isFalse();
    assertThat(Succession.overlap(former, site("files only", FRESH, "photo")).showsDescent())
        .isFalse();
    assertThat(Succession.overlap(former, directory.resolve("missing")).showsDescent()).isFalse();
  }

  private Path site(String name, String sql, String... uploads) throws IOException, SQLException {
    Path root = Files.createDirectory(directory.resolve(name));
    try (Connection db = DriverManager.getConnection("jdbc:sqlite:" + root.resolve("app.db"))) {
      db.createStatement().executeUpdate("PRAGMA journal_mode=WAL;" + sql);
    }
    for (String upload : uploads) {
      Files.writeString(root.resolve(upload), upload);
    }
    return root;
  }

  private Archive archive() {
    return new Archive(new DirectoryStore(directory.resolve("store")), Packing.PLAIN);
  }

  private String restoredHistory() throws IOException {
    return new Retrieval(archive(), step -> {})
        .restore(RestorePoint.NEWEST, directory.resolve("restored.db"))
        .snapshot()
        .history();
  }

  /** A history that began and ended on one day, counted from today. */
  private void store(String history, String sql, int day) throws IOException, SQLException {
    Path file = directory.resolve(history + ".db");
    try (Connection db = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      db.createStatement().executeUpdate(sql);
    }
    Instant then = Instant.now().plus(DAY.multipliedBy(day));
    try (SqliteReplicaStore store = SqliteReplicaStore.open(file, StoreOptions.defaults("n1"));
        StagedReplica staged = store.stage()) {
      var unused =
          archive()
              .save(
                  ((SqliteSnapshot) staged.seal()).path(),
                  -1,
                  history,
                  TablePatterns.NONE,
                  done -> {});
    }
    for (StoredFile saved : archive().holdings().sizes().keySet()) {
      if (saved.history().equals(history)) {
        Path root = directory.resolve("store");
        StoredFile dated =
            new StoredFile(history, saved.sort(), -1, saved.number(), then, saved.suffix());
        Files.move(root.resolve(saved.name()), root.resolve(dated.name()));
      }
    }
    var unused = archive().putHead(history, new StoreHead(then, then, -1, ""));
  }

  private void head(String history, int firstDay, Instant last) {
    try {
      var unused =
          archive()
              .putHead(
                  history,
                  new StoreHead(Instant.now().plus(DAY.multipliedBy(firstDay)), last, -1, ""));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String users(Path file) throws SQLException {
    try (Connection db = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      return Statements.text(db, "SELECT group_concat(id||name) FROM user").orElseThrow();
    }
  }
}
