package dev.marmot.node.embed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.RaftLogStatus;
import dev.marmot.sqlite.file.db.DatabaseFileException;
import dev.marmot.sqlite.file.db.DatabaseLock;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes inside the process of an application. */
class MarmotTest {
  private static final Duration SOON = Duration.ofSeconds(60);

  @Test
  @Tag("ci")
  void twoShops_seeEachOthersPrices(@TempDir Path directory) throws Exception {
    String cluster = LocalPorts.choose(2).bootstrap(2);
    try (EmbeddedShop here = new EmbeddedShop(directory.resolve("a.db"), 1, cluster);
        EmbeddedShop there = new EmbeddedShop(directory.resolve("b.db"), 2, cluster)) {
      here.marmot().awaitReady(SOON);
      there.marmot().awaitReady(SOON);

      assertThat(there.price("tea", here.price("tea", 9.5))).isEqualTo(9.5);
      assertThat(here.price("tea", there.price("tea", 7.0))).isEqualTo(7.0);
      assertThat(here.marmot().status().getReady()).isTrue();
      assertThat(here.marmot().conflicts(0)).isEmpty();
      assertThatThrownBy(() -> here.marmot().await(1_000_000, Duration.ofMillis(50)))
          .isInstanceOf(ControlException.class)
          .hasMessageContaining("cannot reach position 1000000");

      // The last of two nodes cannot win an election, so a later term shows a handover.
      RaftLogStatus order = here.marmot().status().getLogs(0);
      Marmot leader = (order.getLeader() == 1 ? here : there).marmot();
      Marmot other = (order.getLeader() == 1 ? there : here).marmot();
      leader.close();
      assertThat(other.status().getLogs(0).getTerm()).isGreaterThan(order.getTerm());
      assertThatThrownBy(leader::position)
          .isInstanceOfSatisfying(
              ControlException.class, e -> assertThat(e.kind()).isEqualTo(Kind.UNAVAILABLE));
    }
  }

  @Test
  void environment_reachesOptionsRcloneAndTheExporter(@TempDir Path directory) throws Exception {
    Path seen = directory.resolve("seen");
    Path rclone = directory.resolve("rclone");
    Files.writeString(rclone, "#!/bin/sh\necho \"$AWS_ACCESS_KEY_ID\" >> " + seen + "\nexit 1\n");
    assertThat(rclone.toFile().setExecutable(true)).isTrue();
    CompletableFuture<String> header = new CompletableFuture<>();
    HttpServer collector =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    var unused =
        collector.createContext(
            "/",
            exchange -> {
              header.complete(exchange.getRequestHeaders().getFirst("x-key"));
              exchange.sendResponseHeaders(200, -1);
              exchange.close();
            });
    collector.start();
    Path file =
        Files.writeString(
            directory.resolve("marmot.yaml"),
            "shards: 1\nsnapshot-store: rclone:local:store\notlp-url: http://localhost:%d/\n"
                .formatted(collector.getAddress().getPort()));
    Map<String, String> environment =
        Map.of(
            "MARMOT_NODE_ID", "1",
            "MARMOT_CONFIG", file.toString(),
            "PATH", directory.toString(),
            "AWS_ACCESS_KEY_ID", "given-key",
            "OTEL_METRIC_EXPORT_INTERVAL", "200",
            "OTEL_EXPORTER_OTLP_HEADERS", "x-key=a%20b");
    String database = Files.createFile(directory.resolve("a.db")).toString();
    Map<String, String> options =
        Map.of("db-path", database, "bootstrap", LocalPorts.choose(1).bootstrap(1));
    try (Marmot marmot = Marmot.open(options, environment)) {
      marmot.awaitReady(SOON);
      assertThat(header).succeedsWithin(Duration.ofSeconds(30)).isEqualTo("a b");
      await().atMost(SOON).untilAsserted(() -> assertThat(seen).content().startsWith("given-key"));
    } finally {
      collector.stop(0);
    }
  }

  @Test
  void optionsWithoutEffect_areNamed() {
    Map<String, String> options =
        Map.of(
            "node-id",
            "1",
            "db-path",
            "a.db",
            "bind",
            "localhost:1",
            "log-level",
            "debug",
            "shard",
            "2");
    assertThat(EmbeddedOptions.read(options, Map.of()).warnings())
        .anyMatch(warning -> warning.startsWith("option log-level has no effect"))
        .anyMatch(warning -> warning.startsWith("option shard is unknown"))
        .noneMatch(warning -> warning.startsWith("option bind "));
  }

  @Test
  void exec_isIgnored_soThatTheApplicationDoesNotStartItself() {
    EmbeddedOptions given =
        EmbeddedOptions.read(
            Map.of("node-id", "1", "db-path", "a.db", "bind", "localhost:1"),
            Map.of("MARMOT_EXEC", "java -jar shop.jar"));
    assertThat(given.config().availability().exec()).isEmpty();
    assertThat(given.warnings())
        .anyMatch(warning -> warning.startsWith("option exec has no effect"));
  }

  @Test
  void aNodeThatFails_closesItself_andSaysWhy(@TempDir Path directory) throws Exception {
    LocalPorts ports = LocalPorts.choose(2);
    Path file = Files.createFile(directory.resolve("b.db"));
    Map<String, String> options =
        Map.of(
            "node-id",
            "2",
            "db-path",
            file.toString(),
            "bootstrap",
            ports.bootstrap(2),
            "cluster",
            "other");
    try (EmbeddedShop here = new EmbeddedShop(directory.resolve("a.db"), 1, ports.bootstrap(1))) {
      here.marmot().awaitReady(SOON);
      try (Marmot stranger = Marmot.open(options)) {
        assertThatThrownBy(() -> stranger.awaitReady(Duration.ofSeconds(20)))
            .hasMessageContaining("other")
            .isInstanceOfSatisfying(
                ControlException.class,
                e -> assertThat(e.kind()).as(e.getMessage()).isEqualTo(Kind.FAILED));
        await()
            .atMost(Duration.ofMinutes(1))
            .ignoreException(DatabaseFileException.class)
            .untilAsserted(() -> DatabaseLock.take(file, "test").close());
      }
    }
  }
}
