package dev.marmot.sqlite.migration.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.file.db.Checkpoints;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.ddl.FileSchema;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LateIndexTest {
  private static final String ROWS =
      "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<3000)"
          + " INSERT INTO t(id,a,b) SELECT i,'A'||(i*7919%3000),i%7 FROM n";
  private static final String TABLE = "CREATE TABLE t(id INTEGER PRIMARY KEY, a TEXT, b INT";

  @TempDir private Path directory;

  /** After each conversion SQLite looks for rows without an entry, and for wrong ones. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        TABLE + ")",
        TABLE + ", v AS (a||b), s INT AS (b*2) STORED)",
        "CREATE TABLE t(id TEXT PRIMARY KEY, a TEXT, b INT) WITHOUT ROWID",
        "CREATE TABLE t(id TEXT PRIMARY KEY, a TEXT UNIQUE ON CONFLICT REPLACE, b INT NOT NULL)",
        "CREATE TABLE t(id INT, a TEXT, b INT, rowid, _rowid_, oid, PRIMARY KEY(id, a))"
      })
  @Tag("ci")
  void indexesOfAllKinds_haveAllEntries(String table) throws Exception {
    try (ConvertedFile file = new ConvertedFile(directory, table)) {
      file.execute(ROWS);
      file.prepare("UPDATE t SET a='new' WHERE id=6;;DELETE FROM t WHERE id%7=0");
      file.follow(
          """
          CREATE INDEX expression ON t(lower(a), b+1);;
          CREATE INDEX part ON t(a) WHERE b=5 AND a>'A2' -- no others;;
          CREATE INDEX constant ON t(b) WHERE b=5 AND id=b;;
          CREATE INDEX every ON t(b) WHERE a IS NOT NULL AND id NOT NULL AND 1;;
          CREATE INDEX descending ON t(b DESC, a COLLATE NOCASE DESC) /* large */;;
          CREATE UNIQUE INDEX one ON t("a" COLLATE NOCASE);;
          CREATE INDEX key ON t(id);;
          CREATE INDEX keyAndMore ON t(id, b)
          """);
      if (table.contains("STORED")) {
        file.follow("CREATE INDEX v ON t(v);;CREATE INDEX s ON t(s, a)");
      }
      assertThat(file.query("SELECT count(*) FROM t INDEXED BY one")).containsExactly("2572");
    }
  }

  @Test
  void longConversion_saysHowFarItIs() throws Exception {
    try (ConvertedFile file = new ConvertedFile(directory, TABLE + ")")) {
      changeAuthor(file);
      Writer writer = new Writer(file.connection, 0);
      var unused =
          Preparation.run(
              file.connection,
              writer,
              file.schema(),
              file.author.schema(),
              Duration.ofMillis(1),
              true);
      assertThat(writer.told)
          .contains("fill table t: 0 of 3,000 rows", "fill an index of table t: 0 of 3,000 rows")
          .hasSizeGreaterThan(2);
      writer.report.end();
      assertThat(writer.report.now()).isEmpty();
    }
  }

  @Test
  void newIndex_onAFileThatRefusesWrites_copiesNoTable() throws Exception {
    try (ConvertedFile file = new ConvertedFile(directory, TABLE + ")")) {
      changeAuthor(file);
      file.convert(file.author.schema());
      file.author.change("CREATE INDEX later ON t(a, id)");
      for (boolean writable : new boolean[] {false, true}) {
        Writer writer = new Writer(file.connection, 0);
        var unused =
            Preparation.run(
                file.connection,
                writer,
                file.schema(),
                file.author.schema(),
                Duration.ZERO,
                writable);
        assertThat(writer.told.isEmpty()).isEqualTo(!writable);
      }
    }
  }

  /** Entries are missing then, which SQLite calls damage when such a row is deleted. */
  @Test
  void halfAnIndex_thatACrashLeft_isRemoved() throws Exception {
    try (ConvertedFile file = new ConvertedFile(directory, TABLE + ")")) {
      changeAuthor(file);
      // The second write says that the index is complete; then its filling begins.
      Writer interrupted = new Writer(file.connection, 2);
      FileSchema to = file.author.schema();
      assertThatThrownBy(
              () ->
                  Preparation.run(
                      file.connection, interrupted, file.schema(), to, Duration.ofMillis(1), true))
          .isInstanceOf(SqliteReplicationException.class);
      assertThat(Thread.interrupted()).isTrue();
      try (Connection next = new DatabaseFile(file.path, Duration.ofSeconds(5)).connect()) {
        assertThat(ConvertedFile.query(next, "PRAGMA integrity_check"))
            .anyMatch(damage -> damage.contains("missing from index __marmot_new_"));
        assertThat(ConvertedFile.query(next, "PRAGMA quick_check")).containsExactly("ok");
        Statements.execute(next, "UPDATE t SET a='application' WHERE id>2990");
        Writer remover = new Writer(next, 0);
        Preparation.clean(next, remover, Duration.ofMillis(10));
        assertThat(remover.told).contains("remove an old table: 0 of 3,000 rows");
        assertThat(ConvertedFile.query(next, "PRAGMA integrity_check")).containsExactly("ok");
        assertThat(ConvertedFile.query(next, "SELECT name FROM sqlite_schema"))
            .noneMatch(name -> name.startsWith("__marmot_new_"));
      }
      file.prepare("");
      file.convert(to);
      assertThat(file.query("SELECT count(*) FROM t INDEXED BY t_a WHERE a='application'"))
          .containsExactly("10");
    }
  }

  /** The author of the schema gives a filled table an index; the file has not followed yet. */
  private static void changeAuthor(ConvertedFile file) throws SQLException {
    file.execute(ROWS);
    file.author.change("CREATE INDEX t_a ON t(a)");
    Statements.trustRows(file.connection);
  }

  /** Writes at once, and interrupts its thread after one of the writes. */
  private static final class Writer implements SchemaWriter {
    private final Connection connection;
    private final int interrupting;
    private final ReportingWriter report;
    private final List<String> told = new ArrayList<>();
    private int writes;

    Writer(Connection connection, int interrupting) throws SQLException {
      this.report = new ReportingWriter(this, Checkpoints.of(connection, () -> {}));
      this.connection = connection;
      this.interrupting = interrupting;
    }

    @Override
    public <T> T write(String what, Waiting.Action<T> action) throws SQLException {
      T made = Waiting.immediately(connection, what, action);
      if (++writes == interrupting) {
        Thread.currentThread().interrupt();
      }
      return made;
    }

    @Override
    public void progress(String what, long done, long all) {
      report.progress(what, done, all);
      told.add(report.now());
    }
  }
}
