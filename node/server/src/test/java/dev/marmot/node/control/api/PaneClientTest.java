package dev.marmot.node.control.api;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.proto.v1.StatusRequest;
import io.vertx.core.Vertx;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A call ends, wherever a busy machine has stalled it. */
@Tag("ci")
class PaneClientTest {
  /**
   * A negative limit has passed before the connection is open; the other one, during the response.
   */
  @ParameterizedTest
  @ValueSource(ints = {-1, 1})
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void aCallPastItsDeadline_fails(int seconds) {
    Vertx vertx = PaneVertx.open();
    int port =
        vertx
            .createHttpServer()
            .requestHandler(
                request ->
                    request
                        .response()
                        .setChunked(true)
                        .putHeader("server", HttpApi.SERVER)
                        .putHeader("content-type", "application/grpc")
                        .writeHead())
            .listen(0, "127.0.0.1")
            .await()
            .actualPort();
    try (PaneClient client = PaneClient.open(new Address("127.0.0.1", port), AuthKey.NONE)) {
      assertThatThrownBy(
              () ->
                  client.ask(
                      Duration.ofSeconds(seconds),
                      stub -> stub.status(StatusRequest.getDefaultInstance())))
          .hasMessageContaining("cannot get an answer");
    } finally {
      vertx.close().await();
    }
  }
}
