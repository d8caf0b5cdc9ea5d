package dev.marmot.node.failover.proxy;

import dev.marmot.node.config.ProxyConfig;
import dev.marmot.proto.v1.ProxyPart;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An exchange with whichever application can take it. It tries again only while no application has
 * seen the request.
 */
final class RoutedExchange implements Exchange {
  private static final long FIRST_PAUSE_MILLIS = 5;
  private static final long LONGEST_PAUSE_MILLIS = 100;

  private final Router router;
  private final ProxyConfig.Bounds bounds;
  private final long begunNanos = System.nanoTime();
  private final Promise<Void> opened = Promise.promise();
  private @Nullable Exchange current;
  private long pauseMillis = FIRST_PAUSE_MILLIS;
  private long handoverNanos;
  private boolean closed;

  RoutedExchange(Router router, ProxyConfig.Bounds bounds) {
    this.router = router;
    this.bounds = bounds;
  }

  /** Whether an application may have seen the request. */
  boolean mayBeSent() {
    return current != null;
  }

  boolean isForwarded() {
    return current instanceof RemoteExchange;
  }

  @Override
  public Future<Void> open(ProxyPart first) {
    attempt(first, false);
    return opened.future();
  }

  private void attempt(ProxyPart first, boolean preferPrimary) {
    if (closed) {
      opened.fail(ProxyFault.refused(ProxyFault.UNAVAILABLE, "the request was cancelled"));
      return;
    }
    if (router.isInMaintenance()) {
      opened.fail(
          ProxyFault.refused(ProxyFault.UNAVAILABLE, "the application is stopped for maintenance"));
      return;
    }
    Exchange chosen = router.choose(first.getRequest(), preferPrimary).orElse(null);
    current = chosen;
    if (chosen == null) {
      retry(
          first,
          ProxyFault.retryable("no node accepts this request now; see marmot status", null),
          false);
      return;
    }
    chosen
        .open(first)
        .onSuccess(opened::complete)
        .onFailure(
            failure -> {
              ProxyFault fault = ProxyFault.of(failure);
              chosen.close();
              if (fault.isRetryable()) {
                current = null;
                retry(first, fault, !(chosen instanceof RemoteExchange));
              } else {
                opened.fail(fault);
              }
            });
  }

  private void retry(ProxyPart first, ProxyFault fault, boolean preferPrimary) {
    long waited = System.nanoTime() - begunNanos;
    if (fault.delivery() == ProxyFault.Delivery.HANDING_OVER) {
      handoverNanos = Math.min(waited, bounds.handover().toNanos());
    }
    if (waited - handoverNanos >= bounds.hold().toNanos() || !router.mayHold()) {
      opened.fail(fault);
      return;
    }
    router.hold(Duration.ofMillis(pauseMillis)).onComplete(done -> attempt(first, preferPrimary));
    pauseMillis = Math.min(2 * pauseMillis, LONGEST_PAUSE_MILLIS);
  }

  @Override
  public Future<Void> write(ProxyPart part) {
    return Objects.requireNonNull(current).write(part);
  }

  @Override
  public Future<ProxyPart> read() {
    return Objects.requireNonNull(current).read();
  }

  @Override
  public void close() {
    closed = true;
    if (current != null) {
      current.close();
    }
  }
}
