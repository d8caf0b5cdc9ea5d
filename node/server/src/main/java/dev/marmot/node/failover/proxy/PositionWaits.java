package dev.marmot.node.failover.proxy;

import dev.marmot.node.failover.primary.WriteAccess;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.concurrent.CompletableFuture;

/**
 * Requests that wait for a position. They share one wait for the file's next position, so an
 * invented position leaves nothing behind.
 */
final class PositionWaits {
  private final ProxyLoop loop;
  private final WriteAccess access;
  private final IdentityHashMap<CompletableFuture<Void>, Long> waiting = new IdentityHashMap<>();
  private long known = -1;
  private boolean watching;

  PositionWaits(ProxyLoop loop, WriteAccess access) {
    this.loop = loop;
    this.access = access;
  }

  Future<Void> await(long position, Duration limit) {
    if (position > known) {
      known = access.reached(-1).getNow(known);
    }
    if (position <= known) {
      return Future.succeededFuture();
    }
    CompletableFuture<Void> wait = new CompletableFuture<>();
    waiting.put(wait, position);
    watch();
    return loop.adopt(wait, limit).andThen(done -> waiting.remove(wait));
  }

  private void watch() {
    if (watching) {
      return;
    }
    watching = true;
    loop.adopt(access.reached(known + 1))
        .onComplete(
            done -> {
              watching = false;
              if (done.succeeded()) { // otherwise the waits end by their time limit, unless another
                // request renews the watch
                known = done.result();
                waiting.forEach(
                    (wait, position) -> {
                      if (position <= known) {
                        wait.complete(null);
                      }
                    });
                if (waiting.values().stream().anyMatch(position -> position > known)) {
                  loop.run(this::watch);
                }
              }
            });
  }
}
