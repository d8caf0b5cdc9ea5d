package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.util.JsonFormat;
import dev.marmot.proto.v1.ShardStatus;
import dev.marmot.proto.v1.ShardsReply;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two servers and a witness, and members that do not vote. Long stories, since starts are slow. */
class WitnessCampaign {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String SCHEMA = "CREATE TABLE t(id INTEGER PRIMARY KEY, v BLOB);";

  @Test
  void twoServersAndAWitness_surviveTheLossOfAnyOne(@TempDir Path directory) throws Exception {
    try (Cluster cluster =
        new Cluster(directory, SCHEMA, List.of("--max-log-entries=16", "--shards=2"))) {
      Files.delete(cluster.node(3).database());
      NodeProcess witness = cluster.replace(cluster.node(3).asWitness());
      cluster.start();
      assertThat(witness.post("/api/v1/verify").body())
          .contains("it is a witness and has no database");
      assertThat(witness.status("/metrics")).isEqualTo(200);
      eachIsKilled(cluster);
      onlyTheWitnessHasTheRows(cluster);
      aServerStaysAwayUntilTheLimit(cluster);
      theWitnessLosesItsDirectory(cluster);
      assertThat(cluster.node(1).post("/api/v1/remove?node=3").body())
          .contains("\"flushed\" : true");
      assertThat(cluster.node(3).awaitExit(PATIENCE)).isEqualTo(6);
      assertThat(witness.database()).doesNotExist();
    }
  }

  @Test
  void deposedPrimary_servesAgainWithTheWitnessAlone(@TempDir Path directory) throws Exception {
    try (Cluster cluster =
        new Cluster(directory, SCHEMA, List.of("--writers=primary", "--shards=1"))) {
      Files.delete(cluster.node(3).database());
      var unused = cluster.replace(cluster.node(3).asWitness());
      cluster.start();
      NodeProcess first = cluster.node(1);
      NodeProcess second = cluster.node(2);
      await()
          .atMost(PATIENCE)
          .until(() -> first.post("/api/v1/primary/move?to=1").statusCode() == 200);
      await().atMost(PATIENCE).until(() -> !status(first).contains("needs the other server"));

      first.kill();
      Tools.sqlite(first.database(), "INSERT INTO t VALUES(100, 'unsent');");
      await().atMost(PATIENCE).until(() -> second.status("/primary") == 200);
      write(second, 1);
      second.kill();
      first.start();

      await().atMost(PATIENCE).until(() -> first.status("/primary") == 200);
      assertThat(Tools.sqlite(first.database(), "SELECT id FROM t")).isEqualTo("1");
    }
  }

  /** Commits 40 kB at a time, each on a majority before the next. */
  private static void write(NodeProcess node, int commits) throws Exception {
    for (int i = 0; i < commits; i++) {
      Tools.sqlite(node.database(), "INSERT INTO t(v) VALUES(randomblob(40000));");
      await()
          .atMost(PATIENCE)
          .pollDelay(Duration.ZERO)
          .until(() -> node.status("/api/v1/position") == 200);
    }
  }

  private static String status(NodeProcess node) throws IOException {
    return node.get("/api/v1/status").body();
  }

  private static ShardsReply shards(NodeProcess node) throws IOException {
    ShardsReply.Builder reply = ShardsReply.newBuilder();
    JsonFormat.parser().merge(node.get("/api/v1/shards").body(), reply);
    return reply.build();
  }

  private static List<ShardStatus> logs(NodeProcess node) throws IOException {
    ShardsReply reply = shards(node);
    return Stream.concat(Stream.of(reply.getOrder()), reply.getShardsList().stream()).toList();
  }

  private static void eachIsKilled(Cluster cluster) throws Exception {
    for (int id = 1; id <= 3; id++) {
      cluster.node(id).kill();
      write(cluster.node(id == 1 ? 2 : 1), 2);
      if (id == 3) {
        cluster.assertEqual(1, 2);
        assertThat(cluster.node(1).post("/api/v1/verify").body()).contains("\"equal\" : true");
      }
      cluster.node(id).start();
      cluster.awaitReady();
      cluster.assertEqual(1, 2);
    }
  }

  private static void onlyTheWitnessHasTheRows(Cluster cluster) throws Exception {
    NodeProcess witness = cluster.node(3);
    NodeProcess second = cluster.node(2);
    cluster.node(1).kill();
    write(second, 100);
    witness.kill();
    witness.start();
    write(second, 100);
    await()
        .atMost(PATIENCE)
        .until(() -> logs(second).stream().allMatch(log -> log.getFloor() > 50));
    FileContents acknowledged = FileContents.read(second.database());
    second.kill();
    Tools.delete(second.directory());
    Files.createDirectories(second.directory());
    cluster.node(1).start();
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThat(FileContents.read(cluster.node(1).database()).differences(acknowledged))
                    .isEmpty());
    await()
        .atMost(PATIENCE)
        .until(() -> logs(witness).stream().allMatch(log -> log.getLeader() == 1));
    cluster.replace(second.replacing(witness)).start();
    cluster.awaitReady();
    write(cluster.node(2), 1);
    cluster.assertEqual(1, 2);
    await()
        .atMost(PATIENCE)
        .until(() -> logs(witness).stream().allMatch(log -> log.getFloor() > 50));
  }

  private static void aServerStaysAwayUntilTheLimit(Cluster cluster) throws Exception {
    assertThat(cluster.node(3).stop()).isEqualTo(143);
    NodeProcess witness = cluster.replace(cluster.node(3).with("--witness-max-size=6MiB"));
    witness.start();
    cluster.awaitReady();
    cluster.node(2).kill();
    write(cluster.node(1), 200);
    await()
        .atMost(PATIENCE)
        .until(() -> status(cluster.node(1)).contains("dropped entries that node 2 needs"));
    await()
        .atMost(PATIENCE)
        .until(() -> logs(witness).stream().mapToLong(ShardStatus::getBytes).sum() < 6 << 20);
    cluster.node(2).start();
    cluster.awaitReady();
    cluster.assertEqual(1, 2);
    await().atMost(PATIENCE).until(() -> !status(witness).contains("dropped entries"));
  }

  private static void theWitnessLosesItsDirectory(Cluster cluster) throws Exception {
    NodeProcess witness = cluster.node(3);
    witness.kill();
    Tools.delete(witness.directory().resolve("raft"));
    witness.start();
    assertThat(witness.awaitExit(PATIENCE)).isEqualTo(1);
    assertThat(witness.logText()).contains("it must not vote without its raft logs");
    cluster.replace(witness.replacing(cluster.node(1))).start();
    cluster.awaitReady();
    cluster.node(2).kill();
    write(cluster.node(1), 1);
    cluster.node(2).start();
    cluster.awaitReady();
    cluster.assertEqual(1, 2);
  }

  @Test
  void theChoiceOfVoters_decidesTheMajority_andSurvivesRestartsAndReplacement(
      @TempDir Path directory) throws Exception {
    try (Cluster cluster = new Cluster(directory, SCHEMA, List.of("--shards=4")).start()) {
      NodeProcess first = cluster.node(1);
      NodeProcess fourth = cluster.replace(cluster.joining(4, directory).with("--non-voting=true"));
      fourth.start();
      cluster.awaitReady();
      awaitVoters(first, 1, 2, 3);
      fourth
          .kill(); // Ratis opens the logs of a non-voter in another role than the one it joined in
      fourth.start();
      cluster.awaitReady();
      cluster.node(3).kill();
      assertThat(first.post("/api/v1/voting?node=2&voting=off").body())
          .contains("the cluster would lose its quorum");
      setVoting(first, 4, "on");
      setVoting(first, 3, "off");
      awaitVoters(first, 1, 2, 4);
      cluster.node(2).kill();
      fourth.kill();
      fourth.start();
      write(first, 1); // nodes 1 and 4 are a majority only if node 4 votes
      cluster.node(2).start();
      Tools.delete(cluster.node(3).directory().resolve("raft"));
      cluster.replace(cluster.node(3).replacing(first)).start();
      cluster.awaitReady();
      awaitVoters(first, 1, 2, 4);
      assertThat(first.post("/api/v1/move?shards=0&to=1").statusCode()).isEqualTo(200);
      setVoting(first, 1, "off");
      awaitVoters(fourth, 2, 4);
      nonVotersAreNoMajority(cluster);
    }
  }

  private static void nonVotersAreNoMajority(Cluster cluster) throws Exception {
    cluster.node(4).kill();
    Tools.sqlite(cluster.node(1).database(), "INSERT INTO t(v) VALUES('no majority');");
    assertThat(cluster.node(1).status("/api/v1/position")).isNotEqualTo(200);
    cluster.node(4).start();
    cluster.awaitReady();
    setVoting(cluster.node(2), 1, "on");
    cluster.node(2).kill();
    write(cluster.node(3), 1);
    cluster.node(2).start();
    cluster.awaitReady();
    cluster.assertEqual(1, 2, 3, 4);
  }

  private static void setVoting(NodeProcess asked, int node, String voting) {
    // The asked node may not have heard yet that the other one replicates.
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () -> {
              HttpResponse<String> reply =
                  asked.post("/api/v1/voting?node=%d&voting=%s".formatted(node, voting));
              assertThat(reply.statusCode()).as(reply.body()).isEqualTo(200);
            });
  }

  private static void awaitVoters(NodeProcess asked, Integer... voters) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThat(logs(asked))
                    .allSatisfy(log -> assertThat(log.getVotersList()).containsExactly(voters)));
  }
}
