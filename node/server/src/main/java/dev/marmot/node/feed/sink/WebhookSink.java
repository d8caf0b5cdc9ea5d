package dev.marmot.node.feed.sink;

import dev.marmot.node.common.units.Durations;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.node.feed.sink.DeliveryException.Blame;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Posts events as JSON arrays, one request at a time, as Standard Webhooks 1.0 specifies. Confined
 * to one thread.
 */
final class WebhookSink implements ChangeSink {
  static final BuiltIn KIND =
      new BuiltIn(
          Set.of("http", "https"),
          Set.of("batch", "timeout", "ca", "cert", "key"),
          WebhookSink::new);

  /** A client has threads and cannot be closed, so sinks with equal TLS options share one. */
  private static final Map<SinkTls, SharedClient> CLIENTS = new HashMap<>();

  private final URI url;
  private final SinkServer server;
  private final SinkTls tls;
  private final String contentType;
  private final SinkContext context;
  private final Duration timeout;
  private final int mostEvents;

  private record SharedClient(List<Long> version, HttpClient client) {}

  private WebhookSink(SinkSpec spec, SinkContext context) {
    this.url = spec.url();
    this.server =
        SinkServer.parse(
            Objects.requireNonNullElse(url.getAuthority(), ""), url.getScheme().equals("https"));
    this.tls = SinkTls.of(spec, "https");
    this.context = context;
    this.mostEvents = spec.count("batch", 1000);
    this.timeout = spec.option("timeout", "30s", Durations::parse);
    this.contentType =
        spec.filter().cloudEvents() ? "application/cloudevents-batch+json" : "application/json";
  }

  private static synchronized HttpClient client(SinkTls tls) throws IOException {
    List<Long> version = tls.version();
    SharedClient shared = CLIENTS.get(tls);
    if (shared == null || !shared.version().equals(version)) {
      shared =
          new SharedClient(
              version,
              HttpClient.newBuilder()
                  .version(HttpClient.Version.HTTP_1_1)
                  .sslContext(tls.context())
                  .build());
      CLIENTS.put(tls, shared);
    }
    return shared.client();
  }

  @Override
  public int mostEvents() {
    return mostEvents;
  }

  @Override
  public void write(List<ChangeEvent> events) throws IOException, InterruptedException {
    if (events.isEmpty()) {
      return;
    }
    CompletableFuture<HttpResponse.ResponseInfo> head = new CompletableFuture<>();
    CompletableFuture<HttpResponse<Void>> answer =
        client(tls)
            .sendAsync(
                request(events),
                info -> {
                  head.complete(info);
                  return HttpResponse.BodySubscribers.discarding();
                });
    try {
      await(answer);
    } catch (DeliveryException e) {
      // A receiver that refuses a request often resets the connection after its status line.
      if (!head.isDone() || isSuccess(head.join())) {
        throw e;
      }
    }
    if (!isSuccess(head.join())) {
      throw refusal(head.join(), events);
    }
  }

  private static boolean isSuccess(HttpResponse.ResponseInfo head) {
    return head.statusCode() / 100 == 2;
  }

  private void await(CompletableFuture<HttpResponse<Void>> answer)
      throws DeliveryException, InterruptedException {
    try {
      var unused = answer.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw new DeliveryException(
          SinkTls.explain(e).orElse("it cannot be reached (%s)".formatted(e.getCause())),
          e.getCause() instanceof ConnectException ? Blame.NOT_SIZE : Blame.MAYBE_SIZE,
          e);
    } catch (TimeoutException e) {
      throw new DeliveryException(
          "no answer within %d ms".formatted(timeout.toMillis()), Blame.MAYBE_SIZE, e);
    } finally {
      answer.cancel(true);
    }
  }

  private static DeliveryException refusal(
      HttpResponse.ResponseInfo response, List<ChangeEvent> events) {
    int status = response.statusCode();
    Duration pause =
        status == 410 ? RetryAfter.LONGEST : RetryAfter.of(response.headers(), Instant.now());
    String advice =
        switch (status) {
          case 301, 302, 303, 307, 308 ->
              "; redirects are not followed, so give the sink the final URL";
          case 401, 403 -> "; check that the receiver and all nodes have the same secret";
          case 410 -> "; it wants no more events, so remove the sink";
          case 413 ->
              events.size() == 1 ? ": " + Oversized.advice(events.get(0), "its body limit") : "";
          default -> "";
        };
    return new DeliveryException(
        "it answers with status "
            + status
            + advice
            + (pause.isZero() ? "" : "; the next attempt waits %d s".formatted(pause.toSeconds())),
        status == 413 ? Blame.SIZE : Blame.NOT_SIZE,
        pause);
  }

  private HttpRequest request(List<ChangeEvent> events) throws IOException {
    ByteArrayOutputStream array = new ByteArrayOutputStream();
    for (ChangeEvent event : events) {
      array.write(array.size() == 0 ? '[' : ',');
      event.json().writeTo(array);
    }
    array.write(']');
    byte[] body = array.toByteArray();
    String id = context.key(events.get(0).id() + "-" + events.get(events.size() - 1).id(), body);
    String now = Long.toString(Instant.now().getEpochSecond());
    HttpRequest.Builder request =
        HttpRequest.newBuilder(target())
            .header("Content-Type", contentType)
            .header("webhook-id", id)
            .header("webhook-timestamp", now);
    if (context.secret().isPresent()) {
      request.header(
          "webhook-signature", WebhookSigner.sign(context.secret().get(), id, now, body));
    }
    return request.POST(HttpRequest.BodyPublishers.ofByteArray(body)).build();
  }

  private URI target() throws IOException {
    String query = url.getRawQuery() == null ? "" : "?" + url.getRawQuery();
    URI target =
        URI.create(url.getScheme() + "://" + server.authority() + url.getRawPath() + query);
    if (target.getHost() == null) { // the client's own message would show the query
      throw new IOException(server.host() + " is not a valid host name");
    }
    return target;
  }

  @Override
  public void close() {}
}
