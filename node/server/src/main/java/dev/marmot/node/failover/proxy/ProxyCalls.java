package dev.marmot.node.failover.proxy;

import dev.marmot.proto.v1.ProxyCall;
import dev.marmot.proto.v1.ProxyPart;
import dev.marmot.proto.v1.ProxyReply;
import dev.marmot.raft.PeerMethod;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** Serves the exchanges that other nodes forward to this node's application. */
final class ProxyCalls {
  static final PeerMethod<ProxyCall, ProxyReply> METHOD =
      new PeerMethod<>("proxy", ProxyCall.parser(), ProxyReply.parser());

  /**
   * A read is answered after this time at the latest, which shows the caller that this node is
   * alive.
   */
  static final Duration POLL = Duration.ofSeconds(5);

  private static final ProxyReply NOTHING = ProxyReply.getDefaultInstance();

  private final ProxyLoop loop;
  private final LocalApplication application;
  private final IntConsumer admission;
  private final Map<String, Served> served = new HashMap<>();

  private static final class Served {
    private final Exchange exchange;
    private long calledNanos;

    /** Outlives a poll that ends without a part. */
    private @Nullable Future<ProxyPart> reading;

    private Promise<ProxyReply> poll = Promise.promise();

    Served(Exchange exchange) {
      this.exchange = exchange;
    }
  }

  /**
   * @param admission gets the number of exchanges before a new one, and may throw a {@link
   *     ProxyFault}
   */
  ProxyCalls(ProxyLoop loop, LocalApplication application, IntConsumer admission) {
    this.admission = admission;
    this.loop = loop;
    this.application = application;
  }

  int count() {
    return served.size();
  }

  /** Never fails: an error is part of the reply. */
  Future<ProxyReply> answer(ProxyCall call) {
    String id = call.getExchange();
    if (id.isEmpty() && !application.isWriter()) {
      return Future.succeededFuture(
          ProxyReply.newBuilder()
              .setError(ProxyFault.retryable("it is not the primary", null).toError())
              .build());
    } else if (id.isEmpty() || call.getClose()) {
      close(id);
      return Future.succeededFuture(NOTHING);
    }
    if (call.getPart().hasRequest()) {
      close(id);
      served.put(id, new Served(application.exchange(call.getPart().getRequest(), true)));
    }
    return Future.succeededFuture()
        .compose(unused -> step(call))
        .otherwise(
            failure -> ProxyReply.newBuilder().setError(ProxyFault.of(failure).toError()).build())
        .onSuccess(
            reply -> {
              if (reply.hasError() || reply.getPart().getLast()) {
                close(id);
              }
            });
  }

  private Future<ProxyReply> step(ProxyCall call) {
    Served one = served.get(call.getExchange());
    if (one == null) {
      throw ProxyFault.unknown(ProxyFault.UNAVAILABLE, "the primary has aborted the request", null);
    }
    if (call.getPart().hasRequest()) {
      admission.accept(served.size() - 1);
    }
    one.calledNanos = System.nanoTime();
    Future<Void> written = Future.succeededFuture();
    if (call.hasPart()) {
      written =
          call.getPart().hasRequest()
              ? one.exchange.open(call.getPart())
              : one.exchange.write(call.getPart());
    }
    return written.compose(done -> call.getRead() ? poll(one) : Future.succeededFuture(NOTHING));
  }

  private Future<ProxyReply> poll(Served one) {
    Promise<ProxyReply> poll = Promise.promise();
    one.poll = poll;
    if (one.reading == null) {
      Future<ProxyPart> reading = one.exchange.read();
      one.reading = reading;
      reading.onComplete(done -> deliver(one));
    } else {
      deliver(one);
    }
    long timer = loop.after(POLL, () -> poll.tryComplete(NOTHING));
    return poll.future().andThen(done -> loop.cancel(timer));
  }

  private static void deliver(Served one) {
    Future<ProxyPart> reading = one.reading;
    if (reading != null && reading.isComplete() && !one.poll.future().isComplete()) {
      one.reading = null;
      reading.map(part -> ProxyReply.newBuilder().setPart(part).build()).onComplete(one.poll);
    }
  }

  private void close(String id) {
    Served one = served.remove(id);
    if (one != null) {
      one.exchange.close();
    }
  }

  /** Frees the exchanges of callers that have vanished. */
  void expire(Duration timeout) {
    long oldest = System.nanoTime() - timeout.plus(POLL).toNanos();
    served.entrySet().stream()
        .filter(entry -> entry.getValue().calledNanos - oldest < 0)
        .map(Map.Entry::getKey)
        .toList()
        .forEach(this::close);
  }
}
