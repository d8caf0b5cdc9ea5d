package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Workers with the system's SQLite beside a store. That of Debian 12 has the WAL-reset bug. */
@EnabledOnOs(OS.LINUX)
@Tag("ci")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class OlderSqliteTest {
  private static final String TABLE = "CREATE TABLE notes(id INTEGER PRIMARY KEY, body BLOB)";
  private static final String WORKER = "src/test/resources/pausing_worker.py";

  /** Several steps of the guard and of the read snapshot. A shorter time only tests less. */
  private static final long REACTION_MILLIS = 250;

  /** How many commits a worker may make before the store looks at the file again. */
  private static final int LEAD = 20;

  @TempDir Path directory;
  private Replica node;
  private Replica other;
  private Worker first;
  private Worker second;
  private int rows;

  /** Who commits while the checkpoint is paused. */
  enum Writer {
    MARMOT,
    OTHER_WORKER,
    /** Its locks look like those of a TRUNCATE checkpoint that waits. */
    OTHER_THREAD,
    /** Its commit that restarts the log also makes the file shorter, as TRUNCATE does. */
    OTHER_THREAD_WITH_SIZE_LIMIT
  }

  @BeforeEach
  void open() throws Exception {
    node = Replica.open(directory, 1, TABLE);
    other = Replica.open(directory, 2, TABLE);
    first = new Worker(node.file);
    second = new Worker(node.file);
  }

  private void useReadSnapshot(boolean readSnapshot) {
    if (readSnapshot) {
      node.reopen(StoreOptions.defaults("n1").withSchema(new SchemaPace(Duration.ofMillis(500))));
    }
  }

  @AfterEach
  void close() throws Exception {
    first.process.destroyForcibly().waitFor();
    second.process.destroyForcibly().waitFor();
    other.close();
    node.close();
  }

  @ParameterizedTest
  @CsvSource({
    "MARMOT,true",
    "MARMOT,false",
    "OTHER_WORKER,true",
    "OTHER_WORKER,false",
    "OTHER_THREAD,true",
    "OTHER_THREAD,false",
    "OTHER_THREAD_WITH_SIZE_LIMIT,false"
  })
  void pausedCheckpoint_leavesTheFileSound(Writer writer, boolean readSnapshot) throws Exception {
    useReadSnapshot(readSnapshot);

    commitDuringAPausedCheckpoint(writer);

    second.checkpoint("TRUNCATE");
    assertThat(content()).isEqualTo("ok " + rows);
    assertThat(node.warnings()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void pausedCheckpoint_withoutTheGuard_damagesIt(Writer writer) throws Exception {
    assumeTrue(first.ask("SELECT sqlite_version()").startsWith("3.40."));
    node.store.sides().guard().close();

    commitDuringAPausedCheckpoint(writer);

    second.checkpoint("TRUNCATE");
    assertThat(content()).isNotEqualTo("ok " + rows);
  }

  private void commitDuringAPausedCheckpoint(Writer writer) throws Exception {
    second.run(insert(100));
    second.checkpoint("FULL");
    assertThat(first.ask("map")).isEqualTo("mapped");
    second.run(insert(200));
    second.checkpoint("FULL");
    Thread.sleep(REACTION_MILLIS); // the read snapshot stops using the log
    while (first.ask("pause").equals("ended")) { // busy, because Marmot made a checkpoint
      Thread.onSpinWait();
    }
    switch (writer) {
      case MARMOT -> other.run(insert(10)).publish(node);
      case OTHER_WORKER -> second.run(insert(10));
      case OTHER_THREAD, OTHER_THREAD_WITH_SIZE_LIMIT -> {
        first.ask("PRAGMA journal_size_limit=" + (writer == Writer.OTHER_THREAD ? -1 : 0));
        first.run("BEGIN IMMEDIATE");
        Thread.sleep(REACTION_MILLIS); // the guard yields
        first.run(insert(10), "COMMIT", "BEGIN IMMEDIATE");
        Thread.sleep(REACTION_MILLIS); // it must not take the checkpoint for a new one
        first.run("ROLLBACK");
      }
    }
    Thread.sleep(REACTION_MILLIS); // the read snapshot no longer keeps checkpoints from copying
    assertThat(first.ask("resume")).isEqualTo("ended");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void commitsAndTruncatingCheckpointsInTurn_allSucceed(boolean readSnapshot) throws Exception {
    useReadSnapshot(readSnapshot);
    for (int i = 0; i < 10; i++) {
      first.run(insert(3));
      first.checkpoint("TRUNCATE");
      assertThat(wal()).isEmptyFile();
    }
    assertThat(content()).isEqualTo("ok " + rows);
  }

  @Test
  void constantWrites_keepTheLogBounded_andATruncatingCheckpointEnds() throws Exception {
    useReadSnapshot(true);
    first.run("PRAGMA synchronous=NORMAL", insert(10));
    Semaphore looks = new Semaphore(0);
    FutureTask<Long> writing =
        new FutureTask<>(
            () -> {
              long most = 0;
              for (int i = 0; i < 10_000; i++) { // a dozen pages each, 500 MB in all
                first.run("UPDATE notes SET body=randomblob(3000)");
                most = Math.max(most, Files.size(wal()));
                looks.acquire(); // so the result does not depend on which thread gets the CPU
              }
              return most;
            });
    new Thread(writing).start();
    while (!writing.isDone()) {
      node.store.sides().captureSchemaChange(); // as the origin does after each commit
      looks.release(LEAD - looks.availablePermits());
    }

    assertThat(writing.get()).isLessThan(128 << 20);
    second.checkpoint("TRUNCATE");
    assertThat(content()).isEqualTo("ok " + rows);
  }

  private String insert(int count) {
    rows += count;
    return "WITH RECURSIVE n(i) AS (SELECT %d UNION ALL SELECT i+1 FROM n WHERE i<%d)"
            .formatted(rows - count + 1, rows)
        + " INSERT INTO notes SELECT i,randomblob(3000) FROM n";
  }

  private Path wal() {
    return Path.of(node.file + "-wal");
  }

  /** As a new connection sees it. */
  private String content() throws Exception {
    Worker fresh = new Worker(node.file);
    try {
      return fresh.ask("SELECT replace(integrity_check,char(10),' ') FROM pragma_integrity_check")
          + " "
          + fresh.ask("SELECT count(*) FROM notes WHERE length(body)=3000");
    } finally {
      fresh.process.destroyForcibly().waitFor();
    }
  }

  private static final class Worker {
    private final Process process;
    private final BufferedWriter in;
    private final BufferedReader out;

    Worker(Path file) throws IOException {
      // The system's Python has the system's SQLite, which is older than that of a new one.
      String python = Files.exists(Path.of("/usr/bin/python3")) ? "/usr/bin/python3" : "python3";
      process =
          new ProcessBuilder(python, WORKER, file.toString()).redirectErrorStream(true).start();
      in = process.outputWriter();
      out = process.inputReader();
    }

    String ask(String line) throws IOException {
      in.write(line + "\n");
      in.flush();
      return String.valueOf(out.readLine());
    }

    void run(String... statements) throws IOException {
      for (String sql : statements) {
        assertThat(ask(sql)).as(sql).isEmpty();
      }
    }

    /** Beside another connection's checkpoint it fails at once with -1 frames, and is repeated. */
    void checkpoint(String mode) throws IOException {
      String result;
      do {
        result = ask("PRAGMA wal_checkpoint(" + mode + ")");
      } while (result.equals("1 -1 -1"));
      assertThat(result).as("gave up waiting").startsWith("0 ");
    }
  }
}
