package dev.marmot.node.failover.proxy;

import dev.marmot.node.config.ProxyConfig;
import io.vertx.core.http.HttpConnection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Limits the number of idle client connections, and closes those that bring no request in time. */
final class ClientConnections {
  private static final Logger log = LoggerFactory.getLogger(ClientConnections.class);

  private final ProxyConfig.Bounds bounds;
  private final Map<HttpConnection, Integer> requests = new HashMap<>();

  /** Since when, oldest first. A head that trickles in does not count as activity. */
  private final Map<HttpConnection, Long> idle = new LinkedHashMap<>();

  /** Their clients send nothing more. */
  private final Set<HttpConnection> halfClosed = new HashSet<>();

  ClientConnections(ProxyConfig.Bounds bounds) {
    this.bounds = bounds;
  }

  void accept(HttpConnection connection) {
    BodyMemory.limitReads(connection);
    WriteQueues.shrink(connection);
    requests.put(connection, 0);
    idle.put(connection, System.nanoTime());
    connection
        .closeHandler(closed -> forget(connection))
        .exceptionHandler(ClientConnections::broken);
    limitIdle();
  }

  /** Each may be collecting a large head. */
  private void limitIdle() {
    if (idle.size() > bounds.transfers()) {
      close(idle.keySet().iterator().next());
    }
  }

  static void broken(Throwable why) {
    log.atDebug().addKeyValue("reason", why.toString()).log("a client connection broke");
  }

  void begin(HttpConnection connection) {
    requests.computeIfPresent(connection, (key, count) -> count + 1);
    idle.remove(connection);
  }

  /** A pipelined request may have begun already. */
  void end(HttpConnection connection) {
    if (Objects.equals(requests.computeIfPresent(connection, (key, count) -> count - 1), 0)) {
      idle.put(connection, System.nanoTime());
      if (halfClosed.contains(connection)) {
        close(connection);
      }
      limitIdle();
    }
  }

  /** The client may still wait for its responses (RFC 9112, section 9.6). */
  void halfClosed(HttpConnection connection) {
    if (requests.getOrDefault(connection, 0) == 0) {
      close(connection);
    } else {
      halfClosed.add(connection);
    }
  }

  void forget(HttpConnection connection) {
    requests.remove(connection);
    halfClosed.remove(connection);
    idle.remove(connection);
  }

  int count() {
    return requests.size();
  }

  void expire(long nowNanos) {
    idle.entrySet().stream()
        .takeWhile(entry -> nowNanos - entry.getValue() > bounds.timeout().toNanos())
        .map(Map.Entry::getKey)
        .toList()
        .forEach(this::close);
  }

  private void close(HttpConnection connection) {
    forget(connection);
    var unused = connection.close();
  }
}
