package dev.marmot.node.failover.proxy;

import dev.marmot.proto.v1.ProxyPart;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Function;

/**
 * Reads a large response further while its client waits for a confirmation, so that the parts share
 * their confirmations. Each part still has one that began after it was read.
 */
final class ResponseQueue {
  private static final int MAX_BYTES = 12 << 20;

  private final BodyMemory memory;
  private final Source source;
  private final Function<ProxyPart.Builder, Future<ProxyPart>> confirm;
  private final Deque<Future<ProxyPart>> parts = new ArrayDeque<>();
  private Future<ProxyPart> awaited = Future.succeededFuture();

  /** WebSockets and event streams are not read ahead, since their messages must not linger. */
  private boolean endless;

  private boolean large;

  /** Whether the newest part of a large response has arrived, and is not the last. */
  private boolean continues;

  /** How many parts it may queue; {@link BodyMemory} has granted each of them. */
  private int window;

  private boolean closed;

  /** Reads the application's next part. */
  interface Source {
    /** Ahead of the client, it may take a moment to fill the part. */
    Future<ProxyPart.Builder> read(boolean ahead);
  }

  ResponseQueue(
      BodyMemory memory, Source source, Function<ProxyPart.Builder, Future<ProxyPart>> confirm) {
    this.memory = memory;
    this.source = source;
    this.confirm = confirm;
  }

  Future<ProxyPart> next() {
    if (parts.isEmpty()) {
      read(false);
    } else if (window > 0 && parts.size() == window && parts.getLast().isComplete()) {
      window--;
      memory.releaseParts(1); // the client is the slower side
    }
    Future<ProxyPart> next = parts.remove();
    awaited = next;
    readAhead();
    return next;
  }

  private void readAhead() {
    if (continues && !closed) {
      if (parts.size() >= window
          && !awaited.isComplete()
          && window < MAX_BYTES / BodyMemory.LARGE_PART_BYTES
          && memory.reservePart()) {
        window++;
      }
      if (parts.size() < window) {
        read(true);
      }
    }
  }

  private void read(boolean ahead) {
    continues = false;
    // The state changes before the confirmation, which can make the client ask for the next part.
    Future<ProxyPart.Builder> part = source.read(ahead).map(this::arrived);
    parts.add(part.compose(confirm));
    part.onSuccess(unused -> readAhead());
  }

  private ProxyPart.Builder arrived(ProxyPart.Builder part) {
    endless |= part.hasResponse() && HeaderFields.isEndless(part.getResponse());
    large |= part.getData().size() >= BodyMemory.SMALL_PART_BYTES;
    continues = large && !endless && !part.getLast();
    return part;
  }

  void close() {
    closed = true;
    memory.releaseParts(window);
    window = 0;
    parts.clear();
  }
}
