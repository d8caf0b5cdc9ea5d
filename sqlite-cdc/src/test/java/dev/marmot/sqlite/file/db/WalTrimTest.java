package dev.marmot.sqlite.file.db;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WalTrimTest {
  private static final long MIB = 1 << 20;
  @TempDir private Path directory;
  private Path wal;
  private Connection application;
  private Connection applier;
  private Connection reader;

  @BeforeEach
  void open() throws Exception {
    DatabaseFile file =
        new DatabaseFile(Files.createFile(directory.resolve("app.db")), Duration.ofSeconds(5));
    wal = directory.resolve("app.db-wal");
    application = file.connect();
    applier = file.connect();
    reader = file.connect();
    run(
        application,
        "PRAGMA journal_mode=WAL",
        "PRAGMA synchronous=OFF",
        "PRAGMA user_version=-7",
        "CREATE TABLE t(x)");
    run(applier, "PRAGMA synchronous=OFF", "PRAGMA journal_mode=WAL");
    file.guard().start("n1");
    run(reader, "BEGIN", "SELECT count(*) FROM t");
  }

  @AfterEach
  void close() throws SQLException {
    RestartGuard.of(applier).close();
    reader.close();
    applier.close();
    application.close();
  }

  @Test
  void applicationCommitsDuringEachCheckpoint_logStartsAnewAllTheSame() throws Exception {
    run(applier, "PRAGMA wal_autocheckpoint=0");
    AtomicInteger moves = new AtomicInteger();
    Checkpoints checkpoints =
        Checkpoints.of(
            applier,
            () -> {
              if (moves.incrementAndGet() == 2) {
                run(application, "INSERT INTO t VALUES(1)");
              }
              moveReader();
            });

    for (int step = 0; step < 50; step++) {
      run(applier, "INSERT INTO t VALUES(zeroblob(1000000))");
      moves.set(0);
      checkpoints.run();
    }

    assertThat(Files.size(wal)).isLessThan(20 * MIB);
  }

  @Test
  void veryLargeLog_goesPieceByPiece() throws Exception {
    run(application, "INSERT INTO t VALUES(zeroblob(110000000))");
    long grown = Files.size(wal);

    new WalTrim(applier, wal, this::moveReader, Waiting.Action::run).run();
    assertThat(Files.size(wal)).isEqualTo(grown - 64 * MIB);
    new WalTrim(applier, wal, this::moveReader, Waiting.Action::run).run();

    assertThat(Files.size(wal)).as("one frame").isEqualTo(32 + 24 + 4096);
    assertThat(Statements.number(application, "PRAGMA user_version")).isEqualTo(-7);
    assertThat(Statements.text(application, "PRAGMA integrity_check")).contains("ok");
    assertThat(Statements.number(applier, "PRAGMA busy_timeout")).isEqualTo(5_000);
  }

  private void moveReader() {
    run(reader, "ROLLBACK", "BEGIN", "SELECT count(*) FROM t");
  }

  private static void run(Connection connection, String... statements) {
    try {
      for (String sql : statements) {
        Statements.execute(connection, sql);
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}
