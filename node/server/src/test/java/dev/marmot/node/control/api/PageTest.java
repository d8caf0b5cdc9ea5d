package dev.marmot.node.control.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfig.PaneConfig;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the web page lives from, without a browser. */
class PageTest {
  private static final String KEY = "s3cret";

  private final HttpClient http = HttpClient.newHttpClient();
  private final FakeControlPlane plane = new FakeControlPlane();
  private Address address = new Address("127.0.0.1", 1);
  private @Nullable PaneServer pane;

  @BeforeEach
  void open() throws IOException {
    address = new Address("127.0.0.1", LocalPorts.choose(1).panePorts().get(0));
    pane = PaneServer.open("n1", new PaneConfig(address, AuthKey.of(KEY)), plane);
  }

  @AfterEach
  void close() {
    Objects.requireNonNull(pane).close();
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://" + address + path))
        .timeout(Duration.ofSeconds(10));
  }

  private HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return http.send(request.build(), BodyHandlers.ofString());
  }

  private String login() throws Exception {
    HttpResponse<String> answer =
        send(request("/login").header("Authorization", KEY).POST(BodyPublishers.noBody()));
    assertThat(answer.statusCode()).isEqualTo(204);
    String cookie = answer.headers().firstValue("Set-Cookie").orElseThrow();
    assertThat(cookie).contains("HTTPOnly", "SameSite=Strict");
    return cookie.substring(0, cookie.indexOf(';'));
  }

  @Test
  void filesOfThePage_areForEverybody_andLoadNothingFromElsewhere() throws Exception {
    HttpResponse<String> page = send(request("/"));
    assertThat(page.statusCode()).isEqualTo(200);
    assertThat(page.headers().firstValue("Content-Security-Policy").orElseThrow())
        .contains("default-src 'none'", "frame-ancestors 'none'");
    for (String file :
        List.of("/app.js", "/text.js", "/style.css", "/lib/preact.js", "/lib/uplot.js")) {
      assertThat(send(request(file)).statusCode()).as(file).isEqualTo(200);
    }
    assertThat(send(request("/api/v1/stream")).statusCode()).isEqualTo(401);
  }

  @Test
  void browser_changesThings_onlyFromThePageItself() throws Exception {
    String cookie = login();

    assertThat(send(request("/api/v1/status").header("Cookie", cookie)).statusCode())
        .isEqualTo(200);
    HttpRequest.Builder retry =
        request("/api/v1/retry").POST(BodyPublishers.noBody()).header("Cookie", cookie);
    assertThat(send(retry).statusCode()).as("another site").isEqualTo(401);
    assertThat(send(retry.copy().header("X-CSRF-Token", "guess")).statusCode()).isEqualTo(401);
    String token =
        new JsonObject(send(request("/api/v1/session").header("Cookie", cookie)).body())
            .getString("csrfToken");
    assertThat(send(retry.header("X-CSRF-Token", token)).statusCode()).isEqualTo(200);
    assertThat(send(retry.copy().uri(URI.create("http://" + address + "/logout"))).statusCode())
        .isEqualTo(204);
    assertThat(send(retry).statusCode()).as("logged out").isEqualTo(401);
  }

  @Test
  void longWork_isAnsweredAtOnce_andAskedForLater() throws Exception {
    HttpResponse<String> begun =
        send(
            request("/api/v1/barrier")
                .POST(BodyPublishers.noBody())
                .header("Authorization", KEY)
                .header("Prefer", "respond-async"));

    assertThat(begun.statusCode()).isEqualTo(202);
    String job = begun.headers().firstValue("Location").orElseThrow();
    await("the result")
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () -> {
              JsonObject now =
                  new JsonObject(send(request(job).header("Authorization", KEY)).body());
              assertThat(now.getString("state")).isEqualTo("DONE");
              assertThat(now.getJsonObject("result").getLong("position")).isEqualTo(12);
            });
  }

  @Test
  void longWork_saysHowFarItIs_andCanBeCancelled() throws Exception {
    HttpRequest.Builder verify =
        request("/api/v1/verify")
            .POST(BodyPublishers.noBody())
            .header("Authorization", KEY)
            .header("Prefer", "respond-async");
    String place = send(verify).headers().firstValue("Location").orElseThrow();
    HttpRequest.Builder job = request(place).header("Authorization", KEY);
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () ->
                assertThat(send(job).body()).contains("RUNNING", "\"done\" : 3", "\"total\" : 4"));
    assertThat(
            send(request(place.replace("?", "/cancel?"))
                    .header("Authorization", KEY)
                    .POST(BodyPublishers.noBody()))
                .statusCode())
        .isEqualTo(200);
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () -> assertThat(send(job).body()).contains("FAILED", "Verify was cancelled"));
  }

  @Test
  void stream_tellsTheStatus_againAndAgain() throws Exception {
    HttpResponse<Stream<String>> stream =
        http.send(
            request("/api/v1/stream").header("Authorization", KEY).build(), BodyHandlers.ofLines());
    try (Stream<String> lines = stream.body()) {
      assertThat(lines.filter(line -> line.startsWith("data:")).limit(2))
          .hasSize(2)
          .allMatch(line -> line.contains("REPLICATING"));
    }
  }
}
