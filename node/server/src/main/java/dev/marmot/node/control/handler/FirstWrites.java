package dev.marmot.node.control.handler;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What a node writes to its file when it has sent the commits from before its start. That would
 * fail the first transactions of an application that waits for readiness, if they begin with a
 * read. Thread-safe.
 */
final class FirstWrites {
  /** An application that runs already may keep the node writing, or hold its schema changes up. */
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final NodeParts node;
  private @Nullable CompletableFuture<Long> sent;
  private long begunNanos;

  FirstWrites(NodeParts node) {
    this.node = node;
  }

  /** Call once the node captures. If it cannot send, the status says why. */
  synchronized boolean arePending() {
    if (sent == null) {
      begunNanos = System.nanoTime();
      sent = node.replicator().flush().toCompletableFuture();
    }
    return System.nanoTime() - begunNanos < PATIENCE_NANOS
        && !sent.isCompletedExceptionally()
        && node.store().state().position() < sent.getNow(Long.MAX_VALUE);
  }
}
