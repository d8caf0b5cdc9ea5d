package dev.marmot.node.control.api;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientCall.Listener;
import io.grpc.ClientInterceptor;
import io.grpc.Deadline;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.vertx.core.Vertx;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Ends calls whose pane is gone or whose deadline has passed. Thread-safe.
 *
 * <p>The client is not always told that a connection was closed in the moment in which its request
 * was read; it then waits for its whole time limit, which is minutes for a change. So a call that
 * takes long looks now and then whether anybody still takes connections there.
 *
 * <p>Vert.x 5.0 never ends a call whose deadline passes before it has a connection, or after the
 * headers of the response.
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
        Deadline deadline = options.getDeadline();
        if (deadline != null) {
          watched.expire(deadline, caller);
        }
      }
    };
  }

  /** One call; it ends once, whoever says so first. */
  private final class Watched<R> extends SimpleForwardingClientCallListener<R> {
    private final AtomicBoolean over = new AtomicBoolean();
    private volatile long expiry = -1;

    Watched(Listener<R> listener) {
      super(listener);
    }

    void expire(Deadline deadline, Executor caller) {
      expiry =
          vertx.setTimer(
              Math.max(1, deadline.timeRemaining(TimeUnit.MILLISECONDS)),
              id -> end(Status.DEADLINE_EXCEEDED, caller));
    }

    private void end(Status status, Executor caller) {
      caller.execute(() -> onClose(status, new Metadata()));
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
                  end(
                      Status.UNAVAILABLE.withDescription("lost the connection to the control API"),
                      caller);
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
        vertx.cancelTimer(expiry);
        super.onClose(status, trailers);
      }
    }
  }
}
