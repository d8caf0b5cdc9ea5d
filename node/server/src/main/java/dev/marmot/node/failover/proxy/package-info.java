/**
 * The HTTP proxy in front of the application (docs/concepts/proxy.md).
 *
 * <p>Main type: {@link dev.marmot.node.failover.proxy.HttpProxy}, which is thread-safe. Everything
 * else is confined to one event loop.
 *
 * <p>A {@code ClientExchange} moves bytes between a client and an {@code Exchange}. A {@code
 * LocalExchange} talks to this node's application and confirms each part of the response before it
 * hands it out. A {@code RemoteExchange} makes the same four operations as peer calls to a {@code
 * LocalExchange} on the primary. Parts are pulled one at a time, so memory stays bounded without a
 * window protocol. Routing data travels beside the headers, so there is no internal header to
 * forge.
 *
 * <p>The proxy uses the server and client of vertx-core rather than vertx-http-proxy, because its
 * upstream is not always a socket and because WebSocket traffic has to wait for confirmation, too.
 */
@NullMarked
package dev.marmot.node.failover.proxy;

import org.jspecify.annotations.NullMarked;
