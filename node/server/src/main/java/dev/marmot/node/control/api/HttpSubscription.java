package dev.marmot.node.control.api;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.node.feed.event.FeedStart;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Objects;

/**
 * Writes the change feed into one HTTP response, as server-sent events or as lines of JSON.
 * Confined to the thread of its subscription.
 */
final class HttpSubscription {
  private static final String EVENT_STREAM = "text/event-stream";

  private final HttpServerRequest request;
  private final HttpServerResponse response;
  private final boolean sse;

  /** Where the client can resume, and what it has been sent of that. */
  private String id;

  private String sentId = "";

  HttpSubscription(HttpServerRequest request) {
    this.request = request;
    this.response = request.response();
    this.sse = String.valueOf(request.getHeader("Accept")).contains(EVENT_STREAM);
    this.id = lastEventId();
  }

  /** Where a client that reconnects was; empty for any other. */
  String lastEventId() {
    return Objects.requireNonNullElse(request.getHeader("Last-Event-ID"), "").strip();
  }

  /** The place goes out with the next write. */
  void reached(FeedStart.After place) {
    id = place.position() + "@" + place.history();
  }

  /** Without events, it is a sign of life. */
  void write(List<ChangeEvent> events) {
    Buffer text = begin().appendString(events.isEmpty() ? "\n" : "");
    for (ChangeEvent event : events) {
      if (sse && event.kind() == ChangeEvent.Kind.END) {
        reached(new FeedStart.After(event.position(), event.history()));
        text.appendString(idField());
      }
      text.appendString(sse ? "data: " : "")
          .appendBytes(event.json().toByteArray())
          .appendString(sse ? "\n\n" : "\n");
    }
    var unused = response.write(text);
  }

  /**
   * An {@code EventSource} reconnects when a stream ends, but gives up on any status except 200. So
   * it gets an error status only if asking again is futile.
   */
  void fail(ControlException fault) {
    boolean passing =
        fault.kind() == ControlException.Kind.BUSY || FaultCodes.http(fault.kind()) >= 500;
    if (!response.headWritten() && !(sse && passing)) {
      HttpApi.refuse(request, fault);
      return;
    }
    String problem = JsonObject.of("error", HttpApi.problem(fault)).encode();
    var unused =
        response.end(
            begin()
                .appendString(
                    sse
                        ? "retry: 1000\nevent: failure\ndata: " + problem + "\n\n"
                        : problem + "\n"));
  }

  /** An id without data dispatches no event, but a client sends it back when it reconnects. */
  private Buffer begin() {
    if (!response.headWritten()) {
      response
          .setChunked(true)
          .putHeader("Content-Type", sse ? EVENT_STREAM : "application/x-ndjson")
          .putHeader("X-Accel-Buffering", "no");
    }
    return Buffer.buffer(sse && !id.equals(sentId) ? idField() + "\n" : "");
  }

  private String idField() {
    sentId = id;
    return "id: " + id + "\n";
  }
}
