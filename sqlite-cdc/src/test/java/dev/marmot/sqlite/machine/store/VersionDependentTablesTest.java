package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.PreparedMigration;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.control.doctor.Doctor;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.triggers.TestFile;
import dev.marmot.sqlite.schema.TablePatterns;
import dev.marmot.sqlite.schema.VersionPolicy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Marmot's SQLite computes no index entry that the application's might not find. */
@Tag("ci")
class VersionDependentTablesTest {
  private static final StoreOptions OPTIONS =
      StoreOptions.defaults("n1").withSchema(new SchemaPace(Duration.ofMillis(10)));
  private static final String TABLE =
      "CREATE TABLE t(id INTEGER PRIMARY KEY, name TEXT, price REAL);";
  private static final String INDEX = "CREATE INDEX i ON t(round(price,2));";

  @TempDir Path directory;

  private Path file(String name, String schema) {
    Path file = directory.resolve(name);
    TestFile.shell(file, schema);
    return file;
  }

  private static SqliteReplicaStore open(Path file, Optional<Boolean> replicate) {
    VersionPolicy.choose(file, replicate);
    return SqliteReplicaStore.open(file, OPTIONS);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        INDEX,
        "CREATE INDEX i ON t(name||' '||price);",
        "DROP TABLE t; CREATE TABLE t(id INTEGER PRIMARY KEY, price REAL, g TEXT AS (price) STORED);"
      })
  void table_isRefusedByName_untilTheOperatorAllowsIt(String schema) {
    Path file = file("app.db", TABLE + schema + "INSERT INTO t(price) VALUES(0.15)");
    assertThat(new Doctor(TablePatterns.NONE, false).examine(file).replicates()).isFalse();
    try (SqliteReplicaStore store = open(file, Optional.empty())) {
      assertThat(store.warnings())
          .anyMatch(text -> text.contains("--version-dependent-tables replicate"));
      assertThat(store.digests()).isEmpty();
    }
    try (SqliteReplicaStore store = open(file, Optional.of(true))) {
      store.captureSchemaChange();
      assertThat(store.capture(0, Replica.ALL).orElseThrow().rows()).hasSize(1);
    }
  }

  @Test
  void snapshot_refusesWhatItsDonorDoes() {
    try (SqliteReplicaStore store = open(file("app.db", TABLE + INDEX), Optional.empty());
        StagedReplica staged = store.stage()) {
      assertThat(SqliteSnapshot.of(staged.seal()).digests(TablePatterns.NONE)).isEmpty();
    }
  }

  @Test
  void tableThatAnEarlierReleaseReplicated_continuesTo() {
    Path file = file("app.db", TABLE + INDEX);
    SqliteReplicaStore.open(file, OPTIONS).close();
    try (SqliteReplicaStore store = open(file, Optional.empty())) {
      assertThat(store.digests()).containsOnlyKeys("t");
    }
  }

  @Test
  void indexOfAnotherNode_isNotCreated_andNamed() {
    Path first = file("first.db", TABLE);
    Path second = file("second.db", TABLE);
    try (SqliteReplicaStore author = open(first, Optional.empty());
        SqliteReplicaStore follower = open(second, Optional.empty())) {
      TestFile.shell(first, INDEX);
      author.captureSchemaChange();
      OrderedSchema change =
          new OrderedSchema(author.capture(0, Replica.ALL).orElseThrow().schema(), 2, 0, 0);

      try (PreparedMigration prepared = follower.prepare(Migration.of(change));
          ApplyTransaction transaction = prepared.begin()) {
        prepared.finish();
        transaction.commit();
      }

      assertThat(author.digests()).isEmpty();
      assertThat(follower.schema().missing())
          .singleElement()
          .matches(index -> index.reason().contains("index i calls round()"));
      assertThat(TestFile.shell(second, ".indexes t")).isEmpty();
    }
  }
}
