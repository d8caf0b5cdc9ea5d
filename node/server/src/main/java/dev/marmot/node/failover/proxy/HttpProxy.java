package dev.marmot.node.failover.proxy;

import dev.marmot.node.common.http.EventLoops;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.ProxyConfig;
import dev.marmot.node.failover.primary.WriteAccess;
import dev.marmot.proto.v1.ProxySummary;
import dev.marmot.raft.NetworkFaults;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import io.micrometer.core.instrument.MeterRegistry;
import io.vertx.core.Future;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The HTTP proxy of a node. Thread-safe. */
public final class HttpProxy implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(HttpProxy.class);
  private static final int REQUEST_LINE_BYTES = 16 << 10;
  private static final int BACKLOG = 1024;
  private static final int OK = 200;
  private static final String PROBE = "/.marmot/ready";
  private static final long SWEEP_MILLIS = 250;
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private final ProxyLoop loop = new ProxyLoop();
  private final ProxyConfig config;
  private final ProxyMeters meters;
  private final RequestHeads heads;
  private final ClientConnections connections;
  private final LocalApplication application;
  private final Router router;
  private final ProxyCalls calls;
  private final HttpServer server;
  private final OpenExchanges exchanges;
  private final CompletableFuture<Void> closed = new CompletableFuture<>();

  private HttpProxy(
      ProxyConfig config,
      WriteAccess access,
      Function<NodeId, PeerMethod.Callee> nodes,
      Upstream upstream,
      MeterRegistry registry) {
    this.config = config;
    this.meters = new ProxyMeters(registry);
    this.heads = new RequestHeads(config);
    this.connections = new ClientConnections(config.bounds());
    this.application = new LocalApplication(loop, config, access, upstream, meters);
    this.router = new Router(loop, config, access, application, new Forwarder(loop, nodes, config));
    this.exchanges =
        new OpenExchanges(config.bounds(), () -> connections.count() + application.inFlight());
    this.calls = new ProxyCalls(loop, application, exchanges::checkRoom);
    this.server =
        loop.vertx()
            .createHttpServer(
                new HttpServerOptions()
                    .setHttp2ClearTextEnabled(false)
                    .setPerFrameWebSocketCompressionSupported(false)
                    .setPerMessageWebSocketCompressionSupported(false)
                    .setMaxInitialLineLength(REQUEST_LINE_BYTES)
                    .setMaxHeaderSize(BodyMemory.HEAD_BYTES)
                    .setMaxChunkSize(BodyMemory.REQUEST_CHUNK_BYTES)
                    .setIdleTimeout(stalledSeconds(config))
                    .setAcceptBacklog(BACKLOG));
  }

  /** For the status. */
  public ProxySummary summary() {
    return meters.summary();
  }

  public List<String> warnings() {
    return Stream.concat(exchanges.warnings().stream(), meters.warning().stream()).toList();
  }

  /**
   * Listens from now on.
   *
   * @param nodes reaches the other nodes, on connections that carry nothing urgent
   * @throws IOException if the address cannot be used; the message says why
   */
  public static HttpProxy open(
      ProxyConfig config,
      WriteAccess access,
      Function<NodeId, PeerMethod.Callee> nodes,
      Upstream upstream,
      MeterRegistry registry)
      throws IOException {
    HttpProxy proxy = new HttpProxy(config, access, nodes, upstream, registry);
    Address bind = config.listen();
    try {
      String host = InetAddress.getByName(bind.host()).getHostAddress();
      await(proxy.loop.submit(() -> proxy.listen(host)));
    } catch (IOException e) {
      proxy.close();
      throw new IOException(
          "cannot bind the proxy to %s: %s"
              .formatted(bind, NetworkFaults.listening("proxy", bind.host(), bind.port(), e)),
          e);
    }
    access.watch(() -> proxy.loop.run(proxy.router::viewChanged));
    upstream.drainBy(
        () -> CompletableFuture.anyOf(proxy.loop.submit(proxy.application::drain), proxy.closed));
    access.beforeRelease(upstream::drain);
    log.atInfo()
        .addKeyValue("address", new Address(bind.host(), proxy.port()))
        .addKeyValue("application", config.application())
        .log("proxy listening");
    return proxy;
  }

  /** What a node with a proxy answers to other nodes. Calls are refused until the proxy is open. */
  public static Map<String, PeerHandler> handlers(CompletableFuture<HttpProxy> opened) {
    return Map.ofEntries(
        ProxyCalls.METHOD.by(
            call -> {
              if (!opened.isDone()) {
                throw new IllegalStateException("the proxy is starting");
              }
              HttpProxy proxy = opened.join();
              return proxy.loop.submit(() -> proxy.calls.answer(call));
            }));
  }

  /**
   * After this time without traffic a socket is closed by force, even if unsent bytes block a
   * normal close.
   */
  static int stalledSeconds(ProxyConfig config) {
    return (int) config.bounds().timeout().plus(config.bounds().hold()).plus(PATIENCE).toSeconds();
  }

  /** The port that is bound. */
  public int port() {
    return server.actualPort();
  }

  private Future<HttpServer> listen(String host) {
    var unused = loop.vertx().setPeriodic(SWEEP_MILLIS, id -> sweep());
    return server
        .connectionHandler(this::accept)
        .exceptionHandler(ClientConnections::broken)
        .requestHandler(this::handle)
        .listen(SocketAddress.inetSocketAddress(config.listen().port(), host));
  }

  private void accept(HttpConnection connection) {
    connections.accept(connection);
    MessageFilter.forRequests(
        connection,
        () -> {
          connections.halfClosed(connection);
          exchanges.forEach(exchange -> exchange.halfClosed(connection));
        });
  }

  /** For a floating address or a load balancer. The application does not see it. */
  private void probe(HttpServerRequest request) {
    connections.begin(request.connection());
    router
        .reachesWriter()
        .compose(
            reaches ->
                request
                    .response()
                    .setStatusCode(reaches ? OK : ProxyFault.UNAVAILABLE)
                    .putHeader("Content-Type", "text/plain")
                    .putHeader("Cache-Control", "no-store")
                    .end(
                        reaches
                            ? "ready\n"
                            : "this node lags, or reaches no primary or majority\n"))
        .onComplete(done -> connections.end(request.connection()));
  }

  private void handle(HttpServerRequest request) {
    if (PROBE.equals(request.uri())) {
      probe(request);
      return;
    }
    ClientExchange exchange = new ClientExchange(loop, config.bounds(), request, router.exchange());

    connections.begin(request.connection());
    exchange
        .run(
            () -> {
              exchanges.add(exchange, calls.count());
              return heads.read(request);
            })
        .onComplete(
            done -> {
              exchanges.remove(exchange);
              meters.finished(exchange.isForwarded(), done.cause());
              if (exchange.isUpgraded()) {
                connections.forget(request.connection());
              } else {
                connections.end(request.connection());
              }
            });
  }

  private void sweep() {
    long now = System.nanoTime();
    exchanges.sweep(now);
    connections.expire(now);
    application.reportStalls();
    calls.expire(Duration.ofSeconds(stalledSeconds(config)));
    meters.sample(router.held(), connections.count());
  }

  private Future<Void> shutDown() {
    router.stop();
    exchanges.forEach(ClientExchange::endStream);
    return server.shutdown(LocalApplication.DRAIN.toMillis(), TimeUnit.MILLISECONDS);
  }

  private static void await(CompletableFuture<?> operation) throws IOException {
    var unused = EventLoops.await(operation, PATIENCE);
  }

  /** Stops listening, and lets requests in flight finish for a few seconds. */
  @Override
  public void close() {
    if (!closed.complete(null)) {
      return;
    }
    try {
      try {
        await(loop.submit(this::shutDown));
      } finally {
        await(loop.close());
      }
    } catch (IOException e) {
      log.atWarn().setCause(e).log("proxy did not close in time");
    }
  }
}
