package dev.marmot.node.failover.proxy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.marmot.proto.v1.ProxyPart;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Collects incoming bytes into parts, and stops the sender while a full part waits. */
final class BodyBuffer {

  /** Many programs send a head and a small body separately; together they need one round trip. */
  private static final Duration LINGER = Duration.ofMillis(5);

  private final ProxyLoop loop;
  private final Consumer<Boolean> reading;
  private ByteString data = ByteString.EMPTY;
  private boolean paused;
  private boolean ended;
  private boolean discarding;
  private boolean lingering;
  private @Nullable Throwable failure;
  private @Nullable Promise<Void> waiter;

  /**
   * @param reading resumes or pauses the source
   */
  BodyBuffer(ProxyLoop loop, Consumer<Boolean> reading) {
    this.loop = loop;
    this.reading = reading;
  }

  static Buffer bytes(ProxyPart part) {
    return Buffer.buffer(part.getData().toByteArray());
  }

  void add(Buffer bytes) {
    if (!discarding) {
      data = data.concat(UnsafeByteOperations.unsafeWrap(bytes.getBytes()));
      pause(loop.memory().isFull(this, data.size()));
      if (paused || !lingering) {
        wake();
      }
    }
  }

  void end() {
    ended = true;
    pause(false); // the connection may carry another message next
    wake();
  }

  boolean ended() {
    return ended;
  }

  /** A body that is complete stays readable. */
  void fail(Throwable why) {
    if (!ended && failure == null) {
      failure = why;
      wake();
    }
  }

  /** Drops what has arrived and what follows. */
  void discard() {
    discarding = true;
    loop.memory().release(this);
    data = ByteString.EMPTY;
    pause(false);
  }

  /** The part that goes with the head. It may be empty. */
  Future<ProxyPart.Builder> first() {
    if (ended || paused || failure != null) {
      return take();
    }
    lingering = true;
    Future<Void> woken = await();
    loop.run(
        () -> {
          if (lingering
              && waiter
                  != null) { // usually the body has come in the same read, which spares the timer
            long timer = loop.after(LINGER, this::wake);
            woken.onComplete(done -> loop.cancel(timer));
          }
        });
    return woken.compose(
        done -> {
          lingering = false;
          return take();
        });
  }

  /** Like {@link #next}, but it lingers for a full part. */
  Future<ProxyPart.Builder> nextFull() {
    return first()
        .compose(
            part ->
                part.getData().isEmpty() && !part.getLast()
                    ? next()
                    : Future.succeededFuture(part));
  }

  /** Waits for bytes or the end. */
  Future<ProxyPart.Builder> next() {
    return ended || failure != null || !data.isEmpty() ? take() : await().compose(woken -> take());
  }

  private Future<Void> await() {
    Promise<Void> promise = Promise.promise();
    waiter = promise;
    return promise.future();
  }

  private void wake() {
    Promise<Void> promise = waiter;
    waiter = null;
    if (promise != null) {
      loop.run(promise::complete); // after the rest of what the socket has delivered
    }
  }

  private Future<ProxyPart.Builder> take() {
    if (failure != null) {
      return Future.failedFuture(failure);
    }
    ProxyPart.Builder part = ProxyPart.newBuilder().setData(data).setLast(ended);
    data = ByteString.EMPTY;
    pause(false);
    return Future.succeededFuture(part);
  }

  private void pause(boolean pause) {
    if (paused != pause) {
      paused = pause;
      reading.accept(!pause);
    }
  }
}
