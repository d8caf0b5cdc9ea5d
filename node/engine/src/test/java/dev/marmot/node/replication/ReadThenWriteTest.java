package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An application that reads first and writes later in its transactions, as most libraries do. */
@Tag("ci")
final class ReadThenWriteTest {
  /** Prints how many of its transactions failed. */
  private static final String APPLICATION =
      """
      import sqlite3, sys, time
      db = sqlite3.connect(sys.argv[1], timeout=5, isolation_level=None)
      failed = 0
      for i in range(200):
          # Any reader that meets a commit may hold the write lock briefly (walIndexReadHdr).
          db.executescript("BEGIN IMMEDIATE; ROLLBACK")
          db.execute("BEGIN")
          try:
              n = db.execute("SELECT n FROM t").fetchone()[0]
              time.sleep(0.002)
              db.execute("UPDATE t SET n=?", (n + 1,))
              db.execute("COMMIT")
          except sqlite3.OperationalError as e:
              if "locked" not in str(e):
                  raise
              failed += 1
              db.execute("ROLLBACK")
          time.sleep(0.005)
      print(failed)
      """;

  private static final String[] SCHEMA = {
    "CREATE TABLE t(id INTEGER PRIMARY KEY, n)", "INSERT INTO t VALUES(1, 0)"
  };

  @TempDir private Path directory;

  private Replicator start(Side side) {
    side.start();
    Replicator replicator = side.replicator;
    replicator.flush().toCompletableFuture().join();
    // A start writes its epoch to the file, and a flush does not wait for that.
    await().atMost(Duration.ofMinutes(1)).until(() -> side.store.state().minEpoch().containsKey(1));
    return replicator;
  }

  @Test
  void transactions_ofTheOnlyWriter_neverFail() throws Exception {
    try (Side side = Side.open(directory, 1, SCHEMA);
        Replicator replicator = start(side)) {
      Process application =
          new ProcessBuilder("python3", "-c", APPLICATION, directory.resolve("n1.db").toString())
              .redirectErrorStream(true)
              .start();
      String out =
          new String(application.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
      long position = replicator.flush().toCompletableFuture().join();

      assertThat(out).isEqualTo("0");
      assertThat(position).as("what was written is ordered").isGreaterThan(10);
    }
  }

  @Test
  void stop_writesWhatWaitsInMemory() throws Exception {
    try (Side side = Side.open(directory, 1, SCHEMA)) {
      long position;
      try (Replicator replicator = start(side)) {
        side.run("UPDATE t SET n=1");
        position = replicator.flush().toCompletableFuture().join();
      }

      assertThat(side.store.state().position()).isEqualTo(position);
      assertThat(side.store.pendingChanges()).isZero();
    }
  }

  @Test
  @Timeout(300)
  void stop_whileTheApplicationWrites_doesNotWait() throws Exception {
    try (Side side = Side.open(directory, 1, SCHEMA)) {
      try (Replicator replicator = start(side)) {
        side.run("UPDATE t SET n=1");
        assertThat(replicator.flush().toCompletableFuture().join()).isPositive();
        side.run("BEGIN IMMEDIATE");
      }
      side.run("COMMIT");
    }
  }
}
