package dev.marmot.node.cluster.verify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.proto.v1.Fence;
import dev.marmot.proto.v1.VerifyFence;
import dev.marmot.proto.v1.VerifyKeysRequest;
import dev.marmot.raft.PeerMethod;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class VerifyReadingsTest {
  @TempDir private Path directory;
  private Connection application;
  private SqliteReplicaStore store;
  private VerifyReadings readings;

  @BeforeEach
  void open() throws SQLException {
    Path file = directory.resolve("app.db");
    application = DriverManager.getConnection("jdbc:sqlite:" + file);
    execute("CREATE TABLE t(id INTEGER PRIMARY KEY)");
    execute("PRAGMA busy_timeout=60000");
    store = SqliteReplicaStore.open(file, StoreOptions.defaults("n1"));
    readings = new VerifyReadings(1, store, Optional::empty);
  }

  @AfterEach
  void close() throws SQLException {
    readings.close();
    store.close();
    application.close();
  }

  private void execute(String sql) throws SQLException {
    try (Statement statement = application.createStatement()) {
      statement.execute(sql);
    }
  }

  private void pass(String id) {
    VerifyFence verify = VerifyFence.newBuilder().setAsker(2).build();
    readings.fired(Fence.newBuilder().setId(id).setVerify(verify).build(), 0);
  }

  private CompletableFuture<?> ask(String id) {
    PeerMethod.Callee node =
        (method, request, timeout) ->
            Objects.requireNonNull(readings.handlers().get(method)).handle(request);
    return VerifyCalls.KEYS.call(
        node, VerifyKeysRequest.newBuilder().setId(id).build(), Duration.ofMinutes(1));
  }

  /** Another checkpoint, as Marmot's own, makes SQLite refuse this one without waiting. */
  private boolean truncatesLog() throws SQLException {
    while (true) {
      try (Statement statement = application.createStatement();
          ResultSet result = statement.executeQuery("PRAGMA wal_checkpoint(TRUNCATE)")) {
        if (result.getInt(2) >= 0) {
          return result.getInt(1) == 0;
        }
      }
    }
  }

  @Test
  void fenceOfFinishedComparison_doesNotBlockTheApplicationsCheckpoint() throws SQLException {
    execute("INSERT INTO t VALUES (1)");
    pass("finished");
    execute("INSERT INTO t VALUES (2)");

    assertThat(truncatesLog()).isTrue();
    assertThat(readings.reading("finished")).isEmpty();
  }

  @Test
  void snapshot_failsOnlyTheComparisonsThatWaitForTheirFence() {
    pass("passed");
    CompletableFuture<?> skipped = ask("skipped");
    ask("passed").join();

    readings.installed();

    assertThatThrownBy(skipped::join).hasRootCauseMessage(VerifyReadings.MISSED_FENCE);
    assertThat(readings.reading("passed")).isPresent();
  }

  @Test
  void readingThatWasAskedFor_staysWhileTheFileStandsStill() throws InterruptedException {
    CompletableFuture<?> early = ask("asked before");
    pass("asked before");
    pass("asked after");
    CompletableFuture.allOf(early, ask("asked after")).join();

    pass("finished");
    while (readings.reading("finished").isPresent()) {
      Thread.sleep(10);
    }

    assertThat(readings.reading("asked before")).isPresent();
    assertThat(readings.reading("asked after")).isPresent();
  }
}
