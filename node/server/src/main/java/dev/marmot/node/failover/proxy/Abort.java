package dev.marmot.node.failover.proxy;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Fails all pending and future operations of an exchange at once. */
final class Abort {
  private final Set<Promise<?>> pending = new HashSet<>();
  private @Nullable ProxyFault fault;

  boolean happened() {
    return fault != null;
  }

  /** Starts an operation, unless the exchange was aborted. */
  <T> Future<T> guard(Supplier<Future<T>> operation) {
    if (fault != null) {
      return Future.failedFuture(fault);
    }
    Promise<T> result = Promise.promise();
    pending.add(result);
    Future.succeededFuture()
        .compose(unused -> operation.get())
        .onComplete(
            done -> {
              if (pending.remove(result)) {
                result.complete(done.result(), done.failed() ? ProxyFault.of(done.cause()) : null);
              }
            });
    return result.future();
  }

  /** The first fault counts. */
  void fail(ProxyFault why) {
    if (fault == null) {
      fault = why;
      List<Promise<?>> waiting = List.copyOf(pending);
      pending.clear();
      waiting.forEach(result -> result.fail(why));
    }
  }
}
