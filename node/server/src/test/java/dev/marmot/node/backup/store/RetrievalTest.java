package dev.marmot.node.backup.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.backup.store.Retrieval.Restored;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.proto.v1.BarrierRequest;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.PositionRequest;
import dev.marmot.proto.v1.SinksRequest;
import dev.marmot.proto.v1.VerifyRequest;
import dev.marmot.sqlite.file.db.Statements;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restores from the store of a running node, compared with a plain file. */
final class RetrievalTest {
  private static final Duration SOON = Duration.ofSeconds(60);

  @TempDir Path directory;

  /** The fence of a comparison takes a position and changes no row. */
  @Test
  void aPositionWithoutRowChanges_isRestored_atTheEndAndInTheMiddle() throws Exception {
    write("CREATE TABLE t(id INTEGER PRIMARY KEY, v)");
    Map<String, String> options =
        Map.of(
            "node-id",
            "1",
            "db-path",
            directory + "/app.db",
            "shards",
            "1",
            "bootstrap",
            LocalPorts.choose(1).bootstrap(1),
            "snapshot-store",
            directory + "/store",
            "snapshot-ship-every",
            "20ms");
    try (RunningNode node = Node.start(NodeConfigLoader.load(options, Map.of()), step -> {})) {
      node.control().awaitReady(SOON);
      var unused = stored(node);
      write("INSERT INTO t VALUES(1,'a'),(2,'b')");
      long written = stored(node);
      var report =
          node.control().answer(ControlGrpc.getVerifyMethod(), VerifyRequest.getDefaultInstance());
      long empty = stored(node);
      assertThat(empty).as(report.toString()).isGreaterThan(written);
      String expected = rows("plain.db");

      Restored atTheEnd = restore(Optional.empty(), Optional.of(empty));
      assertThat(rows("restored.db")).isEqualTo(expected);
      assertThat(atTheEnd.position()).isEqualTo(empty);
      assertThat(atTheEnd.time()).isAfter(Instant.EPOCH);
      assertThatThrownBy(() -> restore(Optional.empty(), Optional.of(empty + 1000)))
          .hasMessageContaining("are not in it");

      write("DELETE FROM t WHERE id=1");
      long last = stored(node);
      assertThat(restore(Optional.empty(), Optional.of(empty)).position()).isEqualTo(empty);
      assertThat(rows("restored.db")).isEqualTo(expected);
      assertThat(restore(Optional.of(Instant.now()), Optional.empty()).position()).isEqualTo(last);
      assertThat(rows("restored.db")).isEqualTo(rows("plain.db"));
    }
    listedTime_restores_evenBeforeAGap();
  }

  private void listedTime_restores_evenBeforeAGap() throws Exception {
    Holdings holdings =
        new Archive(ObjectStore.at(directory + "/store", Map.of()), Packing.PLAIN).holdings();
    StoredFile snapshot = holdings.snapshots().get(0);
    Instant listed = holdings.reachTime(snapshot);
    Files.createFile(
        directory
            .resolve("store")
            .resolve(
                new StoredFile(
                        snapshot.history(),
                        StoredFile.Sort.CHANGES,
                        900,
                        901,
                        listed.plusSeconds(9),
                        ".zst")
                    .name()));
    assertThat(restore(Optional.of(listed), Optional.empty()).position())
        .isEqualTo(holdings.reach(snapshot));
    assertThat(rows("restored.db")).isEqualTo(rows("plain.db"));
    assertThatThrownBy(() -> restore(Optional.of(listed.plusSeconds(1)), Optional.empty()))
        .hasMessageContaining("are not in it");
  }

  /** Waits until the store has everything that was committed, and returns that position. */
  static long stored(RunningNode node) {
    var unused =
        node.control().answer(ControlGrpc.getBarrierMethod(), BarrierRequest.getDefaultInstance());
    long position =
        node.control()
            .answer(ControlGrpc.getPositionMethod(), PositionRequest.getDefaultInstance())
            .getPosition();
    await()
        .atMost(SOON)
        .until(
            () ->
                node
                    .control()
                    .answer(ControlGrpc.getSinksMethod(), SinksRequest.getDefaultInstance())
                    .getSinksList()
                    .stream()
                    .anyMatch(sink -> sink.getPosition() >= position));
    return position;
  }

  private Restored restore(Optional<Instant> time, Optional<Long> position) throws Exception {
    Path file = directory.resolve("restored.db");
    Files.deleteIfExists(file);
    Archive archive = new Archive(ObjectStore.at(directory + "/store", Map.of()), Packing.PLAIN);
    return new Retrieval(archive, step -> {})
        .restore(new RestorePoint(Optional.empty(), time, position), file);
  }

  private void write(String sql) throws SQLException {
    for (String file : new String[] {"app.db", "plain.db"}) {
      try (Connection db = connect(file)) {
        Statements.execute(db, sql);
      }
    }
  }

  private String rows(String file) throws SQLException {
    try (Connection db = connect(file)) {
      return Statements.text(db, "SELECT group_concat(id||v) FROM t").orElseThrow();
    }
  }

  private Connection connect(String file) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:sqlite:" + directory.resolve(file) + "?busy_timeout=30000");
  }
}
