package dev.marmot.node.failover.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.marmot.node.config.ProxyConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How the proxy keeps large bodies from multiplying the cost of confirmations. */
final class LargeBodiesTest {
  private static final int SIZE = 10 << 20;
  private static final String PUT = "PUT / HTTP/1.1\nHost: shop\nContent-Length: " + SIZE + "\n\n";

  private final ProxiedNodes nodes = new ProxiedNodes();
  private final byte[] body = new byte[SIZE];

  @BeforeEach
  void fill(@TempDir Path folder) {
    new Random(1).nextBytes(body);
    nodes.spool = Optional.of(folder);
  }

  @AfterEach
  void stop() throws IOException {
    nodes.close();
  }

  private CompletableFuture<Void> send(HttpSocket socket, int from, int to) {
    return CompletableFuture.runAsync(
        () ->
            assertThatCode(() -> socket.out.write(body, from, to - from))
                .doesNotThrowAnyException());
  }

  private void assertArrives(HttpSocket socket, int from, int to) throws IOException {
    assertThat(Arrays.mismatch(socket.in.readNBytes(to - from), Arrays.copyOfRange(body, from, to)))
        .isEqualTo(-1);
  }

  @Test
  void download_asksForFurtherConfirmationsWhileOneIsPending() throws Exception {
    ProxiedNodes.Proxied node = nodes.route(false, Map.of()).primary();
    node.access.confirmsAtOnce = false;
    HttpSocket client = node.request(ProxiedNodes.GET);
    HttpSocket application = node.accept();
    application.head();
    CompletableFuture<Void> sent =
        send(application.send("HTTP/1.1 200 OK\nContent-Length: " + SIZE + "\n\n"), 0, SIZE);
    node.confirmation().complete(1L);
    List<CompletableFuture<Long>> pending = new ArrayList<>();
    while (pending.size() < 20) {
      pending.add(node.confirmation());
    }

    node.access.confirmsAtOnce = true;
    pending.forEach(one -> one.complete(2L));
    client.head();
    CompletableFuture<Void> arrived =
        CompletableFuture.runAsync(
            () -> assertThatCode(() -> assertArrives(client, 0, SIZE)).doesNotThrowAnyException());
    while (!arrived.isDone()) {
      Optional.ofNullable(node.access.confirmations.poll(10, TimeUnit.MILLISECONDS))
          .ifPresent(one -> one.complete(2L));
    }
    arrived.join();
    sent.join();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("ci")
  void upload_startsAtOnce_andGoesOnWhenTheClientStalls(boolean forwarded) throws Exception {
    ProxiedNodes.Route route = nodes.route(forwarded, Map.of());
    HttpSocket client = route.entry().request(PUT);
    CompletableFuture<Void> sent = send(client, 0, SIZE - 1);
    HttpSocket application = route.primary().accept();
    application.head();
    assertArrives(application, 0, 1 << 20);
    assertThat(sent).as("the rest was spooled first").isCompleted();

    assertArrives(application, 1 << 20, SIZE - 1);
    client.out.write(body[SIZE - 1]);
    assertArrives(application, SIZE - 1, SIZE);
    application.send(ProxiedNodes.OK);
    assertThat(client.message()).endsWith("ok");
    assertThat(nodes.spool.orElseThrow()).isEmptyDirectory();
  }

  @Test
  void upload_canBeRefusedEarly() throws IOException {
    ProxiedNodes.Proxied node = nodes.route(false, Map.of()).primary();
    HttpSocket client = node.request(PUT + "start");
    HttpSocket application = node.accept();
    application.until("start");
    application.send("HTTP/1.1 401 Unauthorized\nContent-Length: 0\n\n");

    assertThat(client.head()).startsWith("HTTP/1.1 401");
  }

  @Test
  void response_outlastsTheHoldOnlyWhileALargeChangeAdvances() throws Exception {
    nodes.bounds =
        it ->
            new ProxyConfig.Bounds(
                Duration.ofMillis(100),
                it.handover(),
                it.timeout(),
                it.bodyBytes(),
                it.connections());
    ProxiedNodes.Proxied node = nodes.route(false, Map.of()).primary();
    AtomicLong progress = new AtomicLong();
    node.access.confirmsAtOnce = false;
    node.access.progress = () -> progress.updateAndGet(done -> Math.min(100, done + 10));
    HttpSocket client = node.request(ProxiedNodes.POST);
    node.answer(ProxiedNodes.OK);

    assertThat(client.head()).startsWith("HTTP/1.1 503");
    assertThat(progress).hasValue(100);
  }
}
