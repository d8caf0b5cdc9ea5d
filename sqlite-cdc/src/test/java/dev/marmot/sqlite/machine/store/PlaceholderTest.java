package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.PreparedMigration;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.triggers.TestFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A file without tables stays untouched, and what Marmot knows moves into it with the first. */
@Tag("ci")
class PlaceholderTest {
  private static final StoreOptions OPTIONS =
      StoreOptions.defaults("n1").withSchema(new SchemaPace(Duration.ofMillis(10)));

  @TempDir Path directory;
  private Path database;
  private Placeholder placeholder;

  @BeforeEach
  void createEmptyFile() throws IOException {
    database = Files.createFile(directory.resolve("app.db"));
    placeholder = new Placeholder(database, directory.resolve("placeholder.db"));
  }

  private SqliteReplicaStore open() throws IOException {
    return SqliteReplicaStore.open(placeholder, placeholder.prepare(), OPTIONS, () -> {});
  }

  private static void advance(SqliteReplicaStore store, long position) {
    try (ApplyTransaction transaction = store.begin()) {
      transaction.position(1, position);
      transaction.commit();
    }
  }

  private static CapturedChanges capture(SqliteReplicaStore store) {
    store.captureSchemaChange();
    return store.capture(0, Replica.ALL).orElseThrow();
  }

  @Test
  void emptyFile_staysEmptyThroughTransactionsAndRestarts() throws IOException {
    try (SqliteReplicaStore store = open()) {
      store.meta("cluster", "c");
      advance(store, 3);
      store.captureSchemaChange();
    }
    try (SqliteReplicaStore store = open()) {
      assertThat(store.state().position()).isEqualTo(3);
      assertThat(store.meta("cluster")).contains("c");
    }
    assertThat(database).isEmptyFile();
  }

  @ParameterizedTest
  @ValueSource(strings = {"delete", "wal"})
  void firstTable_isAMigration_andKeepsTheApplicationsSettings(String mode) throws IOException {
    try (SqliteReplicaStore store = open()) {
      store.meta("cluster", "c");
      advance(store, 3);
      long identity = store.state().file();
      TestFile.shell(
          database, "PRAGMA page_size=8192; PRAGMA auto_vacuum=2; PRAGMA journal_mode=" + mode);
      store.captureSchemaChange();
      assertThat(TestFile.shell(database, "SELECT count(*) FROM sqlite_schema")).isEqualTo("0");
      TestFile.shell(database, "CREATE TABLE t(id INTEGER PRIMARY KEY); INSERT INTO t VALUES(1)");

      CapturedChanges changes = capture(store);

      assertThat(changes.schema()).isNotEmpty();
      assertThat(changes.rows()).hasSize(1);
      assertThat(changes.base()).isEqualTo(3);
      assertThat(changes.file()).isEqualTo(identity);
      assertThat(store.meta("cluster")).contains("c");
      assertThat(store.meta("journal_mode_before")).contains(mode);
      assertThat(placeholder.file()).doesNotExist();
      advance(store, 4);
      assertThat(store.doubt()).isEmpty();
    }
    assertThat(TestFile.shell(database, "PRAGMA page_size; PRAGMA auto_vacuum"))
        .isEqualTo("8192\n2");
  }

  @Test
  void tableCreatedWhileStopped_isAMigration() throws IOException {
    long identity;
    try (SqliteReplicaStore store = open()) {
      identity = store.state().file();
    }
    TestFile.shell(database, "CREATE TABLE t(id INTEGER PRIMARY KEY); INSERT INTO t VALUES(1)");
    try (SqliteReplicaStore store = open()) {
      assertThat(store.state().file()).isEqualTo(identity);
      assertThat(capture(store).rows()).hasSize(1);
    }
  }

  @Test
  void migrationOfAnotherNode_goesIntoTheApplicationsFile() throws IOException {
    Path other = Files.createFile(directory.resolve("other.db"));
    try (SqliteReplicaStore store = open();
        SqliteReplicaStore author = SqliteReplicaStore.open(other, OPTIONS)) {
      TestFile.shell(other, "CREATE TABLE t(id INTEGER PRIMARY KEY)");
      Migration migration = Migration.of(new OrderedSchema(capture(author).schema(), 2, 0, 0));

      try (PreparedMigration prepared = store.prepare(migration);
          ApplyTransaction transaction = prepared.begin()) {
        prepared.finish();
        transaction.commit();
      }

      assertThat(TestFile.shell(database, "SELECT count(*) FROM t")).isEqualTo("0");
      assertThat(store.capture(0, Replica.ALL)).isEmpty();
    }
  }

  @Test
  void snapshotWithoutTables_givesAnEmptyFile() throws IOException {
    Placeholder joined =
        new Placeholder(directory.resolve("joined.db"), directory.resolve("joined-placeholder.db"));
    try (SqliteReplicaStore store = open()) {
      advance(store, 3);
      try (StagedReplica staged = store.stage()) {
        joined.place(SqliteSnapshot.of(staged.seal()));
      }
    }
    try (SqliteReplicaStore store =
        SqliteReplicaStore.open(joined, joined.prepare(), OPTIONS, () -> {})) {
      assertThat(store.state().position()).isEqualTo(3);
    }
    assertThat(joined.database()).isEmptyFile();
  }

  @Test
  void anotherEncoding_isRefusedByName() throws IOException {
    try (SqliteReplicaStore store = open()) {
      TestFile.shell(
          database, "PRAGMA encoding='UTF-16le'; CREATE TABLE t(id INTEGER PRIMARY KEY)");

      assertThatThrownBy(store::captureSchemaChange).hasMessageContaining("with encoding utf-16le");
      assertThat(TestFile.shell(database, "SELECT name FROM sqlite_schema")).isEqualTo("t");
    }
  }
}
