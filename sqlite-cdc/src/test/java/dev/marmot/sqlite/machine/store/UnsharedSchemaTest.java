package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Files that were migrated by hand, and differ when their schemas begin to replicate. */
final class UnsharedSchemaTest {
  private static final String TABLE = "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER)";
  private static final String MORE = "CREATE TABLE more(id INTEGER PRIMARY KEY)";
  private static final String SCHEMA =
      "SELECT sql FROM sqlite_schema WHERE name NOT GLOB '*__marmot_*' ORDER BY name";

  @TempDir Path directory;

  private Replica open(int node, String... schema) throws SQLException {
    Replica replica = Replica.open(directory, node, schema);
    replica.reopen(StoreOptions.defaults("n" + node).withSchema(new SchemaPace(Duration.ZERO)));
    return replica;
  }

  private static Snapshot snapshot(Replica donor) {
    try (StagedReplica staged = donor.store.stage()) {
      return staged.seal();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        TABLE + ";" + MORE + "| table more",
        "CREATE TABLE t(id INTEGER PRIMARY KEY, v INTEGER, w) | column t.w",
        "CREATE TABLE t(id INTEGER PRIMARY KEY, v TEXT) | column t.v",
        TABLE + ";CREATE INDEX t_v ON t(v) | t_v"
      })
  void snapshotThatWouldDropOrConvert_isRefusedByName(String schema, String name)
      throws SQLException {
    try (Replica donor = open(1, TABLE);
        Replica own = open(2, schema.split(";", -1))) {
      String before = own.query(SCHEMA);
      Snapshot snapshot = snapshot(donor);

      assertThatThrownBy(() -> own.store.install(snapshot))
          .hasMessageContaining("never had " + name + " as");
      assertThat(own.query(SCHEMA)).isEqualTo(before);

      own.store.requireInstall();
      own.store.install(snapshot).close();
      assertThat(own.query(SCHEMA)).isEqualTo(TABLE);
    }
  }

  @Test
  void snapshotWithMoreTables_bringsThem() throws SQLException {
    try (Replica donor = open(1, TABLE, MORE);
        Replica own = open(2, TABLE)) {
      own.store.install(snapshot(donor)).close();

      assertThat(own.query(SCHEMA)).isEqualTo(donor.query(SCHEMA));
    }
  }
}
