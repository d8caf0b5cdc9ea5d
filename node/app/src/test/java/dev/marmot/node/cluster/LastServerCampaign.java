package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The primary's server dies with an unsent commit, then its successor dies; the witness has the
 * logs.
 */
class LastServerCampaign {
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final String ROWS = "SELECT group_concat(id || name) FROM users;";

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void returningServer_hasEveryAcknowledgedRow(boolean feed, @TempDir Path directory)
      throws Exception {
    String schema = "CREATE TABLE users(id INTEGER PRIMARY KEY AUTOINCREMENT, name);";
    try (Cluster cluster = new Cluster(directory, schema, List.of("--shards=1"))) {
      Files.delete(cluster.node(3).database());
      cluster.replace(cluster.node(3).asWitness());
      NodeProcess first = cluster.replace(cluster.node(1).with("--feed=" + feed));
      NodeProcess second = cluster.node(2);
      cluster.start();
      await()
          .atMost(PATIENCE)
          .until(() -> first.post("/api/v1/writers?writers=primary").statusCode() == 200);
      acknowledge(first, "ann");
      assertThat(second.status("/primary")).isEqualTo(503);
      await().atMost(PATIENCE).until(() -> !first.get("/readyz").body().contains("the feed waits"));

      first.killWithFence();
      Tools.sqlite(first.database(), "INSERT INTO users(name) VALUES('unsent'), ('too');");
      acknowledge(second, "bob");
      second.kill();
      first.start();
      if (!feed) {
        await()
            .atMost(PATIENCE)
            .ignoreExceptions()
            .until(() -> first.get("/readyz").body().contains("keep-unsent"));
        assertThat(first.status("/primary")).isEqualTo(503);
        assertThat(first.post("/api/v1/primary/keep-unsent").statusCode()).isEqualTo(200);
      }
      acknowledge(first, "cy");
      second.start();
      cluster.awaitReady();

      cluster.assertEqual(1, 2);
      assertThat(Tools.sqlite(second.database(), ROWS))
          .isEqualTo(feed ? "1ann,2bob,3cy" : "1ann,2bob,3too,4cy");
    }
  }

  private static void acknowledge(NodeProcess node, String name) throws Exception {
    await().atMost(PATIENCE).until(() -> node.status("/primary") == 200);
    Tools.sqlite(node.database(), "INSERT INTO users(name) VALUES('" + name + "');");
    assertThat(node.status("/api/v1/position")).isEqualTo(200);
  }
}
