package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a store captures when the application rebuilds a table. */
class MigrationTest {
  private static final String[] REBUILD = {
    "BEGIN",
    "CREATE TABLE n(id INTEGER PRIMARY KEY, a TEXT NOT NULL)",
    "INSERT INTO n SELECT id, CASE id WHEN 2 THEN 'changed' ELSE a END FROM t",
    "DROP TABLE t",
    "ALTER TABLE n RENAME TO t",
    "COMMIT"
  };

  @TempDir Path directory;

  @Test
  void whereSchemaChangesReplicate_onlyChangedRowsAreCaptured() throws SQLException {
    try (Replica replica = replica()) {
      StoreOptions options = StoreOptions.defaults("n1").withSchema(new SchemaPace(Duration.ZERO));
      replica.reopen(options);
      assertThat(replica.capture()).isEmpty();
      replica.run(REBUILD);
      replica.store.captureSchemaChange();
      assertThat(keys(replica.capture())).isEqualTo(1);
    }
  }

  /** Otherwise the rows that are applied would look like changes of the application. */
  @Test
  void whatIsAppliedAfterARebuild_comesAfterItsAdoption() throws SQLException {
    try (Replica replica = replica()) {
      replica.reopen(StoreOptions.defaults("n1").withSchema(new SchemaPace(Duration.ofMillis(20))));
      replica.run(REBUILD);
      try (ApplyTransaction transaction = replica.store.begin()) {
        transaction.commit();
      }
      assertThat(keys(replica.capture())).isEqualTo(1);
    }
  }

  @Test
  void whereTheyAreMadeByHand_allRowsAre() throws SQLException {
    try (Replica replica = replica()) {
      replica.run(REBUILD);
      assertThat(keys(replica.capture())).isEqualTo(3);
    }
  }

  private Replica replica() throws SQLException {
    return Replica.open(
        directory,
        1,
        "CREATE TABLE t(id INTEGER PRIMARY KEY, a TEXT)",
        "INSERT INTO t VALUES(1,'a'),(2,'b'),(3,'c')");
  }

  private static long keys(Optional<CapturedChanges> changes) {
    return changes.orElseThrow().rows().stream().map(RowImage::key).distinct().count();
  }
}
