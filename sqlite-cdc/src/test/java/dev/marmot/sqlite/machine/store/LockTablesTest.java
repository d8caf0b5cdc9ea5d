package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.control.doctor.Doctor;
import dev.marmot.sqlite.control.doctor.FileVerdict;
import dev.marmot.sqlite.control.doctor.Report;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Lock tables of migration tools stay local, unless an earlier release replicated them. */
class LockTablesTest {
  private static final String TABLE = "CREATE TABLE t(k TEXT PRIMARY KEY)";
  private static final String LOCK =
      "CREATE TABLE DATABASECHANGELOGLOCK(ID INTEGER PRIMARY KEY, LOCKED BOOLEAN)";
  private static final String TAKE = "INSERT INTO DATABASECHANGELOGLOCK VALUES(1,1)";

  @TempDir Path directory;

  /** Triggers follow a renamed table, which gives the state that an earlier release left. */
  private Replica upgraded(int node) throws SQLException {
    Replica replica =
        Replica.open(directory, node, TABLE, LOCK.replace("DATABASECHANGELOGLOCK", "former"));
    replica.run("ALTER TABLE former RENAME TO DATABASECHANGELOGLOCK").reopen();
    return replica;
  }

  private static Report examine(Replica replica) {
    return new Doctor(TablePatterns.NONE, false).examine(replica.file);
  }

  @Test
  void lock_countsOneRow_andIsNeitherSentNorReported() throws SQLException {
    try (Replica a = Replica.open(directory, 1, TABLE, LOCK);
        Statement liquibase = a.application().createStatement()) {
      assertThat(liquibase.executeUpdate(TAKE)).isEqualTo(1);

      assertThat(a.capture()).isEmpty();
      assertThat(a.store.warnings()).isEmpty();
      assertThat(a.store.digests()).containsOnlyKeys("t");
      assertThat(examine(a).replicates()).isTrue();
    }
  }

  @Test
  void lockWithTriggers_keepsReplicating_toNodesWhereItHasThem() throws SQLException {
    try (Replica a = upgraded(1);
        Replica b = upgraded(2);
        Replica local = Replica.open(directory, 3, TABLE, LOCK)) {
      a.run(TAKE).publish(b, local);

      assertThat(b.query("SELECT * FROM DATABASECHANGELOGLOCK")).isEqualTo("1|1");
      assertThat(local.query("SELECT * FROM DATABASECHANGELOGLOCK")).isEmpty();
      assertThat(local.store.kept().counts().held()).isZero();
      assertThat(FileVerdict.of("a", examine(a)).lines())
          .anyMatch(line -> line.startsWith("Warning, Liquibase: ") && line.contains("drop"));
    }
  }
}
