package dev.marmot.node.failover.proxy;

import dev.marmot.node.config.ProxyConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

/**
 * The requests of clients, within limits that keep the heap and the file descriptors from running
 * out.
 */
final class OpenExchanges {
  private static final Duration WARNING = Duration.ofMinutes(10);

  /** For Raft, SQLite and the connections that are refused. */
  private static final int RESERVED_DESCRIPTORS = 1_000;

  /** By their memory. */
  private static final int STREAMS_PER_TRANSFER = 8;

  private static final int LEAST_TRANSFERS = 128;

  private final ProxyConfig.Bounds bounds;
  private final IntSupplier sockets;
  private final long maxSockets = maxSockets();
  private final Set<ClientExchange> all = new HashSet<>();
  private final Set<ClientExchange> transfers = new HashSet<>();
  private volatile String limit = "";
  private volatile long limitedNanos;

  /**
   * @param sockets to clients and to the application
   */
  OpenExchanges(ProxyConfig.Bounds bounds, IntSupplier sockets) {
    this.bounds = bounds;
    this.sockets = sockets;
  }

  private static long maxSockets() {
    try (Stream<String> limits = Files.lines(Path.of("/proc/self/limits"))) {
      return limits
          .filter(line -> line.matches("Max open files +[0-9]+ .*"))
          .mapToLong(line -> Long.parseLong(line.split(" +", -1)[3]))
          .map(files -> files - Math.min(RESERVED_DESCRIPTORS, files / 4))
          .findAny()
          .orElse(Long.MAX_VALUE);
    } catch (IOException e) {
      return Long.MAX_VALUE; // not Linux
    }
  }

  /**
   * @throws ProxyFault at a limit
   */
  void add(ClientExchange exchange, int forwardedHere) {
    checkRoom(forwardedHere);
    if (all.size() >= bounds.clients()) {
      throw refusal(connections(bounds.clients(), "open requests"));
    } else if (exchange.holdsBuffers()) {
      if (transfers.size() >= maxTransfers()) {
        throw refusal(connections(maxTransfers(), "transfers"));
      }
      transfers.add(exchange);
    }
    all.add(exchange);
  }

  /** The same for a request that another node forwards. An operator's limit counts only clients. */
  void checkRoom(int forwardedHere) {
    if (sockets.getAsInt() >= maxSockets) {
      throw refusal("%,d sockets; raise LimitNOFILE, or ulimit -n".formatted(maxSockets));
    } else if (bounds.connections().isEmpty() && all.size() + forwardedHere >= bounds.clients()) {
      throw refusal(connections(bounds.clients(), "open requests"));
    }
  }

  /** Streams and transfers share the default heap. */
  private int maxTransfers() {
    int room = Math.max(LEAST_TRANSFERS, (bounds.clients() - all.size()) / STREAMS_PER_TRANSFER);
    return bounds.connections().orElse(Math.min(room, bounds.transfers()));
  }

  private static String connections(int most, String what) {
    return "%,d %s; raise --proxy-max-connections, and -Xmx in MARMOT_JAVA_OPTS"
        .formatted(most, what);
  }

  private ProxyFault refusal(String reached) {
    limitedNanos = System.nanoTime();
    limit = reached;
    return new ProxyFault(
        ProxyFault.UNAVAILABLE,
        ProxyFault.Delivery.REFUSED,
        "it has too many connections",
        new IOException("the limit is " + reached));
  }

  void remove(ClientExchange exchange) {
    all.remove(exchange);
    transfers.remove(exchange);
  }

  void forEach(Consumer<ClientExchange> action) {
    List.copyOf(all).forEach(action);
  }

  /**
   * Ends those that have timed out, and beyond the limit those whose clients have not read for
   * longest.
   */
  void sweep(long nowNanos) {
    forEach(exchange -> exchange.expire(nowNanos));
    transfers.clear();
    all.stream().filter(ClientExchange::holdsBuffers).forEach(transfers::add);
    if (transfers.size() > maxTransfers()) {
      var unused = refusal(connections(maxTransfers(), "transfers"));
      transfers.stream()
          .filter(ClientExchange::isWriting)
          .sorted(Comparator.comparingLong(ClientExchange::activeNanos))
          .limit(transfers.size() - (long) maxTransfers())
          .toList()
          .forEach(ClientExchange::drop);
    }
  }

  /** For the status. Thread-safe. */
  List<String> warnings() {
    return limit.isEmpty() || System.nanoTime() - limitedNanos > WARNING.toNanos()
        ? List.of()
        : List.of("the proxy has turned clients away at its limit of " + limit);
  }
}
