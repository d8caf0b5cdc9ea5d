package dev.marmot.node.failover.primary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.proto.v1.BarrierRequest;
import dev.marmot.proto.v1.CandidateStatus;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.PrimaryReply;
import dev.marmot.proto.v1.PrimaryRequest;
import dev.marmot.proto.v1.SetWritersRequest;
import dev.marmot.sqlite.file.triggers.StandbyTrigger;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
final class WriterSwitchTest {
  @TempDir private Path directory;

  @Test
  void switchToAPrimary_doesNotWaitForASeriesOfMigrations() throws Exception {
    try (Connection application = open(1);
        Statement sql = application.createStatement()) {
      sql.execute("CREATE TABLE t(id INTEGER PRIMARY KEY)");
      try (RunningNode node = start(1, LocalPorts.choose(1).bootstrap(1))) {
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

  @Test
  void switchToAPrimary_firstUndoesItsWriteThatHadNotSeenAnother() throws Exception {
    String bootstrap = LocalPorts.choose(2).bootstrap(2);
    try (Connection one = users(1);
        Connection two = users(2);
        RunningNode first = start(1, bootstrap);
        RunningNode second = start(2, bootstrap)) {
      awaitSwitchable(first, second);
      execute(two, "BEGIN IMMEDIATE");
      execute(one, "UPDATE user SET name='x' WHERE id=1");
      CompletableFuture<PrimaryReply> switched = setWriters(second, "primary");
      awaitRefusal(one, switched);
      Thread.sleep(1000); // lets a term that does not wait be ordered first
      execute(two, "UPDATE user SET name='x' WHERE id=2");
      execute(two, "COMMIT");

      assertThat(switched.join().getWriters()).isEqualTo("primary");
      assertThat(names(two)).isEqualTo("x,b,c");
      await().atMost(Duration.ofMinutes(1)).ignoreExceptions().until(() -> barrier(first));
      assertThat(List.of(names(one), names(two))).containsOnly("x,b,c");
    }
  }

  @Test
  void nodeThatRestartsDuringASwitch_keepsRefusingWrites() throws Exception {
    String bootstrap = LocalPorts.choose(3).bootstrap(3);
    try (Connection one = users(1);
        Connection two = users(2);
        Connection three = users(3);
        RunningNode second = start(2, bootstrap);
        RunningNode third = start(3, bootstrap)) {
      CompletableFuture<PrimaryReply> switched;
      try (RunningNode first = start(1, bootstrap)) {
        awaitSwitchable(first, second, third);
        execute(three, "BEGIN IMMEDIATE"); // holds the switch up
        switched = setWriters(second, "primary");
        awaitRefusal(one, switched);
        Thread.sleep(1000); // lets it answer the order
      }
      try (RunningNode first = start(1, bootstrap)) {
        await()
            .atMost(Duration.ofMinutes(1))
            .ignoreExceptions()
            .until(() -> candidates(first).get(0).getObstacle().isEmpty());
        Thread.sleep(1000); // lets a node that has forgotten the switch open its file
        assertThatThrownBy(() -> execute(one, "UPDATE user SET name='x' WHERE id=1"))
            .hasMessageContaining("is handing over");
        execute(three, "COMMIT");
        assertThat(switched.join().getWriters()).isEqualTo("primary");
        assertThat(names(two)).isEqualTo("a,b,c");
      }
    }
  }

  @Test
  void abandonedSwitch_letsANodeThatMissedItsEndWriteAgain() throws Exception {
    String bootstrap = LocalPorts.choose(2).bootstrap(2);
    try (Connection one = users(1);
        Connection two = users(2);
        RunningNode second = start(2, bootstrap)) {
      try (RunningNode first = start(1, bootstrap)) {
        awaitSwitchable(first, second);
      }
      // What a node finds that was down when the switch was given up.
      execute(
          one,
          StandbyTrigger.text(
              "__marmot_standby",
              "cannot write: Marmot node 1 is handing over; see marmot primary"));
      try (RunningNode first = start(1, bootstrap)) {
        await()
            .atMost(Duration.ofMinutes(1))
            .ignoreExceptions()
            .untilAsserted(() -> execute(one, "UPDATE user SET name='x' WHERE id=1"));
        await()
            .atMost(Duration.ofMinutes(1))
            .ignoreExceptions()
            .until(() -> barrier(first) && names(two).equals("x,b,c"));
      }
    }
  }

  @Test
  void nodeThatReportsReady_canTakeOverAtOnce() throws Exception {
    String bootstrap = LocalPorts.choose(1).bootstrap(1);
    users(1).close();
    for (int start = 0; start < 4; start++) {
      try (RunningNode node = start(1, bootstrap)) {
        await()
            .atMost(Duration.ofMinutes(1))
            .pollInterval(Duration.ofMillis(1))
            .until(() -> node.control().readiness().ready());
        assertThat(candidates(node).get(0).getObstacle()).isEmpty();
      }
    }
  }

  private static void awaitSwitchable(RunningNode... nodes) {
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptions()
        .until(() -> barrier(nodes[0]) && Stream.of(nodes).allMatch(WriterSwitchTest::canSwitch));
  }

  private static void awaitRefusal(Connection file, CompletableFuture<PrimaryReply> switched) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () -> {
              var unused = switched.getNow(PrimaryReply.getDefaultInstance()); // fails at once
              assertThatThrownBy(() -> execute(file, "UPDATE user SET name=name WHERE id=3"))
                  .hasMessageContaining("cannot write");
            });
  }

  private Connection open(int node) throws SQLException {
    return DriverManager.getConnection(
        "jdbc:sqlite:" + directory.resolve(node + ".db") + "?busy_timeout=30000&journal_mode=WAL");
  }

  private Connection users(int node) throws SQLException {
    Connection file = open(node);
    execute(file, "CREATE TABLE user(id INTEGER PRIMARY KEY, name TEXT UNIQUE)");
    execute(file, "INSERT INTO user VALUES(1, 'a'), (2, 'b'), (3, 'c')");
    return file;
  }

  private RunningNode start(int node, String bootstrap) throws Exception {
    Map<String, String> options =
        Map.of(
            "node-id",
            String.valueOf(node),
            "db-path",
            directory.resolve(node + ".db").toString(),
            "raft-path",
            directory.resolve("raft" + node).toString(),
            "bootstrap",
            bootstrap,
            "shards",
            "1",
            "insecure",
            "true");
    return Node.start(NodeConfigLoader.load(options, Map.of()), step -> {});
  }

  private static void execute(Connection file, String sql) throws SQLException {
    try (Statement statement = file.createStatement()) {
      statement.execute(sql);
    }
  }

  private static String names(Connection file) throws SQLException {
    try (Statement statement = file.createStatement();
        ResultSet names =
            statement.executeQuery("SELECT group_concat(name ORDER BY id) FROM user")) {
      return names.getString(1);
    }
  }

  /** Throws until the node knows the versions of all members. */
  private static boolean canSwitch(RunningNode node) {
    var unused = setWriters(node, "all").join();
    return candidates(node).stream().allMatch(candidate -> candidate.getObstacle().isEmpty());
  }

  private static List<CandidateStatus> candidates(RunningNode node) {
    return node.control()
        .call(ControlGrpc.getPrimaryMethod(), PrimaryRequest.getDefaultInstance())
        .toCompletableFuture()
        .join()
        .getCandidatesList();
  }

  private static boolean barrier(RunningNode node) {
    return node.control()
            .call(ControlGrpc.getBarrierMethod(), BarrierRequest.getDefaultInstance())
            .toCompletableFuture()
            .join()
            .getPosition()
        > 0;
  }

  private static CompletableFuture<PrimaryReply> setWriters(RunningNode node, String writers) {
    return node.control()
        .call(
            ControlGrpc.getSetWritersMethod(),
            SetWritersRequest.newBuilder().setWriters(writers).build())
        .toCompletableFuture();
  }
}
