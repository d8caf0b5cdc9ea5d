package dev.marmot.node.failover.proxy;

import static dev.marmot.node.failover.proxy.ProxiedNodes.GET;
import static dev.marmot.node.failover.proxy.ProxiedNodes.OK;
import static dev.marmot.node.failover.proxy.ProxiedNodes.POST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.marmot.node.config.ProxyConfig;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.node.failover.proxy.ProxiedNodes.Proxied;
import dev.marmot.node.failover.proxy.ProxiedNodes.Route;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Durable acknowledgement, routing during failovers, and read-your-writes. */
@Tag("ci")
class ProxyGuaranteesTest {
  private static final String UPGRADE =
      "GET / HTTP/1.1\nHost: shop\nConnection: keep-alive, Upgrade\nUpgrade: websocket\n\n";
  private static final String UPGRADED =
      "HTTP/1.1 101 Switching Protocols\nConnection: Upgrade\nUpgrade: websocket\nSec-WebSocket-Accept: x\n\n";
  private static final String AHEAD =
      "GET / HTTP/1.1\nHost: shop\nCookie: a=b; marmot-position=8\n\n";
  private static final Map<String, String> WRITES = Map.of("proxy-forward", "writes");

  private final ProxiedNodes nodes = new ProxiedNodes();

  @AfterEach
  void stop() throws IOException {
    nodes.close();
  }

  private static void awaitHeld(Proxied node) {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> node.registry.get("marmot.proxy.held").gauge().value() == 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void response_waitsForAMajority_andIsReplacedWithoutOne(boolean forwarded) throws Exception {
    Route route = nodes.route(forwarded, Map.of());
    route.primary().access.confirmsAtOnce = false;
    HttpSocket client = route.entry().request(GET);
    route.primary().answer(OK.replace("200 OK", "500 Oops"));
    CompletableFuture<Long> confirmation = route.primary().confirmation();
    assertThat(client.isQuiet()).isTrue();
    confirmation.complete(12L);
    assertThat(client.message()).startsWith("HTTP/1.1 500 Oops").contains("Marmot-Position: 12");

    client.send(POST);
    route.primary().answer(OK.replace("OK", "OK\nSet-Cookie: session=1"));
    route.primary().confirmation().completeExceptionally(new IllegalStateException("rolled back"));
    assertThat(client.message())
        .startsWith("HTTP/1.1 503")
        .contains("Marmot-Outcome: unknown", "The outcome is unknown")
        .doesNotContain("session", "Retry-After");
    assertThat(route.primary().isLeftAlone()).isTrue();
    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () ->
                route
                        .entry()
                        .registry
                        .get("marmot.proxy.requests")
                        .tag("outcome", "unknown")
                        .counter()
                        .count()
                    == 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void request_outwaitsItsHoldWhileTheApplicationExits(boolean forwarded) throws Exception {
    nodes.bounds =
        usual ->
            new ProxyConfig.Bounds(
                Duration.ofSeconds(1),
                usual.handover(),
                usual.timeout(),
                usual.bodyBytes(),
                usual.connections());
    Route route = nodes.route(forwarded, Map.of());
    route.primary().upstream.become(Upstream.State.STOPPING);
    HttpSocket client = route.entry().request(POST);
    Thread.sleep(1500); // longer than the hold
    assertThat(client.isQuiet()).isTrue();

    route.primary().upstream.become(Upstream.State.CLOSED);

    assertThat(client.message()).startsWith("HTTP/1.1 503").contains("not-sent");
    assertThat(route.primary().isLeftAlone()).as("a listener that is not the application").isTrue();
  }

  @Test
  void stall_lastsUntilAnyPartOfAResponse() throws Exception {
    Proxied node = nodes.add(Map.of());
    HttpSocket client = node.request(GET);
    HttpSocket export = node.accept();
    export.message();
    assertThat(node.upstream.stalledSince()).isPresent();
    export.send("HTTP/1.1 200 OK\nContent-Length: 9\n\n");
    client.head();
    assertThat(node.upstream.stalledSince()).isEmpty();
    node.upstream.waiting();

    export.send(".");

    await().atMost(Duration.ofMinutes(1)).until(() -> node.upstream.stalledSince().isEmpty());
  }

  @Test
  void waiting_endsWith503_thatSaysWhetherTheRequestWasSent() throws Exception {
    Proxied node = nodes.add(Map.of("proxy-hold", "200ms"));
    node.access.confirmsAtOnce = false;
    HttpSocket client = node.request(POST);
    node.answer(OK);
    assertThat(client.message())
        .startsWith("HTTP/1.1 503")
        .contains("majority", "Marmot-Outcome: unknown");
    node.access.become(WriterRole.STANDBY, 0, false);
    assertThat(client.send(POST).message())
        .startsWith("HTTP/1.1 503")
        .contains("Marmot-Outcome: not-sent", "Retry-After");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void webSocketMessages_waitForAMajority(boolean forwarded) throws Exception {
    Route route = nodes.route(forwarded, WRITES);
    HttpSocket client = route.entry().request(UPGRADE);
    HttpSocket application = route.primary().accept();
    assertThat(application.head()).contains("Connection: Upgrade", "Upgrade: websocket");
    application.send(UPGRADED + "hello");
    assertThat(client.until("hello"))
        .startsWith("HTTP/1.1 101")
        .contains("Sec-WebSocket-Accept: x")
        .doesNotContain("chunked");
    route.primary().access.confirmsAtOnce = false;
    client.send("save");
    assertThat(application.until("save")).isEqualTo("save");
    application.send("saved");
    CompletableFuture<Long> confirmation = route.primary().confirmation();
    assertThat(client.isQuiet()).isTrue();
    confirmation.complete(8L);
    assertThat(client.until("saved")).isEqualTo("saved");
    application.send("lost");
    route.primary().confirmation().completeExceptionally(new IllegalStateException("rolled back"));
    assertThat(client.rest()).isEmpty();
    assertThat(application.rest()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void webSocket_passesOnTheLastBytesAndTheClose(boolean forwarded) throws Exception {
    Route route = nodes.route(forwarded, WRITES);
    for (boolean clientCloses : List.of(true, false)) {
      HttpSocket client = route.entry().request(UPGRADE);
      HttpSocket application = route.primary().accept();
      application.head();
      application.send(UPGRADED);
      client.head();
      (clientCloses ? client : application).send("bye").close();
      assertThat((clientCloses ? application : client).rest()).isEqualTo("bye");
    }
    HttpSocket refused = route.entry().request(UPGRADE);
    route.primary().answer("HTTP/1.1 403 Forbidden\nContent-Length: 2\n\nno");
    assertThat(refused.message()).startsWith("HTTP/1.1 403").endsWith("no");
    refused.close();
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> route.entry().registry.get("marmot.proxy.connections").gauge().value() == 0);
  }

  @Test
  void standby_servesReads_andForwardsWrites() throws Exception {
    Route route =
        nodes.route(
            true,
            Map.of(
                "proxy-forward",
                "writes",
                "proxy-write-paths",
                "/oauth/*",
                "proxy-read-paths",
                "/search,/oauth/x"));
    Map<String, Proxied> targets =
        Map.of(
            "GET /",
            route.entry(),
            "DELETE /",
            route.primary(),
            "GET /oauth/x",
            route.primary(),
            "POST /search?q",
            route.entry(),
            "POST /search/x",
            route.primary());
    for (Map.Entry<String, Proxied> target : targets.entrySet()) {
      HttpSocket client = route.entry().request(GET.replace("GET /", target.getKey()));
      assertThat(target.getValue().answer(OK)).startsWith(target.getKey());
      assertThat(client.message().contains("marmot-position=7"))
          .isEqualTo(target.getValue().equals(route.primary()));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void request_isHeldUntilThePrimaryAndItsApplicationAreReady(boolean forwarded) throws Exception {
    Route route = nodes.route(forwarded, Map.of());
    route.primary().access.become(WriterRole.PRIMARY, 1, false);
    HttpSocket client = route.entry().request(POST);
    awaitHeld(route.entry());
    assertThat(route.primary().isLeftAlone()).isTrue();
    route.primary().application.close();
    route.primary().access.become(WriterRole.PRIMARY, 1, true);
    assertThat(client.isQuiet()).isTrue();
    route.primary().restartApplication();
    assertThat(route.primary().answer(OK)).endsWith("hi");
    assertThat(client.message()).endsWith("ok");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void requestThatTheApplicationSaw_isNotRepeated(boolean forwarded) throws Exception {
    Route route = nodes.route(forwarded, Map.of());
    HttpSocket client = route.entry().request(GET);
    route.primary().answer("");
    assertThat(client.message()).startsWith("HTTP/1.1 502").contains("Marmot-Outcome: unknown");
    assertThat(route.primary().isLeftAlone()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void failover_failsRequestsInFlight_andMovesNewOnes(boolean crash) throws Exception {
    Route route = nodes.route(true, Map.of());
    HttpSocket inFlight = route.entry().request(POST);
    route.primary().accept().message();
    route.primary().frozen = true;
    if (crash) {
      route.primary().peers.close();
      assertThat(inFlight.head()).contains("503", "Marmot-Outcome: unknown");
    }
    // Together these take 120 ms, after which the standby probes the primary before it sends.
    assertThat(route.entry().isLeftAlone()).isTrue();
    assertThat(route.primary().isLeftAlone()).isTrue();
    HttpSocket fresh = route.entry().request(POST);
    assertThat(fresh.isQuiet()).isTrue();
    route.entry().access.become(WriterRole.PRIMARY, 2, true);
    route.entry().answer(OK);
    assertThat(fresh.message()).endsWith("ok");
    if (!crash) {
      assertThat(inFlight.message())
          .contains("503", "the primary changed", "Marmot-Outcome: unknown");
    }
    assertThat(route.entry().isLeftAlone()).isTrue();
  }

  @Test
  void deposedPrimary_failsItsRequests() throws Exception {
    Proxied node = nodes.route(false, Map.of()).primary();
    HttpSocket client = node.request(POST);
    HttpSocket application = node.accept();
    application.message();
    node.access.become(WriterRole.STANDBY, 2, false);
    assertThat(client.message()).contains("503", "Marmot-Outcome: unknown");
    assertThat(application.rest()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void handover_waitsForRequests_butNotForEventStreams(boolean forwarded) throws Exception {
    Route route = nodes.route(forwarded, Map.of());
    HttpSocket listener = route.entry().request(GET);
    HttpSocket events = route.primary().accept();
    events.head();
    events.send("HTTP/1.1 200 OK\nContent-Type: text/event-stream\n\n");
    listener.head();
    HttpSocket client = route.entry().request(POST);
    HttpSocket application = route.primary().accept();
    application.message();
    route.primary().access.become(WriterRole.PRIMARY, 1, false);
    CompletableFuture<?> drained = route.primary().access.steps.get(0).get().toCompletableFuture();
    assertThat(client.isQuiet()).isTrue();
    assertThat(drained).isNotDone();
    application.send(OK);
    assertThat(client.message()).endsWith("ok");
    assertThat(drained).succeedsWithin(Duration.ofMinutes(1));
    assertThat(listener.rest()).isEmpty();
  }

  @Test
  void shutdown_letsAForwardedRequestFinish() throws Exception {
    Route route = nodes.route(true, Map.of());
    HttpSocket client = route.entry().request(POST);
    HttpSocket application = route.primary().accept();
    application.message();
    CompletableFuture<Void> closed = CompletableFuture.runAsync(route.entry().proxy::close);
    assertThat(client.isQuiet()).isTrue();
    application.send(OK);
    assertThat(client.rest()).endsWith("ok");
    closed.join();
  }

  @Test
  void writer_waitsForTheClientsPosition_butNotForLong() throws Exception {
    Proxied node = nodes.add(Map.of());
    HttpSocket client = node.request(AHEAD);
    CompletableFuture<Long> wait = node.access.positionWaits.take();
    assertThat(node.isLeftAlone()).isTrue();
    wait.complete(8L);
    node.answer(OK);
    assertThat(client.message()).contains("Marmot-Position: 8");

    String invented = "GET / HTTP/1.1\nHost: shop\nMarmot-Position: 999999999999999999\n\n";
    client.send(invented);
    assertThat(node.request(invented).message()).contains("503");
    assertThat(client.message()).contains("503", "Marmot-Outcome: not-sent");
    assertThat(node.access.positionWaits).hasSize(1);
  }

  @Test
  void laggingWriter_servesNoOldRows_evenWithoutACookie() throws Exception {
    Proxied node = nodes.add(Map.of());
    node.access.newest = CompletableFuture.completedFuture(8L);
    HttpSocket client = node.request(GET);
    CompletableFuture<Long> wait = node.access.positionWaits.take();
    assertThat(node.isLeftAlone()).isTrue();
    wait.complete(8L);
    node.answer(OK);
    assertThat(client.message()).endsWith("ok");
  }

  @Test
  void writerThatIsCutOff_refusesReads_unlessTheyMayLag() throws Exception {
    Proxied strict = nodes.add(Map.of("proxy-hold", "200ms"));
    Proxied lenient = nodes.add(WRITES);
    strict.access.newest = CompletableFuture.failedFuture(new IllegalStateException("no leader"));
    lenient.access.newest = strict.access.newest;
    assertThat(strict.request(GET).message()).contains("503", "Marmot-Outcome: not-sent");
    assertThat(strict.isLeftAlone()).isTrue();
    HttpSocket client = lenient.request(GET);
    lenient.answer(OK);
    assertThat(client.message()).endsWith("ok");

    HttpSocket balancer = strict.request("");
    String probe = GET.replace("GET /", "GET /.marmot/ready");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> balancer.send(probe).message().contains("503"));
    strict.access.newest = CompletableFuture.completedFuture(FakeAccess.POSITION);
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> balancer.send(probe).message().contains("200 OK"));
  }

  @Test
  void readsThatFailOnAStandby_areAWarning() throws Exception {
    Route route = nodes.route(true, WRITES);
    String failure = OK.replace("200 OK", "500 Oops");
    HttpSocket client = route.entry().request(POST);
    route.primary().answer(failure);
    assertThat(client.message()).contains("500 Oops");
    assertThat(route.entry().proxy.warnings()).isEmpty();
    assertThat(route.primary().proxy.warnings()).isEmpty();
    client.send(GET);
    route.entry().answer(failure);
    assertThat(client.message()).contains("500 Oops");
    assertThat(route.entry().proxy.warnings()).singleElement().asString().contains("writes on GET");
  }

  @Test
  void laggingStandby_leavesTheReadToThePrimary() throws Exception {
    Route route = nodes.route(true, WRITES);
    HttpSocket client = route.entry().request(AHEAD);
    route.primary().access.positionWaits.take().complete(8L);
    route.primary().answer(OK);
    assertThat(client.message()).endsWith("ok");
    assertThat(route.entry().isLeftAlone()).isTrue();
  }

  @Test
  void primaryWithoutALease_neverIgnoresAPosition() throws Exception {
    Proxied node = nodes.add(Map.of("proxy-hold", "100ms", "proxy-forward", "writes"));
    node.access.become(WriterRole.PRIMARY, 1, false);
    Proxied serving = nodes.route(false, WRITES).primary();
    HttpSocket refused = node.request(AHEAD);
    HttpSocket served = serving.request(AHEAD);
    serving.answer(OK);
    assertThat(served.message()).endsWith("ok");
    assertThat(refused.message()).contains("503", "has not reached the position");
  }
}
