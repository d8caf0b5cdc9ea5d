package dev.marmot.node.failover.proxy;

import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.net.impl.ConnectionBase;
import java.util.HashSet;
import java.util.Set;

/**
 * Bounds the memory of bodies in transit, since the proxy shares a small heap with Raft. A stalled
 * body takes about 100 KiB, and a few fast ones take more.
 */
final class BodyMemory {
  static final int HEAD_BYTES = 32 << 10;

  /** Vert.x queues 16 chunks of a paused request. */
  static final int REQUEST_CHUNK_BYTES = 4 << 10;

  static final int SMALL_PART_BYTES = 16 << 10;
  static final int LARGE_PART_BYTES = 256 << 10;

  private static final int LARGE_BODIES = 32;
  private static final int READS_AT_ONCE = 4;
  private static final int PARTS_AHEAD = 96;

  private final Set<BodyBuffer> large = new HashSet<>();
  private int partsAhead;

  /** Call before the first read: Netty would read up to 1 MiB before a pause takes effect. */
  static void limitReads(HttpConnection connection) {
    var unused =
        ((ConnectionBase) connection)
            .channel()
            .config()
            .setRecvByteBufAllocator(
                new AdaptiveRecvByteBufAllocator(64, 2048, SMALL_PART_BYTES)
                    .maxMessagesPerRead(READS_AT_ONCE));
  }

  boolean isFull(BodyBuffer body, int bytes) {
    if (bytes < SMALL_PART_BYTES) {
      return false;
    }
    if (large.size() < LARGE_BODIES) {
      large.add(body);
    }
    return bytes >= LARGE_PART_BYTES || !large.contains(body);
  }

  void release(BodyBuffer body) {
    large.remove(body);
  }

  /** Whether a {@link ResponseQueue} may keep one more part. */
  boolean reservePart() {
    boolean free = partsAhead < PARTS_AHEAD;
    partsAhead += free ? 1 : 0;
    return free;
  }

  void releaseParts(int count) {
    partsAhead -= count;
  }
}
