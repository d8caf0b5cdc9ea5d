package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.FileInDoubtException;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.snapshot.Adoption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What people do to a file while Marmot has it open, with the tools that they use. */
@Tag("ci")
final class FileInDoubtTest extends WithReplicas {
  private static final String SCHEMA =
      "CREATE TABLE t(id INTEGER PRIMARY KEY, v); CREATE INDEX v ON t(v)";

  private static final String ROWS =
      "WITH RECURSIVE n(i) AS (SELECT %d UNION ALL SELECT i+1 FROM n WHERE i<%d)"
          + " INSERT INTO t SELECT i, hex(randomblob(300)) FROM n";

  private void shell(String command) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder("sh", "-ec", command).directory(directory.toFile()).inheritIO().start();
    assertThat(process.waitFor()).as(command).isZero();
  }

  /** A node with a past, and a file {@code backup.db} of 300 rows that is older than the node's. */
  private Replica node(boolean withMarmot) throws Exception {
    if (!withMarmot) {
      Shell.run(directory.resolve("backup.db"), SCHEMA + ";" + ROWS.formatted(1, 300));
    }
    Replica a = open(1, "CREATE TABLE t(id INTEGER PRIMARY KEY, v)", "CREATE INDEX v ON t(v)");
    a.store.start("1 00");
    a.run(ROWS.formatted(1, 300));
    a.publish();
    if (withMarmot) {
      shell("sqlite3 node1.db \"VACUUM INTO 'backup.db'\"");
    }
    a.run("DELETE FROM t WHERE id%3=0", ROWS.formatted(301, 900));
    a.publish();
    a.application.close();
    return a;
  }

  /** Wakes as in a running node; completes with what it finds. */
  private static CompletableFuture<FileInDoubtException> watched(Replica a) {
    CompletableFuture<FileInDoubtException> found = new CompletableFuture<>();
    a.store.onCommit(() -> a.store.doubt().ifPresent(found::complete));
    return found;
  }

  @ParameterizedTest
  @CsvSource({
    "cp backup.db new.db && mv new.db node1.db, replaced, true",
    "cp backup.db new.db && mv new.db node1.db, replaced, false",
    "mv node1.db old.db && cp backup.db node1.db, deleted|replaced, true",
    "cp backup.db node1.db, overwritten|emptied, true",
    "cp backup.db node1.db, overwritten|emptied, false",
    "dd if=backup.db of=node1.db conv=notrunc status=none, overwritten, true",
    "dd if=backup.db of=node1.db conv=notrunc status=none, overwritten, false",
    "rm node1.db && sqlite3 backup.db .dump | sqlite3 node1.db, deleted|replaced, false",
  })
  void whatIsPutInItsPlace_isNoticed_andStaysWhole(String command, String what, boolean withMarmot)
      throws Exception {
    Replica a = node(withMarmot);
    CompletableFuture<FileInDoubtException> found = watched(a);
    shell(command);
    FileInDoubtException doubt = found.get(1, TimeUnit.MINUTES);

    assertThat(doubt.what()).containsPattern("node1.db was (" + what + ")");
    // The write-ahead log of before would damage it for whoever opens it next.
    assertThat(Shell.run(a.file, "SELECT count(*), max(id) FROM t; PRAGMA integrity_check"))
        .isEqualTo("300|300\nok");
    assertNothingIsDone(a);
    a.store.close();
    assertThat(Shell.run(a.file, "SELECT count(*) FROM t")).isEqualTo("300");
  }

  private static void assertNothingIsDone(Replica a) {
    assertThatThrownBy(a::capture).isInstanceOf(FileInDoubtException.class);
    assertThatThrownBy(a.store::begin).isInstanceOf(FileInDoubtException.class);
    assertThatThrownBy(a.store::stage).isInstanceOf(FileInDoubtException.class);
    assertThatThrownBy(a.store::sync).isInstanceOf(FileInDoubtException.class);
    assertThatThrownBy(() -> a.store.meta("k", "v")).isInstanceOf(FileInDoubtException.class);
  }

  @ParameterizedTest
  @CsvSource({
    ": > node1.db, emptied",
    "rm node1.db, deleted",
    "rm node1.db-wal, lost its",
    "dd if=/dev/zero of=node1.db bs=4096 count=1 conv=notrunc status=none, overwritten"
  })
  void whatIsTakenAway_isNoticed(String command, String what) throws Exception {
    Replica a = node(true);
    CompletableFuture<FileInDoubtException> found = watched(a);
    shell(command);
    assertThat(found.get(1, TimeUnit.MINUTES).what()).contains(what);
    assertNothingIsDone(a);
  }

  @Test
  void anAdoptionThatAReaderKeepsInTheLog_isNoOverwrite() throws Exception {
    Replica before = node(true);
    before.store.close();
    shell("cp node1.db unadopted.db");
    Replica a;
    try (Connection reader = DriverManager.getConnection("jdbc:sqlite:" + before.file);
        Statement statement = reader.createStatement()) {
      statement.execute("BEGIN");
      statement.execute("SELECT count(*) FROM t");
      assertThat(Adoption.adopt(before.file)).isTrue();
      a = open(1);

      assertThat(a.capture()).isEmpty();
      assertThat(a.store.doubt()).isEmpty();
    }

    a.store.start("2 00");
    Shell.run(a.file, "PRAGMA wal_checkpoint(PASSIVE)");
    assertThat(a.capture()).isEmpty();
    CompletableFuture<FileInDoubtException> found = watched(a);
    shell("dd if=unadopted.db of=node1.db conv=notrunc status=none");
    assertThat(found.get(1, TimeUnit.MINUTES).what()).contains("overwritten");
  }

  /** The former file is whole, too: it can be put back. */
  @Test
  void aFileThatWasMovedAway_hasWhatWasInItsLog() throws Exception {
    Replica a = node(true);
    CompletableFuture<FileInDoubtException> found = watched(a);
    shell("mv node1.db old.db && cp backup.db node1.db");
    found.get(1, TimeUnit.MINUTES);
    assertThat(Shell.run(directory.resolve("old.db"), "SELECT count(*), max(id) FROM t"))
        .isEqualTo("800|900");
  }

  /** SQLite's own tool writes through the write-ahead log, as a transaction. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void restore_isNoticed_andStaysWhole(boolean withMarmot) throws Exception {
    Replica a = node(withMarmot);
    CompletableFuture<FileInDoubtException> found = watched(a);
    shell("sqlite3 node1.db '.restore backup.db'");
    if (withMarmot) {
      assertThat(found.get(1, TimeUnit.MINUTES).what()).contains("restored from an older copy");
    }
    assertThatThrownBy(a::capture).isInstanceOf(FileInDoubtException.class);
    assertThat(Shell.run(a.file, "SELECT count(*) FROM t; PRAGMA integrity_check"))
        .isEqualTo("300\nok");
    assertNothingIsDone(a);
  }

  /** A commit with a long write-ahead log copies that into the file. */
  @Test
  void theNextCommit_doesNotDamageWhatWasPutThere() throws Exception {
    Replica a = node(true);
    Shell.run(a.file, "PRAGMA wal_autocheckpoint=0; " + ROWS.formatted(1_001, 20_000));
    for (int position = 1; position < 100; position++) {
      try (ApplyTransaction transaction = a.store.begin()) {
        transaction.position(1, position);
        transaction.commit();
      }
    }
    shell("cp backup.db node1.db");
    assertThatThrownBy(a.store::begin).isInstanceOf(FileInDoubtException.class);
    assertThat(Files.mismatch(directory.resolve("backup.db"), a.file)).isEqualTo(-1);
  }

  /** Checkpoints, vacuums and migrations write to the file, too. */
  @Test
  void whatSqliteDoesItself_isNoDoubt() throws SQLException, IOException, InterruptedException {
    Replica a = open(1, "CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
    CompletableFuture<FileInDoubtException> found = watched(a);
    Path file = a.file;
    for (int i = 0; i < 30; i++) {
      Shell.run(
          file,
          ROWS.formatted(1 + i * 300, 300 + i * 300)
              + "; PRAGMA wal_checkpoint; DELETE FROM t WHERE id%2=0; CREATE TABLE u"
              + i
              + "(k TEXT PRIMARY KEY); PRAGMA wal_checkpoint(TRUNCATE)");
      a.publish();
      a.run(i % 3 == 0 ? "VACUUM" : "ALTER TABLE t ADD COLUMN c" + i);
      TimeUnit.MILLISECONDS.sleep(20); // several looks between the steps
    }
    assertThat(found).isNotDone();
    assertThat(a.store.doubt()).isEmpty();
    assertThat(Files.exists(file.resolveSibling("node1.db-wal"))).isTrue();
  }
}
