package dev.marmot.node.control.api;

import com.google.protobuf.Message;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.Event;
import dev.marmot.proto.v1.EventsRequest;
import dev.marmot.proto.v1.StatusRequest;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells who listens what a node says of itself, once a second, and what happens on it, as
 * server-sent events, so that nobody has to ask again and again. Thread-safe.
 */
final class StatusStream {
  static final String PATH = "/api/v1/stream";

  private static final long EVERY_MILLIS = 1_000;
  private static final int MOST = 32;
  private static final int EVENTS = 100;

  private final Vertx vertx;
  private final PaneCalls calls;
  private final AtomicInteger listeners = new AtomicInteger();

  StatusStream(Vertx vertx, PaneCalls calls) {
    this.vertx = vertx;
    this.calls = calls;
  }

  /** Whether one more may listen; it then does until it goes, or is not welcome any more. */
  boolean open(HttpServerRequest request, BooleanSupplier welcome) {
    if (listeners.incrementAndGet() > MOST) {
      listeners.decrementAndGet();
      return false;
    }
    HttpServerResponse response = request.response().setChunked(true);
    response.putHeader("Content-Type", "text/event-stream").putHeader("X-Accel-Buffering", "no");

    Listener listener = new Listener(response);
    long timer =
        vertx.setPeriodic(
            1,
            EVERY_MILLIS,
            id -> {
              if (welcome.getAsBoolean()) {
                listener.tell();
              } else {
                var unused = request.connection().close();
              }
            });
    response.closeHandler(
        gone -> {
          boolean was = vertx.cancelTimer(timer);
          listeners.addAndGet(was ? -1 : 0);
        });
    return true;
  }

  /** One that listens. Thread-safe. */
  private final class Listener {
    private final HttpServerResponse response;
    private final AtomicBoolean busy = new AtomicBoolean();
    private volatile long seen;

    Listener(HttpServerResponse response) {
      this.response = response;
    }

    /** Says nothing while it has not read what was said before. */
    void tell() {
      if (response.writeQueueFull() || response.closed() || !busy.compareAndSet(false, true)) {
        return;
      }
      EventsRequest newer = EventsRequest.newBuilder().setAfter(seen).setLimit(EVENTS).build();
      var unused =
          calls
              .call(ControlGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
              .thenAccept(status -> write("status", status))
              .thenCompose(told -> calls.call(ControlGrpc.getEventsMethod(), newer))
              .whenComplete(
                  (events, failure) -> {
                    if (failure == null) {
                      events.getEventsList().forEach(this::write);
                    }
                    busy.set(false);
                  });
    }

    private void write(Event event) {
      seen = event.getId();
      write("event", event);
    }

    private void write(String kind, @Nullable Message message) {
      if (message != null && !response.closed()) {
        var unused =
            response.write("event: " + kind + "\ndata: " + ProtoJson.line(message) + "\n\n");
      }
    }
  }
}
