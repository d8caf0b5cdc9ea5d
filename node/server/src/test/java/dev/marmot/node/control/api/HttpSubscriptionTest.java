package dev.marmot.node.control.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.ControlException.Kind;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An EventSource gives up on any status but 200. */
final class HttpSubscriptionTest {
  @ParameterizedTest
  @CsvSource({
    "UNAVAILABLE, text/event-stream, 200",
    "BUSY, text/event-stream, 200",
    "FAILED, text/event-stream, 200",
    "GONE, text/event-stream, 410",
    "INVALID, text/event-stream, 400",
    "UNAVAILABLE, application/x-ndjson, 503"
  })
  void refusal_endsABrowserOnlyIfItIsFinal(Kind kind, String accept, int status) throws Exception {
    FakeControlPlane plane = new FakeControlPlane();
    plane.noFeed = kind;
    NodeConfig.PaneConfig config =
        new NodeConfig.PaneConfig(new Address("127.0.0.1", 0), AuthKey.of(""));
    try (PaneServer pane = PaneServer.open("n1", config, plane)) {
      HttpResponse<String> answer =
          HttpClient.newHttpClient()
              .send(
                  HttpRequest.newBuilder(
                          URI.create("http://127.0.0.1:" + pane.port() + ChangeStreams.PATH))
                      .version(HttpClient.Version.HTTP_1_1)
                      .header("Accept", accept)
                      .header("Last-Event-ID", "7@h")
                      .build(),
                  HttpResponse.BodyHandlers.ofString());
      assertThat(answer.statusCode()).isEqualTo(status);
      assertThat(answer.body())
          .startsWith(status == 200 ? "id: 7@h\n\nretry: 1000\nevent: failure\ndata: {" : "{")
          .contains("this node keeps no feed");
    }
  }
}
