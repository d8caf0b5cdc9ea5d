package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The application of a primary goes on after Marmot has died or stopped there. */
@Tag("ci")
class StoppedPrimaryIT {
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final String SCHEMA = "CREATE TABLE jobs(id INTEGER PRIMARY KEY, name TEXT);";

  @Test
  void fileRefusesWrites_whileAnotherNodeCanTakeOver(@TempDir Path directory) throws Exception {
    try (Cluster cluster = new Cluster(directory, SCHEMA, List.of("--writers=primary")).start()) {
      NodeProcess killed = acknowledge(cluster, "first");
      killed.kill();
      awaitRefusal(killed);
      var unused = acknowledge(cluster, "killed");
      killed.start();
      cluster.awaitReady();

      NodeProcess paused = acknowledge(cluster, "back");
      paused.signal("STOP");
      awaitRefusal(paused);
      paused.signal("CONT");

      NodeProcess service = acknowledge(cluster, "paused");
      service.killWithFence();
      assertThat(refusal(service)).as("nothing is left to fence it").isEmpty();
      service.runStopHook();
      assertThat(refusal(service).orElseThrow()).contains("has stopped");

      NodeProcess alone = acknowledge(cluster, "service");
      NodeProcess standby = cluster.node(6 - alone.id() - service.id());
      standby.killWithFence();
      assertThat(alone.stop()).isEqualTo(143);
      assertThat(refusal(alone).orElseThrow()).contains("has stopped");

      cluster.start();
      NodeProcess last = acknowledge(cluster, "all");
      cluster.barrier(last.id());
      for (NodeProcess node : cluster.nodes()) {
        assertThat(Tools.sqlite(node.database(), "SELECT group_concat(name) FROM jobs;"))
            .isEqualTo("first,killed,back,paused,service,all");
        assertThat(Tools.sqlite(node.database(), "SELECT count(*) FROM __marmot_conflict;"))
            .isEqualTo("0");
      }
    }
  }

  @Test
  void primaryOfTwoVoters_staysWritable(@TempDir Path directory) throws Exception {
    try (Cluster cluster = new Cluster(directory, SCHEMA, List.of("--writers=primary")).start()) {
      NodeProcess primary = acknowledge(cluster, "first");
      NodeProcess leaving = cluster.node(primary.id() % 3 + 1);
      assertThat(Run.marmot(primary, "remove", "--node=" + leaving.id()).exitCode()).isZero();
      cluster.node(6 - primary.id() - leaving.id()).killWithFence();

      assertThat(primary.stop()).isEqualTo(143);

      assertThat(refusal(primary)).isEmpty();
    }
  }

  /** Writes on the primary, and returns that node. */
  private static NodeProcess acknowledge(Cluster cluster, String name) throws Exception {
    NodeProcess primary =
        await()
            .atMost(PATIENCE)
            .until(
                () ->
                    cluster.nodes().stream()
                        .filter(node -> node.isAlive() && node.status("/primary") == 200)
                        .findAny(),
                Optional::isPresent)
            .orElseThrow();
    Tools.sqlite(primary.database(), "INSERT INTO jobs(name) VALUES('" + name + "');");
    assertThat(primary.status("/api/v1/position")).isEqualTo(200);
    return primary;
  }

  private static void awaitRefusal(NodeProcess node) {
    assertThat(await().atMost(PATIENCE).until(() -> refusal(node), Optional::isPresent))
        .hasValueSatisfying(
            error -> assertThat(error).contains("Marmot node " + node.id() + " has stopped"));
  }

  private static Optional<String> refusal(NodeProcess node) throws InterruptedException {
    try {
      Tools.sqlite(node.database(), "BEGIN; INSERT INTO jobs(name) VALUES('late'); ROLLBACK;");
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }
}
