package dev.marmot.node.failover.proxy;

import dev.marmot.proto.v1.ProxyPart;
import io.vertx.core.Future;

/**
 * One request to an application and its response. At most one read and one write are in flight.
 * Failures are {@link ProxyFault}s.
 */
interface Exchange {
  /** Sends the head and the beginning of the body. */
  Future<Void> open(ProxyPart first);

  /**
   * Completes when the next part may follow. If the application stops reading, {@link #read}
   * reports why.
   */
  Future<Void> write(ProxyPart part);

  /** The next part of the response, once the commits made before it are on a majority. */
  Future<ProxyPart> read();

  /** Aborts what is unfinished. Idempotent. */
  void close();
}
