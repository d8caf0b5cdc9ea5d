package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.apply.install.InstallTransaction;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.control.doctor.Doctor;
import dev.marmot.sqlite.migration.apply.PlannedChange;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tables at SQLite's default limit of 2,000 columns. */
@Tag("ci")
class WideTableTest {
  private static final String WIDE =
      "CREATE TABLE wide(k TEXT PRIMARY KEY, u UNIQUE, " + Pair.columns(1_998, "c", "") + ")";

  private final Doctor doctor = new Doctor(TablePatterns.NONE, true);

  @TempDir Path directory;

  @Test
  void widestTable_replicates_andIsExamined() throws SQLException {
    try (Pair pair = new Pair(directory, WIDE)) {
      pair.write(
          "INSERT INTO wide(k,u,c1998) VALUES('a',1,'first'),('b',2,0.5)",
          "REPLACE INTO wide(k,u,c1998) VALUES('c',1,'last')");

      assertThat(pair.query("SELECT k,c1998 FROM wide ORDER BY k")).isEqualTo("b|0.5\nc|last");
      assertThat(doctor.examine(pair.a.file).replicated()).containsExactly("wide");
      assertThat(doctor.plan(pair.a.file, "ALTER TABLE wide DROP COLUMN c7"))
          .extracting(PlannedChange::table)
          .containsExactly("wide");
    }
  }

  @Test
  void widestTable_isInstalledFromASnapshot() throws SQLException {
    try (Replica a = Replica.open(directory, 1, WIDE, "INSERT INTO wide(k,c1998) VALUES('a',7)");
        Replica b = Replica.open(directory, 2, WIDE);
        StagedReplica staged = a.store.stage()) {
      try (InstallTransaction install = b.install(staged.seal())) {
        install.commit();
      }

      assertThat(b.query("SELECT k,c1998 FROM wide")).isEqualTo("a|7");
    }
  }

  @Test
  void widestKey_replicates() throws SQLException {
    String table = "CREATE TABLE t(%s, PRIMARY KEY(%1$s))".formatted(Pair.columns(200, "c", ""));
    try (Pair pair = new Pair(directory, table)) {
      pair.write("INSERT INTO t VALUES(" + Pair.columns(200, "", "") + ")", "UPDATE t SET c200=0");

      assertThat(pair.query("SELECT c199,c200 FROM t")).isEqualTo("199|0");
    }
  }

  @Test
  void tooWideKeyOrUniqueIndex_isRefusedByName_andTheRestIsCaptured() throws SQLException {
    try (Replica a =
        Replica.open(
            directory,
            1,
            "CREATE TABLE t(k PRIMARY KEY)",
            "CREATE TABLE keyed(%s, PRIMARY KEY(%1$s))".formatted(Pair.columns(2_000, "c", "")),
            "CREATE TABLE indexed_(%s, UNIQUE(%1$s))".formatted(Pair.columns(201, "c", "")))) {
      a.run(
          "INSERT INTO keyed(c1) VALUES(1)",
          "INSERT INTO indexed_(c1) VALUES(1)",
          "INSERT INTO t VALUES(1)");

      assertThat(a.capture().orElseThrow().rows()).extracting(RowImage::table).containsExactly("t");
      assertThat(a.store.warnings())
          .hasSize(2)
          .allMatch(w -> w.matches("table (keyed|indexed_) is not replicated: .* 200 columns; .*"));
    }
  }
}
