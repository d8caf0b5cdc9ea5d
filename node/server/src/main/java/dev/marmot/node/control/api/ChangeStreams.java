package dev.marmot.node.control.api;

import dev.marmot.node.common.calls.Faults;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.node.feed.event.FeedStart;
import dev.marmot.node.feed.event.ResumeListener;
import dev.marmot.proto.v1.ChangesReply;
import dev.marmot.proto.v1.ChangesRequest;
import dev.marmot.proto.v1.SubscriptionsGrpc;
import dev.marmot.raft.JobThread;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Subscriptions to the change feed: in server-sent events, in lines of JSON, or in gRPC. Each has a
 * thread, which waits while its subscriber does not read. Thread-safe.
 */
final class ChangeStreams {
  static final String PATH = "/api/v1/changes";

  private static final Logger log = LoggerFactory.getLogger(ChangeStreams.class);

  private static final int MOST = 32;
  private static final Duration UNREAD = Duration.ofMinutes(1);
  private static final Duration SIGN_OF_LIFE = Duration.ofSeconds(10);
  private static final long LOOK_MILLIS = 5;

  private final ControlPlane plane;
  private final Semaphore places = new Semaphore(MOST);

  ChangeStreams(ControlPlane plane) {
    this.plane = plane;
  }

  /** Answers over HTTP. A browser that connects again says by itself where it was. */
  void open(HttpServerRequest request, BooleanSupplier welcome) {
    ChangesRequest.Builder wanted =
        ChangesRequest.newBuilder()
            .mergeFrom(QueryFields.read(ChangesRequest.getDescriptor(), request::getParam));
    HttpSubscription http = new HttpSubscription(request);
    if (!http.lastEventId().isEmpty()) {
      wanted.setFrom(http.lastEventId());
    }
    start(
        wanted.build(),
        new Subscriber(request.response(), welcome, http::write, http::reached),
        http::fail);
  }

  /** What answers one request of gRPC. */
  ServerServiceDefinition service(HttpServerResponse response, BooleanSupplier welcome) {
    return SubscriptionsGrpc.bindService(
        new SubscriptionsGrpc.AsyncService() {
          @Override
          public void changes(ChangesRequest request, StreamObserver<ChangesReply> replies) {
            Consumer<List<ChangeEvent>> out =
                events -> {
                  ChangesReply.Builder reply = ChangesReply.newBuilder();
                  events.forEach(event -> reply.addEventsBytes(event.json()));
                  replies.onNext(reply.build());
                };
            start(
                request,
                new Subscriber(response, welcome, out, place -> {}),
                fault -> replies.onError(FaultCodes.toGrpc(fault)));
          }
        });
  }

  private void start(
      ChangesRequest request, Subscriber subscriber, Consumer<ControlException> end) {
    if (!places.tryAcquire()) {
      end.accept(
          new ControlException(
              Kind.BUSY,
              "cannot subscribe: this node already has %d subscribers; ask another node"
                  .formatted(MOST)));
      return;
    }
    JobThread.daemon(
            "subscription",
            () -> {
              try {
                plane.changes(request, subscriber);
              } catch (InterruptedException | RuntimeException e) {
                log.atDebug().setCause(e).log("a subscription has ended");
                if (!subscriber.response.closed()) {
                  end.accept(Faults.of(e));
                }
              } finally {
                places.release();
              }
            })
        .start();
  }

  /** Confined to the thread of its subscription. */
  private static final class Subscriber implements Consumer<List<ChangeEvent>>, ResumeListener {
    private final HttpServerResponse response;
    private final BooleanSupplier welcome;
    private final Consumer<List<ChangeEvent>> out;
    private final ResumeListener places;
    private long toldNanos = System.nanoTime() - SIGN_OF_LIFE.toNanos();

    Subscriber(
        HttpServerResponse response,
        BooleanSupplier welcome,
        Consumer<List<ChangeEvent>> out,
        ResumeListener places) {
      this.response = response;
      this.welcome = welcome;
      this.out = out;
      this.places = places;
    }

    @Override
    public void reached(FeedStart.After place) {
      places.reached(place);
    }

    @Override
    public void accept(List<ChangeEvent> events) {
      long began = System.nanoTime();
      while (!response.closed() && response.writeQueueFull()) {
        if (System.nanoTime() - began > UNREAD.toNanos()) {
          throw new ControlException(
              Kind.TIMEOUT,
              "cannot continue: the subscriber read nothing for a minute; subscribe again");
        }
        LockSupport.parkNanos(
            TimeUnit.MILLISECONDS.toNanos(LOOK_MILLIS)); // gRPC has the handler that would tell
      }
      if (response.closed() || !welcome.getAsBoolean()) {
        throw new ControlException(
            Kind.UNAUTHENTICATED,
            "cannot continue: the subscriber disconnected or no longer has access");
      }
      if (!events.isEmpty() || began - toldNanos >= SIGN_OF_LIFE.toNanos()) {
        out.accept(events);
        toldNanos = began;
      }
    }
  }
}
