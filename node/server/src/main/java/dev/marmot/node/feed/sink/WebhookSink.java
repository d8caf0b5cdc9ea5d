package dev.marmot.node.feed.sink;

import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.node.feed.event.Hmac;
import dev.marmot.node.units.Durations;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.crypto.Mac;

/**
 * Posts events as JSON arrays, one request at a time, signed as Standard Webhooks 1.0 says.
 * Confined to one thread.
 */
final class WebhookSink implements ChangeSink {
  static final BuiltIn KIND =
      new BuiltIn(Set.of("http", "https"), Set.of("batch", "timeout"), WebhookSink::new);

  private final HttpRequest.Builder template;
  private final SinkContext context;
  private final Duration timeout;
  private final int mostEvents;

  /** It has threads and cannot be closed, so there is one for all, from the first request on. */
  private static final class SharedClient {
    static final HttpClient CLIENT =
        HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  }

  private WebhookSink(SinkSpec spec, SinkContext context) {
    this.context = context;
    this.mostEvents = spec.count("batch", 1000);
    this.timeout = spec.option("timeout", "30s", Durations::parse);
    this.template =
        HttpRequest.newBuilder(spec.url())
            .header(
                "Content-Type",
                spec.filter().cloudEvents()
                    ? "application/cloudevents-batch+json"
                    : "application/json");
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
    CompletableFuture<HttpResponse<Void>> answer =
        SharedClient.CLIENT.sendAsync(request(events), HttpResponse.BodyHandlers.discarding());
    try {
      int status = answer.get(timeout.toMillis(), TimeUnit.MILLISECONDS).statusCode();
      if (status / 100 != 2) {
        throw new IOException("it answers with status " + status);
      }
    } catch (ExecutionException e) {
      throw new IOException("it cannot be reached (%s)".formatted(e.getCause()), e);
    } catch (TimeoutException e) {
      throw new IOException("no answer within %d ms".formatted(timeout.toMillis()), e);
    } finally {
      answer.cancel(true);
    }
  }

  private HttpRequest request(List<ChangeEvent> events) throws IOException {
    ByteArrayOutputStream array = new ByteArrayOutputStream();
    for (ChangeEvent event : events) {
      array.write(array.size() == 0 ? '[' : ',');
      event.json().writeTo(array);
    }
    array.write(']');
    byte[] body = array.toByteArray();
    String id = context.series() + events.get(0).id() + "-" + events.get(events.size() - 1).id();
    String now = Long.toString(Instant.now().getEpochSecond());
    HttpRequest.Builder request =
        template.copy().header("webhook-id", id).header("webhook-timestamp", now);
    if (context.secret().isPresent()) {
      Mac mac = Hmac.of(context.secret().get());
      mac.update((id + "." + now + ".").getBytes(StandardCharsets.UTF_8));
      request.header(
          "webhook-signature", "v1," + Base64.getEncoder().encodeToString(mac.doFinal(body)));
    }
    return request.POST(HttpRequest.BodyPublishers.ofByteArray(body)).build();
  }

  @Override
  public void close() {}
}
