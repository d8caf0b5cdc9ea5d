package dev.marmot.node.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.proto.v1.BarrierRequest;
import dev.marmot.proto.v1.ControlGrpc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that starts before its application and stops after it, as in a pod. */
class SidecarTest {
  private static final Duration SOON = Duration.ofSeconds(60);

  @TempDir Path directory;

  private RunningNode start(int id, String bootstrap) {
    Map<String, String> options =
        Map.of(
            "node-id",
            String.valueOf(id),
            "db-path",
            directory.resolve(id + ".db").toString(),
            "bootstrap",
            bootstrap,
            "shards",
            "1",
            "create-db",
            "true");
    return Node.start(NodeConfigLoader.load(options, Map.of()), step -> {});
  }

  private int sql(int id, String sql) throws SQLException {
    try (Connection connection =
            DriverManager.getConnection(
                "jdbc:sqlite:" + directory.resolve(id + ".db") + "?busy_timeout=30000");
        Statement statement = connection.createStatement()) {
      if (!statement.execute(sql)) {
        return 0;
      }
      try (ResultSet rows = statement.getResultSet()) {
        return rows.next() ? rows.getInt(1) : 0;
      }
    }
  }

  @Test
  @Tag("ci")
  void emptyVolumes_bootstrap_lastCommitsArrive_andTheFileStaysUsableWithoutAQuorum()
      throws Exception {
    String bootstrap = LocalPorts.choose(2).bootstrap(2);
    try (RunningNode first = start(1, bootstrap)) {
      assertThat(first.control().isUsable()).as("before the founders have met").isFalse();
      try (RunningNode second = start(2, bootstrap)) {
        second.control().awaitReady(SOON);
        await().atMost(SOON).until(second.control()::isUsable);
        sql(2, "CREATE TABLE t(id INTEGER PRIMARY KEY)");
        var unused =
            first
                .control()
                .answer(ControlGrpc.getBarrierMethod(), BarrierRequest.getDefaultInstance());
        sql(
            2,
            "WITH n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n LIMIT 10000) INSERT INTO t SELECT i FROM n");
      }
      await().atMost(Duration.ofMinutes(1)).until(() -> sql(1, "SELECT count(*) FROM t") == 10_000);
      await().atMost(SOON).until(() -> !first.control().readiness().ready());
      assertThat(first.control().isUsable()).isTrue();
    }
  }

  @Test
  void walWithoutItsDatabase_isNotGivenAnEmptyOne() throws Exception {
    Path wal = Files.writeString(directory.resolve("1.db-wal"), "rows");
    String bootstrap = LocalPorts.choose(1).bootstrap(1);
    assertThatThrownBy(() -> start(1, bootstrap).close()).hasMessageContaining("no such file");
    assertThat(wal).hasContent("rows");
  }
}
