package dev.marmot.sqlite.control.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.control.doctor.Report.Finding;
import dev.marmot.sqlite.control.doctor.Report.Level;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.DatabaseFileException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.keys.KeyOwner;
import dev.marmot.sqlite.file.triggers.Cleanup;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.migration.apply.PlannedChange;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DoctorTest {
  @TempDir Path directory;

  private Path file(String... statements) throws SQLException {
    Path file = directory.resolve("app.db");
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
    return file;
  }

  private static Report examine(Path file, String... excluded) {
    return new Doctor(TablePatterns.of(List.of(excluded)), true).examine(file);
  }

  private static List<String> whats(Report report, Level level) {
    return report.findings().stream()
        .filter(f -> f.level() == level)
        .map(f -> f.subject() + ": " + f.what())
        .toList();
  }

  @Test
  void otherSqliteFiles_areNamed_unlessExcludedOrMarmots() throws SQLException, IOException {
    Path file = file("CREATE TABLE t(id INTEGER PRIMARY KEY)");
    for (String name : List.of("users", "cache.db", "backup.db")) {
      Files.copy(file, directory.resolve(name));
    }
    try (Connection backup =
            DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("backup.db"));
        Statement statement = backup.createStatement()) {
      statement.execute("CREATE TABLE __marmot_backup(key, value)");
    }
    Files.createSymbolicLink(directory.resolve("link.db"), file);
    Files.writeString(directory.resolve("upload.db"), "x".repeat(4096));

    assertThat(whats(examine(file, "cache.db"), Level.WARNING))
        .filteredOn(what -> what.contains("another SQLite file"))
        .containsExactly("file users: it is another SQLite file, and is not replicated");
  }

  @Test
  void plan_saysWhatAMigrationDoesToEachTable() throws SQLException, IOException {
    Path file =
        file(
            "CREATE TABLE large(id INTEGER PRIMARY KEY, a, b)",
            "CREATE TABLE keyless(a, b)",
            "CREATE TABLE gone(id INTEGER PRIMARY KEY)",
            "CREATE TABLE same(id INTEGER PRIMARY KEY)",
            "INSERT INTO large(a) WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM c"
                + " WHERE i<200000) SELECT i FROM c",
            "INSERT INTO keyless SELECT a,b FROM large");
    byte[] before = Files.readAllBytes(file);
    Doctor doctor = new Doctor(TablePatterns.NONE, false);

    assertThat(
            doctor.plan(
                file,
                "ALTER TABLE large DROP COLUMN b; ALTER TABLE keyless RENAME COLUMN a TO c;"
                    + " CREATE INDEX i ON keyless(b); DROP TABLE gone; CREATE TABLE fresh(a);"))
        .extracting(change -> change.table() + " " + change.way() + " " + change.rows())
        .containsExactly(
            "large IN_STEPS 200000", "keyless LOCKED 200000", "gone DROPPED 0", "fresh CREATED 0");
    assertThat(doctor.plan(file, "ALTER TABLE large ADD COLUMN c"))
        .extracting(PlannedChange::way)
        .containsExactly(PlannedChange.Way.AT_ONCE);
    for (String migration :
        List.of(
            "-- +goose Up\r\n%s\r\n-- +goose Down\r\nDROP TABLE large;",
            "-- migrate:down\nDROP TABLE large;\n-- migrate:up transaction:false\n%s",
            ".timeout 5000\n%s")) {
      String backfill =
          "ALTER TABLE large ADD COLUMN c; CREATE TRIGGER g AFTER INSERT ON gone BEGIN SELECT 1; DELETE FROM keyless; END; UPDATE Large SET c=a;";
      assertThat(doctor.plan(file, migration.formatted(backfill)))
          .extracting(change -> change.table() + " " + change.way() + " " + change.rows())
          .containsExactly("large WRITTEN 200000");
    }
    assertThat(Files.readAllBytes(file)).isEqualTo(before);
    assertThatThrownBy(() -> doctor.plan(file, "DROP TABLE lacking"))
        .hasMessageContaining("no such table: lacking");
  }

  @Test
  void uniqueParent_saysWhatBecomesOfItsChildren() throws SQLException {
    Path file =
        file(
            "CREATE TABLE buyer(id INTEGER PRIMARY KEY, email UNIQUE)",
            "CREATE TABLE sale(id INTEGER PRIMARY KEY, buyer NOT NULL REFERENCES Buyer, code UNIQUE)",
            "CREATE TABLE likes(buyer REFERENCES buyer, thing, PRIMARY KEY(buyer, thing))",
            "CREATE TABLE memo(id INTEGER PRIMARY KEY, buyer REFERENCES buyer)");

    assertThat(whats(examine(file), Level.NOTE))
        .filteredOn(what -> what.contains("the later row is removed"))
        .singleElement(InstanceOfAssertFactories.STRING)
        .startsWith("table buyer: ")
        .endsWith(
            "its rows in likes, sale go to the conflict log, and its rows in memo lose their reference");
  }

  @Test
  void plainFile_isFine_andIsNotTouched() throws SQLException, IOException {
    Path file =
        file("CREATE TABLE t(k TEXT PRIMARY KEY NOT NULL, v)", "INSERT INTO t VALUES('a',1)");
    byte[] before = Files.readAllBytes(file);

    Report report = examine(file);

    assertThat(report.replicates()).isTrue();
    assertThat(report.replicated()).containsExactly("t");
    assertThat(whats(report, Level.WARNING)).isEmpty();
    assertThat(report.facts())
        .containsEntry("journal_mode", "delete")
        .containsEntry("encoding", "UTF-8")
        .containsEntry("quick_check", "ok")
        .containsEntry("marmot", "never replicated");
    assertThat(Files.readAllBytes(file)).isEqualTo(before);
    try (var files = Files.list(directory)) {
      assertThat(files).containsExactly(file);
    }
  }

  @Test
  void integerPrimaryKey_isOnlyANote() throws SQLException {
    Path file = file("CREATE TABLE a(id INTEGER PRIMARY KEY)");
    assertThat(whats(examine(file), Level.WARNING)).isEmpty();

    StoreOptions options = StoreOptions.defaults("n1").withKeysOf(new KeyOwner(1, Set.of(1, 2)));
    SqliteReplicaStore.open(file, options).close();

    assertThat(examine(file).findings()).allMatch(finding -> finding.level() == Level.NOTE);
  }

  @Test
  void indexWhoseFunctionsAreMissing_isNamed_andReplicates() throws SQLException {
    Report report =
        examine(
            file(
                "CREATE TABLE p(fid INTEGER PRIMARY KEY, geom BLOB)",
                "CREATE VIRTUAL TABLE rtree_p_geom USING rtree(id, minx, maxx, miny, maxy)",
                "CREATE TRIGGER rtree_p_geom_insert AFTER INSERT ON p WHEN NOT ST_IsEmpty(NEW.geom)"
                    + " BEGIN INSERT OR REPLACE INTO rtree_p_geom"
                    + " VALUES(NEW.fid, coalesce(ST_MinX(NEW.geom),0), 0, 0, 0); END"));
    assertThat(report.replicates()).isTrue();
    assertThat(report.replicated()).containsExactly("p");
    assertThat(whats(report, Level.WARNING))
        .anySatisfy(
            what ->
                assertThat(what)
                    .startsWith(
                        "table p: its trigger rtree_p_geom_insert calls st_isempty, st_minx,"
                            + " which Marmot does not have"));
  }

  @Test
  void tablesOfOtherReplicators_areNamed_andNoProblem() throws SQLException {
    Report report =
        examine(
            file(
                "CREATE TABLE t(k TEXT PRIMARY KEY NOT NULL)",
                "CREATE TABLE _litestream_lock(id INTEGER)"));
    assertThat(report.replicates()).isTrue();
    assertThat(report.replicated()).containsExactly("t");
    assertThat(whats(report, Level.NOTE))
        .contains(
            "table _litestream_lock: it belongs to Litestream and says where this one file stands,"
                + " so it is left out");
  }

  @Test
  void everythingThatMatters_isNamed() throws SQLException {
    Path file =
        file(
            "PRAGMA encoding='UTF-16le'",
            "CREATE TABLE auto(id INTEGER PRIMARY KEY AUTOINCREMENT, v)",
            "CREATE TABLE chosen(id INTEGER PRIMARY KEY, v)",
            "CREATE TABLE nokey(v)",
            "CREATE TABLE nulls(k TEXT PRIMARY KEY, v)",
            "INSERT INTO nulls VALUES(NULL,1)",
            "CREATE TABLE hidden(rowid, _rowid_, oid)",
            "CREATE TABLE gen(k TEXT PRIMARY KEY NOT NULL, a, g AS (a+1) UNIQUE)",
            "CREATE TABLE parent(k TEXT PRIMARY KEY NOT NULL)",
            "CREATE TABLE child(k TEXT PRIMARY KEY NOT NULL, p REFERENCES parent(k))",
            "INSERT INTO child VALUES('c','gone')",
            "CREATE VIRTUAL TABLE ft USING fts5(v, content='')",
            "CREATE TABLE doc(k TEXT PRIMARY KEY NOT NULL, v)",
            "CREATE VIRTUAL TABLE doc_ft USING fts5(v)",
            "CREATE VIRTUAL TABLE own USING fts5(v)",
            "CREATE TRIGGER doc_i AFTER INSERT ON doc BEGIN INSERT INTO doc_ft VALUES(new.v); END",
            "CREATE TRIGGER doc_d AFTER DELETE ON doc BEGIN UPDATE auto SET v=1; END",
            "CREATE TRIGGER doc_n AFTER INSERT ON doc BEGIN UPDATE auto SET v=v+1; END",
            "CREATE TABLE sessions(v)");

    Report report = examine(file, "SESSION?");

    assertThat(report.replicates()).isFalse();
    assertThat(report.replicated())
        .containsExactly(
            "auto", "child", "chosen", "doc", "gen", "nokey", "nulls", "own", "parent");
    assertThat(whats(report, Level.PROBLEM))
        .hasSize(2)
        .anyMatch(w -> w.startsWith("table ft: it is not replicated: it is a full-text table"))
        .anyMatch(
            w -> w.startsWith("table hidden: it is not replicated: it declares no primary key"));
    assertThat(whats(report, Level.WARNING))
        .hasSize(6)
        .anyMatch(w -> w.startsWith("table nulls: 1 rows have NULL in the primary key"))
        .anyMatch(w -> w.startsWith("table parent: the application chooses its keys, and other"))
        .anyMatch(w -> w.startsWith("table own: its rows replicate by rowid"))
        .anyMatch(w -> w.startsWith("file: its encoding is UTF-16le"))
        .anyMatch(w -> w.startsWith("file: rows refer to rows that are missing: child (1)"))
        .anyMatch(w -> w.startsWith("table doc: its trigger doc_n counts in v: where two nodes"));
    assertThat(whats(report, Level.NOTE))
        .anyMatch(w -> w.startsWith("table nokey: it declares no primary key: rows that nodes"))
        .anyMatch(w -> w.startsWith("table doc: the application chooses its keys: of two rows"))
        .anyMatch(w -> w.startsWith("table auto: with several writers its keys come from separate"))
        .anyMatch(w -> w.startsWith("table chosen: with several writers its keys come from"))
        .anyMatch(w -> w.startsWith("table gen: where two nodes give its UNIQUE columns the same"))
        .anyMatch(
            w -> w.startsWith("file: it is in journal mode delete; Marmot switches it to WAL"))
        .anyMatch(w -> w.startsWith("application: without a busy timeout"))
        .anyMatch(w -> w.startsWith("application: a transaction that reads first"))
        .anyMatch(w -> w.startsWith("application: PRAGMA locking_mode=EXCLUSIVE keeps Marmot out"))
        .anyMatch(w -> w.startsWith("application: setting a journal mode other than WAL fails"))
        .anyMatch(w -> w.startsWith("application: an authorizer that denies"))
        .anyMatch(w -> w.startsWith("application: sqlite3_blob_write fires no trigger"))
        .anyMatch(w -> w.contains("doc_i keeps a search index and runs on every node"))
        .anyMatch(w -> w.contains("doc_d runs where the application writes"));
    assertThat(report.findings().stream().filter(f -> f.level() != Level.NOTE))
        .extracting(Finding::advice)
        .doesNotContain("");
  }

  @Test
  void countThatDeletesLower_isNotRecommendedAsACounter() throws SQLException {
    Report report =
        examine(
            file(
                "CREATE TABLE post(id INTEGER PRIMARY KEY, replies INT)",
                "CREATE TABLE reply(id INTEGER PRIMARY KEY, post INT)",
                "CREATE TRIGGER up AFTER INSERT ON reply BEGIN UPDATE post SET replies=replies+1; END",
                "CREATE TRIGGER down AFTER DELETE ON reply BEGIN UPDATE post SET replies=replies-1; END"));

    assertThat(whats(report, Level.WARNING)).singleElement().asString().contains("down", "drifts");
    assertThat(report.findings()).noneMatch(it -> it.advice().contains("counter post.replies"));
  }

  @Test
  void amountBesideItsCurrency_isSuggestedAsAGroup() throws SQLException {
    Report report =
        examine(
            file(
                "CREATE TABLE a(id INTEGER PRIMARY KEY, amount, note, currency)",
                "CREATE TABLE b(id INTEGER PRIMARY KEY, feeCents, feeCurrency, total)",
                "CREATE TABLE c(id INTEGER PRIMARY KEY, name, currency)"));

    assertThat(report.findings().stream().map(Finding::advice).filter(it -> it.contains("group")))
        .containsExactly(
            "if they belong together, run `marmot policy add 'group a.amount,currency'`",
            "if they belong together, run `marmot policy add 'group b.feecents,feecurrency'`");
  }

  @Test
  void fileWithoutTables_isAProblem() throws SQLException {
    assertThat(whats(examine(file("CREATE VIEW v AS SELECT 1")), Level.PROBLEM))
        .containsExactly("file: no table of it replicates");
  }

  @Test
  void longReader_isNamedWhileItKeepsTheWal_andWhatItLeavesIsNot() throws Exception {
    Path file = file("PRAGMA journal_mode=WAL", "CREATE TABLE t(k TEXT PRIMARY KEY NOT NULL, v)");
    try (Connection reader = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement reading = reader.createStatement();
        Connection writer = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement writing = writer.createStatement()) {
      reading.execute("BEGIN");
      reading.execute("SELECT count(*) FROM t");
      writing.execute("PRAGMA synchronous=OFF");
      writing.execute("INSERT INTO t VALUES('big', zeroblob(70<<20))");

      Report report = examine(file);

      assertThat(whats(report, Level.WARNING))
          .hasSize(1)
          .anyMatch(
              w ->
                  w.matches(
                      "file: 1[78]\\d{3} pages of its WAL cannot be copied into it: a reader .*"));
      assertThat(Long.parseLong(report.facts().get("wal_pages_waiting"))).isGreaterThan(17_000);

      reading.execute("COMMIT");
      writing.execute("INSERT INTO t VALUES('small', 1)");
      report = examine(file);
      assertThat(whats(report, Level.WARNING)).isEmpty();
      assertThat(whats(report, Level.NOTE))
          .anyMatch(w -> w.matches("file: its WAL takes \\d+ MiB of the disk, nearly all .*"));
      assertThat(report.facts()).containsEntry("wal_pages_waiting", "0");
    }
  }

  @Test
  void rowsWithoutKey_thatCameLater_areCounted() throws SQLException {
    Path file = file("CREATE TABLE t(k TEXT PRIMARY KEY, v)");
    try (SqliteReplicaStore store = SqliteReplicaStore.open(file, StoreOptions.defaults("n1"))) {
      assertThat(store.warnings()).isEmpty();
    }
    var unused = file("INSERT INTO t VALUES(NULL,1),(NULL,2)");

    Report report = examine(file);

    assertThat(whats(report, Level.WARNING))
        .containsExactly("table t: 2 rows have NULL in the primary key and do not replicate");
    assertThat(report.facts().get("marmot")).startsWith("node ? before its first entry, 2 rows");
  }

  @Test
  void leftoversOfTheOldMarmot_areNamed_andCleanupRemovesThem() throws SQLException {
    Path file =
        file(
            "CREATE TABLE t(k TEXT PRIMARY KEY NOT NULL)",
            "CREATE TABLE __marmot__t_change_log(id INTEGER PRIMARY KEY AUTOINCREMENT, val_k TEXT,"
                + " type TEXT, created_at INTEGER, state INTEGER)",
            "CREATE INDEX __marmot__t_change_log_state_index ON __marmot__t_change_log(state)",
            "CREATE TRIGGER __marmot__t_change_log_on_insert AFTER INSERT ON t BEGIN"
                + " INSERT INTO __marmot__t_change_log(val_k,type) VALUES(new.k,'insert'); END");

    Report report = examine(file);

    assertThat(whats(report, Level.PROBLEM))
        .singleElement()
        .asString()
        .contains("Marmot 0.3 to 0.8 (__marmot__t_change_log, __marmot__t_change_log_on_insert)");
    assertThat(report.findings().get(0).advice()).contains("marmot cleanup --db-path");

    assertThat(new Cleanup(new DatabaseFile(file, Duration.ofSeconds(1))).run().removed())
        .isEqualTo(3);
    assertThat(examine(file).replicates()).isTrue();
  }

  @Test
  void replicatedFullTextTable_isNoProblem() throws SQLException {
    Path file = file("CREATE VIRTUAL TABLE f USING fts5(v)");
    SqliteReplicaStore.open(file, StoreOptions.defaults("n1")).close();

    assertThat(whats(examine(file), Level.PROBLEM)).isEmpty();
  }

  @Test
  void standby_isNoProblem_andCleanupMakesItWritable() throws SQLException {
    Path file = file("CREATE TABLE t(id INTEGER PRIMARY KEY)");
    try (SqliteReplicaStore store = SqliteReplicaStore.open(file, StoreOptions.defaults("n1"))) {
      store.refuseWrites(Optional.of("standby"));
    }

    assertThat(whats(examine(file), Level.PROBLEM)).isEmpty();
    var unused = new Cleanup(new DatabaseFile(file, Duration.ofSeconds(1))).run();
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      Statements.execute(connection, "INSERT INTO t VALUES(1)");
      assertThat(Statements.number(connection, "SELECT count(*) FROM sqlite_schema")).isOne();
    }
  }

  @Test
  void fileThatIsNone_saysSo() throws IOException {
    Path file =
        Files.writeString(directory.resolve("x.db"), "not a database, but long enough".repeat(99));

    assertThatThrownBy(() -> examine(file))
        .isInstanceOf(DatabaseFileException.class)
        .hasMessageContaining("it is not a SQLite database, or it is encrypted");
  }

  @Test
  @Tag("ci")
  void exclusiveHolder_isTheReason() throws SQLException {
    Path file = file("CREATE TABLE t(k TEXT PRIMARY KEY NOT NULL)");
    try (Connection holder = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = holder.createStatement()) {
      statement.execute("PRAGMA locking_mode=EXCLUSIVE");
      statement.execute("INSERT INTO t VALUES('a')");

      assertThatThrownBy(() -> examine(file))
          .hasMessageContaining("another process has it locked")
          .hasMessageContaining("locking_mode=EXCLUSIVE");
    }
  }

  @Test
  void damagedFile_isAProblem() throws SQLException, IOException {
    Path file =
        file(
            "CREATE TABLE t(k TEXT PRIMARY KEY NOT NULL, v)",
            "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<500)"
                + " INSERT INTO t SELECT 'k'||i, hex(randomblob(20)) FROM n");
    byte[] bytes = Files.readAllBytes(file);
    java.util.Arrays.fill(bytes, 3 * 4096, 3 * 4096 + 200, (byte) 7);
    Files.write(file, bytes);

    assertThat(whats(examine(file), Level.PROBLEM))
        .singleElement()
        .asString()
        .startsWith("file: it is damaged");
  }
}
