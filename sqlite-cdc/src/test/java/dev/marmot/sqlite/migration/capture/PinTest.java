package dev.marmot.sqlite.migration.capture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.FileInDoubtException;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.RestartGuard;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.state.Header;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.sqlite.BusyHandler;

class PinTest {
  @TempDir Path directory;

  private Path file;
  private Connection application;
  private RestartGuard guard;
  private Pin pin;

  @BeforeEach
  void open() throws SQLException {
    file = directory.resolve("shop.db");
    application = DriverManager.getConnection("jdbc:sqlite:" + file);
    run("PRAGMA journal_mode=WAL", "CREATE TABLE t(id INTEGER PRIMARY KEY, name TEXT)");
    run("INSERT INTO t VALUES(1,'one'),(2,'two')");
    DatabaseFile database = new DatabaseFile(file, Duration.ofSeconds(1));
    database.useGuardedWal(application, "n1");
    guard = database.guard();
    pin = Pin.open(database);
  }

  @AfterEach
  void close() throws SQLException {
    pin.close();
    guard.close();
    application.close();
  }

  @Test
  void rebuild_isSeenAsItWasBefore() throws SQLException {
    Header known = Header.read(application);
    pin.renew(known);
    run("INSERT INTO t VALUES(3,'three')");
    assertThat(pin.renew(known)).isEqualTo(known);
    run(
        "BEGIN",
        "CREATE TABLE new_t(id INTEGER PRIMARY KEY, name TEXT NOT NULL)",
        "INSERT INTO new_t SELECT id, upper(name) FROM t WHERE id>1",
        "DROP TABLE t",
        "ALTER TABLE new_t RENAME TO t",
        "COMMIT");

    assertThat(pin.renew(known)).isNotEqualTo(known);
    assertThat(pin.renew(known)).isNotEqualTo(known);
    assertThat(namesThen()).isEqualTo("one,two,three");
  }

  @Test
  void afterAnOwnWriteOverANewSchema_nothingIsHeld() throws SQLException {
    Header known = Header.read(application);
    pin.renew(known);
    run("ALTER TABLE t ADD COLUMN price");
    assertThat(pin.renewAfterOwnWrite(known)).isNotEqualTo(known);
    assertThat(pin.before()).isEmpty();
  }

  /** An unfinished reader alone would keep the log growing for as long as it stays. */
  @Test
  void writeAheadLog_staysSmall() throws Exception {
    run("PRAGMA synchronous=OFF", "CREATE TABLE big(id INTEGER PRIMARY KEY, x BLOB)");
    Header known = Header.read(application);
    long lost = 0;
    for (int i = 0; i < 1000; i++) {
      run("INSERT INTO big VALUES(" + i + ",randomblob(30000))");
      pin.renew(known);
      lost += pin.before().isEmpty() ? 1 : 0;
    }
    assertThat(lost).isZero();
    assertThat(Files.size(directory.resolve("shop.db-wal")))
        .isBetween(Pin.MOST_WAL_BYTES / 2, Pin.MOST_WAL_BYTES + (1 << 20));
  }

  @Test
  void litestream_restartsTheLogOfAnIdleFile() throws SQLException {
    run("PRAGMA synchronous=OFF", "PRAGMA wal_autocheckpoint=0", "CREATE TABLE _litestream_seq(n)");
    Header known = Header.read(application);
    try (Connection litestream = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      Statements.execute(litestream, "BEGIN");
      assertThat(Statements.number(litestream, "SELECT count(*) FROM t")).isEqualTo(2);
      run("INSERT INTO t VALUES(3,zeroblob(1100*4096))");
      for (int second = 0; second < 2; second++) {
        pin.stepAside(known);
        assertThat(pin.frames()).isGreaterThan(1_100);
        Statements.execute(litestream, "COMMIT");
        run("PRAGMA wal_checkpoint(PASSIVE)");
        while (second == 1 && Statements.number(application, "PRAGMA wal_checkpoint") == 0) {
          Thread.onSpinWait(); // the guard opens within microseconds, and then it is busy
        }
        Statements.execute(litestream, "BEGIN");
        assertThat(Statements.number(litestream, "SELECT count(*) FROM t")).isEqualTo(3);
        run("INSERT INTO _litestream_seq VALUES(1)");
        pin.renew(known);
      }
      assertThat(pin.frames()).isOne();
      assertThat(pin.before()).isPresent();
    }
  }

  @Test
  @Tag("ci")
  void writeAheadLog_startsAnew_besideAnApplicationThatNeverPauses() throws Exception {
    run("PRAGMA synchronous=OFF", "CREATE TABLE big(id INTEGER PRIMARY KEY, x BLOB)");
    Header known = Header.read(application);
    pin.renew(known);
    FutureTask<Boolean> writing =
        new FutureTask<>(
            () -> {
              try (Query insert = new Query(application, "INSERT INTO big(x) VALUES(1)")) {
                for (int i = 0; i < 60_000; i++) { // thirty times what the log should have
                  insert.update();
                }
              }
              return true;
            });
    new Thread(writing).start();
    while (!writing.isDone()) {
      pin.renew(known);
    }
    assertThat(writing.get()).isTrue();
    try (InputStream wal = Files.newInputStream(directory.resolve("shop.db-wal"))) {
      // The header counts how often the log has begun: sqlite.org/fileformat.html, section 4.1.
      assertThat(ByteBuffer.wrap(wal.readNBytes(16)).getInt(12)).isGreaterThanOrEqualTo(4);
    }
  }

  @Test
  void checkpointThatWaitsForALockWhichThePinHasTakenMeanwhile_endsWhenItStepsAside()
      throws Exception {
    Header known = Header.read(application);
    try (Connection reader = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      Statements.execute(reader, "BEGIN");
      assertThat(Statements.number(reader, "SELECT count(*) FROM t")).isEqualTo(2);
      run("INSERT INTO t VALUES(3,'three')");
      pin.renew(known);
      run("INSERT INTO t VALUES(4,'four')");
      Semaphore waits = new Semaphore(0);
      CompletableFuture<Boolean> goOn = new CompletableFuture<>();
      FutureTask<Long> busy = waitingCheckpoint(goOn, waits);
      Statements.execute(reader, "COMMIT");
      pin.renew(known); // takes the lock that the reader had
      goOn.complete(true);
      for (int i = 0; i < 10; i++) {
        pin.renew(known);
        assertThat(waits.tryAcquire(60, TimeUnit.SECONDS)).as("moving on does not help").isTrue();
      }

      try (PinKeeper keeper = new PinKeeper("n1", pin, () -> known, () -> true)) {
        while (!busy.isDone()) {
          keeper.round();
        }
      }
      assertThat(busy.get()).as("gave up waiting").isZero();
      assertThat(namesThen()).isEqualTo("one,two,three,four");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"VACUUM", "ALTER TABLE t DROP COLUMN name"})
  void checkpointAfterAMigration_succeedsWithinHalfASecondOfRounds(String migration)
      throws Exception {
    Header known = Header.read(application);
    pin.renew(known);
    run(migration);
    try (PinKeeper keeper = new PinKeeper("n1", pin, () -> known, () -> true)) {
      for (int i = 0; i < 20; i++) {
        keeper.round();
      }
      assertThat(namesThen()).as("kept while no checkpoint waits").isEqualTo("one,two");
      FutureTask<Long> busy = waitingCheckpoint();
      for (int i = 0; i < 5; i++) {
        keeper.round();
      }
      assertThat(pin.before()).isEmpty();
      assertThat(busy.get()).as("gave up waiting").isZero();
    }
  }

  @Test
  void checkpointDuringALongComparison_endsIt() throws Exception {
    Header known = Header.read(application);
    pin.renew(known);
    run("ALTER TABLE t DROP COLUMN name");
    FutureTask<Long> busy = waitingCheckpoint();
    String slow =
        "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<2e8)"
            + " SELECT count(*) FROM n,t";
    try (Connection now = DriverManager.getConnection("jdbc:sqlite:" + file);
        PinKeeper keeper = new PinKeeper("n1", pin, () -> known, () -> true)) {
      assertThat(keeper.compare(now, () -> Statements.number(pin.before().orElseThrow(), slow)))
          .isEmpty();
    }
    assertThat(busy.get()).as("gave up waiting").isZero();
  }

  @Test
  void checkpointOfAnIdleFile_needsNoRoundOfTheKeeper() throws Exception {
    Header known = Header.read(application);
    run("PRAGMA busy_timeout=60000");
    try (PinKeeper keeper = new PinKeeper("n1", pin, () -> known, () -> true)) {
      for (int i = 0; i < 4; i++) {
        keeper.round();
      }
    }
    assertThat(Statements.number(application, "PRAGMA wal_checkpoint(TRUNCATE)")).isZero();
    assertThat(namesThen()).isEqualTo("one,two");
  }

  /** Its checkpoints would write pages of the former file into what was copied there. */
  @Test
  void keeper_leavesAFileAlone_thatSomebodyMayBeCopyingOver() throws Exception {
    Header known = Header.read(application);
    pin.renew(known);
    run("INSERT INTO t VALUES(3,'three')");
    try (PinKeeper keeper = new PinKeeper("n1", pin, () -> known, () -> false)) {
      keeper.round();
    }
    assertThat(namesThen()).isEqualTo("one,two");
  }

  @Test
  void checkpoint_isNotKeptWaiting_byANodeThatHasGivenTheFileUp() throws Exception {
    Header known = Header.read(application);
    pin.renew(known);
    FutureTask<Long> busy = waitingCheckpoint();
    BooleanSupplier doubt =
        () -> {
          throw new FileInDoubtException("was set back");
        };
    try (PinKeeper keeper = new PinKeeper("n1", pin, () -> known, doubt)) {
      keeper.round();
    }
    assertThat(busy.get()).as("gave up waiting").isZero();
  }

  private FutureTask<Long> waitingCheckpoint() throws Exception {
    return waitingCheckpoint(CompletableFuture.completedFuture(true), new Semaphore(0));
  }

  /**
   * Returns when a checkpoint of the application waits for a reader; it tells 1 if it gave up.
   *
   * @param goOn it does not look again before this
   * @param waits is told of each pause
   */
  private FutureTask<Long> waitingCheckpoint(CompletableFuture<Boolean> goOn, Semaphore waits)
      throws Exception {
    BusyHandler.setHandler(
        application,
        new BusyHandler() {
          @Override
          protected int callback(int before) {
            waits.release();
            LockSupport.parkNanos(1_000_000); // a busy handler pauses, as SQLite's own does
            return goOn.join() && before < 20_000 ? 1 : 0;
          }
        });
    FutureTask<Long> busy =
        new FutureTask<>(() -> Statements.number(application, "PRAGMA wal_checkpoint(TRUNCATE)"));
    new Thread(busy).start();
    waits.acquire();
    return busy;
  }

  private String namesThen() throws SQLException {
    return Statements.text(pin.before().orElseThrow(), "SELECT group_concat(name) FROM t")
        .orElse("");
  }

  private void run(String... statements) throws SQLException {
    for (String sql : statements) {
      Statements.execute(application, sql);
    }
  }
}
