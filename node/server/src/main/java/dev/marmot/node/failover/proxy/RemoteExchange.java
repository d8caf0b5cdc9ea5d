package dev.marmot.node.failover.proxy;

import dev.marmot.proto.v1.ProxyCall;
import dev.marmot.proto.v1.ProxyPart;
import dev.marmot.proto.v1.ProxyReply;
import dev.marmot.raft.Failures;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerCallException;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** An exchange with the application of another node, which {@link ProxyCalls} serves there. */
final class RemoteExchange implements Exchange {
  private static final String UNREACHABLE =
      "the primary cannot be reached, or runs without --proxy";
  private static final String LOST = "the connection to the primary was lost";

  private final Forwarder forwarder;
  private final NodeId node;
  private final String id = UUID.randomUUID().toString();
  private final Abort abort = new Abort();
  private boolean sent;
  private boolean ended;

  /** Came with the reply that opened the exchange. */
  private @Nullable ProxyPart early;

  RemoteExchange(Forwarder forwarder, NodeId node) {
    this.forwarder = forwarder;
    this.node = node;
  }

  NodeId node() {
    return node;
  }

  boolean wasSent() {
    return sent;
  }

  @Override
  public Future<Void> open(ProxyPart first) {
    return abort
        .guard(() -> forwarder.probe(node).onFailure(failure -> abort(UNREACHABLE, failure)))
        .compose(alive -> call(ProxyCall.newBuilder().setPart(first).setRead(first.getLast())))
        .map(
            reply -> {
              early = reply.hasPart() ? reply.getPart() : null;
              return null;
            });
  }

  @Override
  public Future<Void> write(ProxyPart part) {
    return call(ProxyCall.newBuilder().setPart(part)).mapEmpty();
  }

  @Override
  public Future<ProxyPart> read() {
    Promise<ProxyPart> result = Promise.promise();
    if (early == null) {
      poll(result);
    } else {
      result.complete(early);
      early = null;
    }
    return result.future();
  }

  private void poll(Promise<ProxyPart> result) {
    call(ProxyCall.newBuilder().setRead(true))
        .onFailure(result::fail)
        .onSuccess(
            reply -> {
              if (reply.hasPart()) {
                result.complete(reply.getPart());
              } else {
                poll(result);
              }
            });
  }

  private Future<ProxyReply> call(ProxyCall.Builder call) {
    boolean opening = call.getPart().hasRequest();
    return abort.guard(
        () -> {
          sent = true;
          return forwarder
              .call(node, call.setExchange(id).build())
              .onFailure(
                  failure -> {
                    // The callee's handler never fails, so a refusal comes from before it.
                    sent =
                        !(opening
                            && Failures.root(failure) instanceof PeerCallException failed
                            && failed.arrival() != PeerCallException.Arrival.UNKNOWN);
                    abort(sent ? LOST : UNREACHABLE, failure);
                  })
              .compose(
                  reply -> {
                    ended |= reply.hasError() || reply.getPart().getLast();
                    return reply.hasError()
                        ? Future.failedFuture(ProxyFault.of(reply.getError()))
                        : Future.succeededFuture(reply);
                  });
        });
  }

  void abort(String reason, @Nullable Throwable cause) {
    if (abort.happened()) {
      return;
    }
    if (sent && !ended) { // if this call is lost, the callee's time-out frees the exchange
      var unused =
          forwarder.call(node, ProxyCall.newBuilder().setExchange(id).setClose(true).build());
    }
    forwarder.closed(this);
    abort.fail(
        sent
            ? ProxyFault.unknown(ProxyFault.UNAVAILABLE, reason, cause)
            : ProxyFault.retryable(reason, cause));
  }

  @Override
  public void close() {
    abort("the request was cancelled", null);
  }
}
