package dev.marmot.node.failover.proxy;

import io.vertx.core.internal.concurrent.OutboundMessageQueue;
import io.vertx.core.net.impl.VertxConnection;
import io.vertx.core.streams.impl.MessagePassingQueue;
import java.lang.reflect.Field;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Vert.x gives each connection a write queue of 4.6 KiB, a third of an idle stream's memory, and
 * has no setting for it.
 */
final class WriteQueues {
  private static final Logger log = LoggerFactory.getLogger(WriteQueues.class);
  private static volatile boolean possible = true;

  private WriteQueues() {}

  /** Replaces it with one that grows as needed. Call on the connection's event loop. */
  static void shrink(Object connection) {
    if (!possible) {
      return;
    }
    try {
      Object outbound = field(VertxConnection.class, "outboundMessageQueue").get(connection);
      Object passing = field(OutboundMessageQueue.class, "mqp").get(outbound);
      Field queue = field(MessagePassingQueue.class, "queue");
      if (((Queue<?>) queue.get(passing)).isEmpty()) {
        queue.set(passing, new ConcurrentLinkedQueue<>());
      }
    } catch (ReflectiveOperationException | RuntimeException e) {
      possible = false;
      log.atWarn()
          .setCause(e)
          .log("idle streams need more heap with this version of Vert.x or Java");
    }
  }

  /** False once an attempt has failed. */
  static boolean areShrunk() {
    return possible;
  }

  private static Field field(Class<?> type, String name) throws NoSuchFieldException {
    Field field = type.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}
