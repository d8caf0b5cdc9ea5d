package dev.marmot.node.primary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.PrimaryReply;
import dev.marmot.proto.v1.SetWritersRequest;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class WriterSwitchTest {
  @TempDir private Path directory;

  @Test
  void switchToAPrimary_doesNotWaitForASeriesOfMigrations() throws Exception {
    Path file = directory.resolve("app.db");
    Map<String, String> options =
        Map.of(
            "node-id", "1",
            "db-path", file.toString(),
            "bootstrap", LocalPorts.choose(1).bootstrap(1),
            "shards", "1",
            "insecure", "true");
    try (Connection application =
            DriverManager.getConnection(
                "jdbc:sqlite:" + file + "?busy_timeout=30000&journal_mode=WAL");
        Statement sql = application.createStatement()) {
      sql.execute("CREATE TABLE t(id INTEGER PRIMARY KEY)");
      try (RunningNode node = Node.start(NodeConfigLoader.load(options, Map.of()), step -> {})) {
        await()
            .atMost(Duration.ofMinutes(1))
            .ignoreExceptions()
            .until(() -> setWriters(node, "all").join().getWriters().equals("all"));
        sql.execute("CREATE TABLE t0(c0 TEXT PRIMARY KEY)");
        CompletableFuture<PrimaryReply> switched = setWriters(node, "primary");
        for (int i = 1; !switched.isDone(); i++) {
          Thread.sleep(400); // a tool's pause between two migrations, less than SchemaPace.GAP
          sql.execute("CREATE TABLE t%d(c%d TEXT PRIMARY KEY)".formatted(i, i));
        }
        assertThat(switched.join().getWriters()).isEqualTo("primary");
      }
    }
  }

  private static CompletableFuture<PrimaryReply> setWriters(RunningNode node, String writers) {
    return node.control()
        .call(
            ControlGrpc.getSetWritersMethod(),
            SetWritersRequest.newBuilder().setWriters(writers).build())
        .toCompletableFuture();
  }
}
