package dev.marmot.node.control;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientCall.Listener;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.vertx.core.Vertx;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Ends calls whose pane is gone. Thread-safe.
 *
 * <p>The client is not always told that a connection was closed in the moment in which its request
 * was read; it then waits for its whole time limit, which is minutes for a change. So a call that
 * takes long looks now and then whether anybody still takes connections there.
 */
final class LostPanes implements ClientInterceptor {
  private static final long LOOK_MILLIS = 1_000;

  private final Vertx vertx;
  private final InetSocketAddress pane;

  LostPanes(Vertx vertx, InetSocketAddress pane) {
    this.vertx = vertx;
    this.pane = pane;
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    Executor caller = Optional.ofNullable(options.getExecutor()).orElse(Runnable::run);
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        Watched<R> watched = new Watched<>(listener);
        super.start(watched, headers);
        watched.look(caller);
      }
    };
  }

  /** One call; it ends once, whoever says so first. */
  private final class Watched<R> extends SimpleForwardingClientCallListener<R> {
    private final AtomicBoolean over = new AtomicBoolean();

    Watched(Listener<R> listener) {
      super(listener);
    }

    /** Looks again and again, until the call is over or its pane gone. */
    void look(Executor caller) {
      vertx
          .timer(LOOK_MILLIS)
          .compose(
              late -> vertx.executeBlocking(() -> over.get() || PaneProbe.takesConnections(pane)))
          .onSuccess(
              there -> {
                if (!there) {
                  caller.execute(
                      () ->
                          onClose(
                              Status.UNAVAILABLE.withDescription(
                                  "lost the connection to the control API"),
                              new Metadata()));
                } else if (!over.get()) {
                  look(caller);
                }
              });
    }

    @Override
    public void onMessage(R message) {
      if (!over.get()) {
        super.onMessage(message);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (!over.getAndSet(true)) {
        super.onClose(status, trailers);
      }
    }
  }
}
