package dev.marmot.node.failover.proxy;

import static dev.marmot.node.failover.proxy.ProxiedNodes.GET;
import static dev.marmot.node.failover.proxy.ProxiedNodes.OK;
import static dev.marmot.node.failover.proxy.ProxiedNodes.POST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.marmot.node.failover.proxy.ProxiedNodes.Proxied;
import dev.marmot.node.failover.proxy.ProxiedNodes.Route;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** HTTP through the proxy, on the primary and forwarded from a standby. */
class ProxyHttpTest {
  private final ProxiedNodes nodes = new ProxiedNodes();

  @AfterEach
  void stop() throws IOException {
    nodes.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void headers_areRewrittenForTheNextHop(boolean forwarded) throws Exception {
    Route route = nodes.route(forwarded, Map.of());
    HttpSocket client =
        route
            .entry()
            .request(
                """
        POST http://other.invalid:81/a%2Fb/\u00e4?q=1 HTTP/1.1
        Host: ignored
        Connection: X-Hop, Content-Length, Host, Upgrade
        Upgrade: h2c
        X-Hop: 1
        X-Forwarded-For: 6.6.6.6
        X_Forwarded_Proto: https
        X-Real-IP: 6.6.6.6
        Forwarded: for=6.6.6.6
        Marmot-Position: 3
        X-Name: \u00e4
        Content-Length: 2

        hi""");
    assertThat(
            route
                .primary()
                .answer(
                    "HTTP/1.1 201 Made\nSet-Cookie: a=1\nSet-Cookie: b=2\nConnection: close, X-Hop\nX-Hop: 1\nMarmot-Position: 99\nContent-Length: 2\n\nok"))
        .isEqualTo(
            """
        POST /a%2Fb/%E4?q=1 HTTP/1.1
        Host: other.invalid:81
        X-Name: \u00e4
        Content-Length: 2
        Forwarded: for=127.0.0.1;host="other.invalid:81";proto=http
        X-Forwarded-For: 127.0.0.1
        X-Forwarded-Host: other.invalid:81
        X-Forwarded-Proto: http
        Via: 1.1 marmot

        hi""");
    assertThat(client.message())
        .isEqualTo(
            """
        HTTP/1.1 201 Made
        Set-Cookie: a=1
        Set-Cookie: b=2
        Content-Length: 2
        Marmot-Position: 7
        Set-Cookie: marmot-position=7; Path=/; Max-Age=60; HttpOnly; SameSite=Lax

        ok""");
  }

  @Test
  void trustedFrontProxy_keepsItsHeaders() throws Exception {
    Proxied node = nodes.add(Map.of("proxy-trust", "::1, 127.0.0.0/8"));
    node.request(
        "GET / HTTP/1.1\nHost: shop\nX-Forwarded-For: 192.0.2.1\nX-Forwarded-Proto: https\n\n");
    assertThat(node.answer(OK))
        .contains("X-Forwarded-For: 192.0.2.1, 127.0.0.1\n", "X-Forwarded-Proto: https\n")
        .doesNotContain("Forwarded:");
    node.request("GET / HTTP/1.1\nHost: shop\nForwarded: for=192.0.2.1;proto=https\n\n");
    assertThat(node.answer(OK))
        .contains("Forwarded: for=192.0.2.1;proto=https, for=127.0.0.1;")
        .doesNotContain("X-Forwarded");
  }

  @Test
  void invalidRequests_neverReachTheApplication() throws Exception {
    Proxied node = nodes.add(Map.of("proxy-max-body", "1KiB"));
    Map<String, Integer> refusals =
        Map.of(
            "CONNECT other.invalid:1 HTTP/1.1\nHost: other.invalid:1\n\n",
            501,
            "GET / HTTP/1.1\n\n",
            400,
            "GET / HTTP/1.1\nHost: a\nHost: b\n\n",
            400,
            "GET / HTTP/1.1\nHost: a\";for=b\n\n",
            400,
            "GET ftp://a/ HTTP/1.1\nHost: a\n\n",
            400,
            "GET / HTTP/1.1\nHost: a\nMarmot-Position: -1\n\n",
            400,
            "POST / HTTP/1.1\nHost: a\nTransfer-Encoding: gzip, chunked\n\n0\n\n",
            400,
            "POST / HTTP/1.1\nHost: a\nExpect: more\n\n",
            417,
            "POST / HTTP/1.1\nHost: a\nExpect: 100-continue\nContent-Length: 1025\n\n",
            413,
            "POST / HTTP/1.1\nHost: a\nTransfer-Encoding: chunked\n\n401\n"
                + "x".repeat(1025)
                + "\n0\n\n",
            413);
    for (Map.Entry<String, Integer> refusal : refusals.entrySet()) {
      assertThat(node.request(refusal.getKey()).head())
          .as(refusal.getKey())
          .startsWith("HTTP/1.1 " + refusal.getValue())
          .contains("Marmot-Outcome: not-sent");
    }
    assertThat(node.request("GET / HTTP/1.1\nHost: a\nX: " + "x".repeat(33_000) + "\n\n").head())
        .contains(" 431 ");
    assertThat(node.isLeftAlone()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void responsesWithoutBody_keepBothConnectionsUsable(boolean forwarded) throws Exception {
    Route route = nodes.route(forwarded, Map.of());
    HttpSocket client = route.entry().request("HEAD / HTTP/1.1\nHost: shop\n\n" + GET + GET + POST);
    HttpSocket application = route.primary().accept();
    for (String response :
        List.of("200 OK\nContent-Length: 5", "304 Not Modified", "204 No Content")) {
      application.head();
      application.send("HTTP/1.1 " + response + "\n\n");
      assertThat(client.head()).isEqualTo("HTTP/1.1 " + response + "\nMarmot-Position: 7\n\n");
    }
    assertThat(application.message()).endsWith("hi");
    application.send("HTTP/1.1 103 Early Hints\n\n" + OK);
    assertThat(client.message()).startsWith("HTTP/1.1 200").endsWith("ok");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void chunkedBodies_streamInBothDirections(boolean forwarded) throws Exception {
    Route route = nodes.route(forwarded, Map.of());
    HttpSocket client =
        route
            .entry()
            .request(
                "PUT / HTTP/1.1\nHost: shop\nExpect: 100-continue\nTransfer-Encoding: chunked\n\n");
    assertThat(client.head()).startsWith("HTTP/1.1 100");
    HttpSocket application = route.primary().accept();
    assertThat(application.head()).contains("transfer-encoding: chunked").doesNotContain("Expect");
    client.send("3\none\n");
    assertThat(application.until("one\n")).isEqualTo("3\none\n");
    application.send("HTTP/1.0 200 OK\n\ntwo");
    assertThat(client.until("two\n")).contains("transfer-encoding: chunked");
    client.send("0\n\n");
    assertThat(application.head()).isEqualTo("0\n\n");
    application.close();
    assertThat(client.head()).isEqualTo("0\n\n");
  }

  @Test
  void clientOfHttp10_getsABodyThatEndsWithTheConnection() throws Exception {
    Proxied node = nodes.add(Map.of());
    HttpSocket client = node.request("GET / HTTP/1.0\nConnection: keep-alive\n\n");
    HttpSocket application = node.accept();
    application.head();
    application.send("HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\n3\none\n");
    assertThat(client.until("one")).doesNotContain("chunked");
    application.send("3\ntwo\n0\n\n");
    assertThat(client.rest()).isEqualTo("two");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void brokenMessages_neverLookComplete(boolean forwarded) throws Exception {
    Route route = nodes.route(forwarded, Map.of());
    HttpSocket client = route.entry().request(GET);
    HttpSocket application = route.primary().accept();
    application.head();
    application.send("HTTP/1.1 200 OK\nTransfer-Encoding: chunked\n\n3\none\n");
    client.until("one\n");
    application.close();
    assertThat(client.rest()).isEmpty();

    for (String ending : List.of("", "no size\n")) {
      client =
          route
              .entry()
              .request("PUT / HTTP/1.1\nHost: shop\nTransfer-Encoding: chunked\n\n3\none\n");
      application = route.primary().accept();
      application.until("one\n");
      if (ending.isEmpty()) {
        client.close();
      } else {
        client.send(ending);
      }
      assertThat(application.rest()).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void earlyResponse_reachesAClientThatIsStillSending(boolean forwarded) throws Exception {
    Route route = nodes.route(forwarded, Map.of());
    int size = 8 << 20;
    HttpSocket client =
        route.entry().request("PUT / HTTP/1.1\nHost: shop\nContent-Length: " + size + "\n\nx");
    HttpSocket application = route.primary().accept();
    application.head();
    application.send("HTTP/1.1 401 Unauthorized\nContent-Length: 0\n\n");
    client.out.write(new byte[size - 1]);
    assertThat(client.message()).startsWith("HTTP/1.1 401");
    client.send(GET);
    assertThat(route.primary().answer(OK)).as("on a new connection").startsWith("GET /");
    assertThat(client.message()).endsWith("ok");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void largeBodies_arriveWhole_andASlowReaderStopsTheSender(boolean forwarded) throws Exception {
    Route route = nodes.route(forwarded, Map.of());
    String length = "Content-Length: " + (64 << 20) + "\n\n";
    HttpSocket client = route.entry().request("PUT / HTTP/1.1\nHost: shop\n" + length);
    HttpSocket application = route.primary().accept();
    application.head();
    transfer(client, application, false);
    application.send("HTTP/1.1 200 OK\nConnection: close\n" + length);
    client.head();
    transfer(application, client, true);
  }

  private static void transfer(HttpSocket from, HttpSocket to, boolean close) throws Exception {
    byte[] block = new byte[1 << 20];
    new Random(1).nextBytes(block);
    AtomicInteger sent = new AtomicInteger();
    FutureTask<Boolean> sender =
        new FutureTask<>(
            () -> {
              for (; sent.get() < 64; sent.incrementAndGet()) {
                from.out.write(block);
              }
              if (close) {
                from.close();
              }
              return true;
            });
    new Thread(sender).start();
    AtomicInteger before = new AtomicInteger(-1);
    await().atMost(Duration.ofMinutes(1)).until(() -> before.getAndSet(sent.get()) == sent.get());
    assertThat(sent.get()).as("MiB sent while nothing is read").isLessThan(48);
    for (int i = 0; i < 64; i++) {
      assertThat(Arrays.equals(to.in.readNBytes(block.length), block)).isTrue();
    }
    assertThat(sender.get()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void silence_endsWithATimeOut(boolean forwarded) throws Exception {
    Route route = nodes.route(forwarded, Map.of("proxy-timeout", "500ms"));
    HttpSocket trickling = route.entry().request("GET / HT");
    HttpSocket client = route.entry().request(POST);
    HttpSocket application = route.primary().accept();
    application.message();
    HttpSocket stalled =
        route.entry().request("PUT / HTTP/1.1\nHost: shop\nContent-Length: 9\n\nx");
    assertThat(client.message()).startsWith("HTTP/1.1 504").contains("Marmot-Outcome: unknown");
    assertThat(application.rest()).isEmpty();
    assertThat(stalled.message()).startsWith("HTTP/1.1 408");
    assertThat(trickling.rest()).isEmpty();
  }

  @Test
  void connectionLimit_closesIdleConnectionsFirst() throws Exception {
    Proxied node = nodes.add(Map.of("proxy-max-connections", "1"));
    HttpSocket idle = node.request(GET);
    node.answer(OK);
    idle.message();
    HttpSocket busy = node.request(GET);
    HttpSocket application = node.accept();
    assertThat(idle.rest()).isEmpty();
    assertThat(node.request(GET).message())
        .startsWith("HTTP/1.1 503")
        .contains("Retry-After", "too many connections");
    application.head();
    application.send(OK);
    assertThat(busy.message()).endsWith("ok");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void allowedUpgrade_passes_alsoAfterAPost(boolean forwarded) throws Exception {
    ProxiedNodes.Route route = nodes.route(forwarded, Map.of("proxy-upgrades", "derp, ts2021"));
    HttpSocket client =
        route
            .entry()
            .request(
                "POST /ts HTTP/1.1\nHost: a\nConnection: upgrade\nUpgrade: DERP\nContent-Length: 0\n\n");
    HttpSocket application = route.primary().accept();
    assertThat(application.head()).startsWith("POST /ts").contains("Upgrade: DERP");
    application.send(
        "HTTP/1.1 101 Switching Protocols\nConnection: upgrade\nUpgrade: DERP\n\nhello");
    assertThat(client.until("hello")).startsWith("HTTP/1.1 101").contains("Upgrade: DERP");
    client.send("save");
    assertThat(application.until("save")).isEqualTo("save");
    application.send("saved");
    assertThat(client.until("saved")).isEqualTo("saved");
    assertThat(WriteQueues.areShrunk()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void probe_passesWithAPrimary_withoutTheApplication(boolean forwarded) throws Exception {
    assertThat(
            nodes
                .route(forwarded, Map.of())
                .entry()
                .request("GET /.marmot/ready HTTP/1.1\nHost: a\n\n")
                .message())
        .startsWith("HTTP/1.1 200");
  }

  @Test
  void probe_failsOnAWriterThatIsCutOff() throws Exception {
    Proxied node = nodes.add(Map.of());
    String probe = "GET /.marmot/ready HTTP/1.1\nHost: a\n\n";
    assertThat(node.request(probe).message()).startsWith("HTTP/1.1 200");
    node.access.reachesMajority = false;
    assertThat(node.request(probe).message()).startsWith("HTTP/1.1 503");
  }

  @Test
  void interimResponses_areDropped() throws Exception {
    Proxied node = nodes.add(Map.of());
    HttpSocket client = node.request(GET);
    node.answer("HTTP/1.1 102 Processing\n\nHTTP/1.1 103 Early Hints\nLink: </a>\n\n" + OK);
    assertThat(client.message()).startsWith("HTTP/1.1 200").endsWith("ok");
  }

  @Test
  void bareLineFeed_isAcceptedFromTheApplicationOnly() throws Exception {
    Proxied node = nodes.add(Map.of());
    HttpSocket client = node.request(GET);
    HttpSocket application = node.accept();
    application.head();
    application.sendBare("HTTP/1.1 500 Internal Server Error\r\nContent-Length: 5\r\n\nsorry");
    assertThat(client.message()).startsWith("HTTP/1.1 500").endsWith("sorry");
    assertThat(client.sendBare("GET / HTTP/1.1\r\nHost: a\r\n\n").rest()).contains(" 400 ");
  }

  @Test
  void closeInAList_endsEitherConnection() throws Exception {
    Proxied node = nodes.add(Map.of());
    HttpSocket client = node.request("GET / HTTP/1.1\nHost: a\nConnection: TE, Close\n\n");
    HttpSocket application = node.accept();
    application.head();
    application.send("HTTP/1.1 200 OK\nConnection: Upgrade, close\nContent-Length: 2\n\nok");
    assertThat(client.rest()).containsIgnoringCase("connection: close").endsWith("ok");
    assertThat(application.rest()).isEmpty();
  }

  @Test
  void halfClosedClient_getsItsResponse() throws Exception {
    Proxied node = nodes.add(Map.of());
    HttpSocket client = node.request(GET).endOutput();
    HttpSocket application = node.accept();
    application.head();
    assertThat(client.isQuiet()).isTrue();
    application.send(OK);
    assertThat(client.rest()).endsWith("ok");
  }

  @Test
  void upgradeRequired_namesItsProtocol_andOtherCodingsAreRefused() throws Exception {
    Proxied node = nodes.add(Map.of());
    HttpSocket client = node.request(GET);
    node.answer(
        "HTTP/1.1 426 No\nUpgrade: websocket\nConnection: upgrade, close\nContent-Length: 0\n\n");
    assertThat(client.message()).contains("Upgrade: websocket\n", "Connection: Upgrade\n");
    client.send(GET);
    node.answer("HTTP/1.1 200 OK\nTransfer-Encoding: gzip, chunked\n\n2\nxx\n0\n\n");
    assertThat(client.message()).startsWith("HTTP/1.1 502").contains("transfer coding");
  }
}
