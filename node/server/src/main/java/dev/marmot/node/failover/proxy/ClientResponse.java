package dev.marmot.node.failover.proxy;

import dev.marmot.proto.v1.ProxyPart;
import dev.marmot.proto.v1.ProxyResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.http.impl.http1.Http1ServerConnection;
import io.vertx.core.net.NetSocket;
import org.jspecify.annotations.Nullable;

/** Writes a response to a client, in the framing that the client understands. */
final class ClientResponse {
  private static final int NOT_MODIFIED = 304;
  private static final String COOKIE_ATTRIBUTES = "; Path=/; Max-Age=60; HttpOnly; SameSite=Lax";

  private final HttpServerRequest request;
  private final HttpServerResponse response;
  private @Nullable NetSocket socket;
  private boolean endsByClose;

  ClientResponse(HttpServerRequest request) {
    this.request = request;
    this.response = request.response();
  }

  /** Prepares the head, which leaves with the first part or the upgrade. */
  void head(ProxyPart first, boolean writes) {
    ProxyResponse head = first.getResponse();
    MultiMap headers = response.headers();
    response.setStatusCode(head.getStatus());
    if (head.getStatus()
        != NOT_MODIFIED) { // with another reason, Vert.x would add Content-Length: 0
      response.setStatusMessage(head.getReason());
    }
    HeaderFields.copy(head.getHeadersList(), headers);
    headers.set(HeaderFields.POSITION, Long.toString(head.getPosition()));
    // A new session is a write, too. Other reads get no cookie, so that they stay cacheable.
    if (writes || headers.contains("Set-Cookie")) {
      headers.add(
          "Set-Cookie",
          HeaderFields.POSITION_COOKIE + "=" + head.getPosition() + COOKIE_ATTRIBUTES);
    }
    if (head.getStatus() != HeaderFields.SWITCHING_PROTOCOLS
        && !first.getLast()
        && !headers.contains("Content-Length")) {
      response.setChunked(true);
      endsByClose = request.version() == HttpVersion.HTTP_1_0;
    }
  }

  /** Writes the head itself, because Vert.x does that only after a GET. */
  Future<NetSocket> upgrade(String protocol) {
    response.putHeader("Connection", "Upgrade").putHeader("Upgrade", protocol);
    StringBuilder head = new StringBuilder("HTTP/1.1 101 Switching Protocols\r\n");
    response.headers().forEach((name, value) -> head.append(name + ": " + value + "\r\n"));
    return ((Http1ServerConnection) request.connection())
        .netSocket()
        .map(
            upgraded -> {
              socket = upgraded;
              WriteQueues.shrink(upgraded);
              var unused =
                  upgraded.write(head + "\r\n", "ISO-8859-1"); // the next write reports a failure
              return upgraded;
            });
  }

  boolean isUpgraded() {
    return socket != null;
  }

  boolean hasBegun() {
    return isUpgraded() || response.headWritten();
  }

  /** Completes when the bytes are in the socket. */
  Future<Void> write(ProxyPart part) {
    Buffer bytes = BodyBuffer.bytes(part);
    if (socket != null) {
      return part.getLast() ? socket.end(bytes) : socket.write(bytes);
    }
    if (!part.getLast()) {
      return response.write(bytes);
    }
    return response
        .end(bytes)
        .onSuccess(
            written -> {
              if (endsByClose) {
                close();
              }
            });
  }

  /**
   * @param close the connection cannot carry another request
   */
  void error(ProxyFault fault, boolean close) {
    response.headers().clear();
    response
        .setStatusCode(fault.status())
        .setStatusMessage(HttpResponseStatus.valueOf(fault.status()).reasonPhrase())
        .putHeader("Content-Type", "text/plain; charset=utf-8")
        .putHeader("Cache-Control", "no-store")
        .putHeader("Marmot-Outcome", fault.sent() ? "unknown" : "not-sent");
    if (!fault.sent() && fault.status() == ProxyFault.UNAVAILABLE) {
      response.putHeader("Retry-After", "1");
    }
    if (close) {
      response.putHeader("Connection", "close");
    }
    var unused = response.end(fault.text());
  }

  /** Ends the connection, so that the client cannot take a partial response for a whole one. */
  void close() {
    var unused = socket == null ? request.connection().close() : socket.close();
  }
}
