package dev.marmot.node.failover.proxy;

import com.google.common.primitives.Longs;
import dev.marmot.proto.v1.ProxyPart;
import dev.marmot.proto.v1.ProxyRequest;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * Passes a large request body to the application in few bursts. A file in a replicated directory
 * that grows slowly would be read whole for each other response.
 *
 * <p>The application gets the start at once, so it can refuse early, and then a trickle against its
 * time-outs. It gets all that has arrived when it answers or the client stalls, since the client
 * may be waiting for it.
 */
final class BatchedUpload implements Exchange {
  private static final long LARGE_BYTES = 8 << 20;
  private static final long START_BYTES = 256 << 10;
  private static final long BURST_BYTES = 128 << 20;
  private static final int TRICKLE_BYTES = 4 << 10;
  private static final Duration TRICKLE = Duration.ofSeconds(2);

  private final ProxyLoop loop;
  private final LocalExchange application;
  private final UploadSpool spool;

  /** The last step; the next one begins after it. */
  private Future<Void> steps = Future.succeededFuture();

  private long received;
  private boolean batching = true;
  private long timer = -1;

  BatchedUpload(ProxyLoop loop, LocalExchange application, Path directory) {
    this.loop = loop;
    this.application = application;
    this.spool = new UploadSpool(loop, directory);
  }

  /** A body without a length may be a live stream. */
  static boolean suits(ProxyRequest head) {
    return head.getHeadersList().stream()
        .anyMatch(
            field ->
                field.getName().equalsIgnoreCase("Content-Length")
                    && Objects.requireNonNullElse(Longs.tryParse(field.getValue().strip()), 0L)
                        >= LARGE_BYTES);
  }

  @Override
  public Future<Void> open(ProxyPart first) {
    received = first.getData().size();
    return application.open(first).onSuccess(sent -> trickleLater());
  }

  private void trickleLater() {
    long before = received;
    if (batching) {
      timer =
          loop.after(
              TRICKLE,
              () ->
                  then(() -> received == before ? flush() : pass(TRICKLE_BYTES))
                      .onSuccess(done -> trickleLater()));
    }
  }

  @Override
  public Future<Void> write(ProxyPart part) {
    batching &= !part.getLast();
    boolean started = received >= START_BYTES;
    received += part.getData().size();
    return then(
        () ->
            (batching && started && spool.bytes() < BURST_BYTES
                    ? spool.add(part.getData())
                    : Future.succeededFuture(false))
                .compose(
                    spooled ->
                        spooled
                            ? Future.succeededFuture()
                            : flush().compose(done -> application.write(part))));
  }

  private Future<Void> then(Supplier<Future<Void>> step) {
    Future<Void> last = steps;
    Promise<Void> done = Promise.promise();
    steps = done.future();
    last.compose(unused -> step.get())
        .onFailure(
            failure -> application.abort("the upload cannot be passed on: " + failure.getMessage()))
        .onComplete(done);
    return done.future();
  }

  private Future<Void> pass(int bytes) {
    return spool.bytes() == 0
        ? Future.succeededFuture()
        : spool
            .take(bytes)
            .compose(data -> application.write(ProxyPart.newBuilder().setData(data).build()));
  }

  private Future<Void> flush() {
    Promise<Void> flushed = Promise.promise();
    flush(flushed);
    return flushed.future();
  }

  private void flush(Promise<Void> flushed) {
    if (spool.bytes() == 0) {
      flushed.complete();
    } else {
      pass(BodyMemory.LARGE_PART_BYTES).onSuccess(done -> flush(flushed)).onFailure(flushed::fail);
    }
  }

  @Override
  public Future<ProxyPart> read() {
    return application
        .read()
        .onSuccess(
            part -> {
              if (batching) {
                batching = false;
                var unused = then(this::flush);
              }
            });
  }

  @Override
  public void close() {
    batching = false;
    loop.cancel(timer);
    application.close();
    spool.close();
  }
}
