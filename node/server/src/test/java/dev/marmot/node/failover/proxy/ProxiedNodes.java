package dev.marmot.node.failover.proxy;

import dev.marmot.node.config.Address;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.config.ProxyConfig;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.raft.Trust;
import dev.marmot.raft.ratis.peer.BulkLinks;
import dev.marmot.raft.ratis.peer.PeerServer;
import dev.marmot.raft.ratis.peer.PeerService;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;

/** Proxies that are connected by real peer links. The test plays their clients and applications. */
final class ProxiedNodes implements AutoCloseable {
  static final String GET = "GET / HTTP/1.1\nHost: shop\n\n";
  static final String POST = "POST / HTTP/1.1\nHost: shop\nContent-Length: 2\n\nhi";
  static final String OK = "HTTP/1.1 200 OK\nContent-Length: 2\nConnection: close\n\nok";
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private final List<Member> members = new CopyOnWriteArrayList<>();
  private final Deque<AutoCloseable> opened = new ConcurrentLinkedDeque<>();

  /** For limits that no options give. */
  UnaryOperator<ProxyConfig.Bounds> bounds = UnaryOperator.identity();

  Optional<Path> spool = Optional.empty();

  final class Proxied {
    final FakeAccess access = new FakeAccess();
    final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    final Upstream upstream = new Upstream(Optional.empty(), spool);
    final HttpProxy proxy;
    final PeerServer peers;
    ServerSocket application = keep(new ServerSocket(0, 50, LOOPBACK));

    /** Peer calls arrive, but nothing answers them. */
    volatile boolean frozen;

    private Proxied(Map<String, String> options) throws IOException {
      PeerIdentity identity = new PeerIdentity("test", new NodeId(members.size() + 1), Trust.NONE);
      Map<String, String> all = new HashMap<>(options);
      all.putAll(
          Map.of(
              "db-path",
              "a.db",
              "node-id",
              "1",
              "proxy",
              "127.0.0.1:1",
              "proxy-to",
              "127.0.0.1:" + application.getLocalPort()));
      ProxyConfig given = NodeConfigLoader.load(all, Map.of()).availability().proxy().orElseThrow();
      ProxyConfig config =
          new ProxyConfig(
              new Address("127.0.0.1", 0),
              given.application(),
              given.routing(),
              bounds.apply(given.bounds()),
              given.trusted());
      proxy =
          HttpProxy.open(
              config, access, keep(new BulkLinks(identity, () -> members))::to, upstream, registry);
      keep(proxy);
      Map<String, PeerHandler> handlers =
          new HashMap<>(HttpProxy.handlers(CompletableFuture.completedFuture(proxy)));
      handlers.replaceAll(
          (name, real) -> request -> frozen ? new CompletableFuture<>() : real.handle(request));
      peers = keep(PeerServer.open("127.0.0.1", 0, new PeerService(identity, handlers)));
      members.add(new Member(identity.self(), "127.0.0.1", peers.port()));
    }

    HttpSocket request(String text) throws IOException {
      return keep(new HttpSocket(new Socket(LOOPBACK, proxy.port()))).send(text);
    }

    HttpSocket accept() throws IOException {
      application.setSoTimeout(HttpSocket.PATIENCE_MILLIS);
      return keep(new HttpSocket(application.accept()));
    }

    /** Answers one request, and returns it. */
    String answer(String response) throws IOException {
      try (HttpSocket connection = accept()) {
        String request = connection.message();
        connection.send(response);
        return request;
      }
    }

    boolean isLeftAlone() throws IOException {
      application.setSoTimeout(60);
      try {
        application.accept().close();
        return false;
      } catch (SocketTimeoutException e) {
        return true;
      }
    }

    void restartApplication() throws IOException {
      application = keep(new ServerSocket(application.getLocalPort(), 50, LOOPBACK));
    }

    CompletableFuture<Long> confirmation() throws InterruptedException {
      return Objects.requireNonNull(
          access.confirmations.poll(HttpSocket.PATIENCE_MILLIS, TimeUnit.MILLISECONDS));
    }
  }

  /**
   * @param entry the node that clients call
   */
  record Route(Proxied entry, Proxied primary) {}

  Proxied add(Map<String, String> options) throws IOException {
    return new Proxied(options);
  }

  /** A primary, and if requests are to be forwarded, a standby that forwards them all. */
  Route route(boolean forwarded, Map<String, String> options) throws IOException {
    Proxied primary = add(options);
    primary.access.become(WriterRole.PRIMARY, 1, true);
    if (!forwarded) {
      return new Route(primary, primary);
    }
    Proxied standby = add(options);
    standby.access.become(WriterRole.STANDBY, 1, false);
    return new Route(standby, primary);
  }

  private <T extends AutoCloseable> T keep(T part) {
    opened.push(part);
    return part;
  }

  @Override
  public void close() throws IOException {
    for (AutoCloseable part : opened) {
      try {
        part.close();
      } catch (Exception e) {
        throw new IOException(e);
      }
    }
  }
}
