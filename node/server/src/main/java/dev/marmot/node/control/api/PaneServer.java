package dev.marmot.node.control.api;

import dev.marmot.node.common.http.EventLoops;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.NodeConfig.PaneConfig;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.NetworkFaults;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The control pane's one port: HTTP/1.1 and HTTP/2, in clear or in TLS, gRPC told from JSON by its
 * content type. Thread-safe.
 */
public final class PaneServer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PaneServer.class);
  private static final int THREADS = 2;
  private static final int WAITING_REQUESTS = 128;

  private static final int WAITING_PASSWORDS = 16;
  private static final int MOST_HEAD_BYTES = 8_192;
  private static final int BACKLOG = 1_024;
  private static final long LOOK_MILLIS = 2_000;

  private final Vertx vertx;
  private final HttpServer server;
  private final ExecutorService pool;
  private final ExecutorService hashing;
  private final ExecutorService lookups;
  private final LocalhostGuard guard = new LocalhostGuard();
  private final AtomicBoolean closed = new AtomicBoolean();

  private PaneServer(Vertx vertx, HttpServer server, String name) {
    this.vertx = vertx;
    this.server = server;
    this.pool = pool(name + "-pane-", THREADS, WAITING_REQUESTS);
    this.hashing = pool(name + "-passwords-", 1, WAITING_PASSWORDS);
    this.lookups = pool(name + "-local-users-", 1, BACKLOG);
  }

  /**
   * Binds and answers from now on.
   *
   * @param name of the node, for its threads
   * @throws IOException when the address cannot be used; the message says which and why
   */
  public static PaneServer open(String name, PaneConfig config, ControlPlane plane)
      throws IOException {
    SocketAddress address;
    try {
      address = resolve(config.bind());
    } catch (IOException e) {
      throw cannotBind(config.bind(), e);
    }
    Connections connections = new Connections();
    Vertx vertx = PaneVertx.open(connections);
    Optional<PaneTls> tls = PaneTls.of(config);
    HttpServer server =
        vertx.createHttpServer(tls.map(now -> now.addTo(options())).orElseGet(PaneServer::options));
    PaneServer pane = new PaneServer(vertx, server, name);
    Sessions sessions = new Sessions();
    PaneCalls calls = new PaneCalls(plane, pane.pool);
    Reception reception =
        new Reception(
            vertx,
            connections,
            calls,
            new Access(config, sessions, pane.hashing),
            new LocalAccess(calls, pane.lookups),
            new Logins(sessions, "marmot-session-" + name));
    server
        .requestHandler(reception::handle)
        .exceptionHandler(PaneServer::broken)
        .connectionHandler(connection -> connection.exceptionHandler(PaneServer::broken));
    try {
      pane.guard.reserve(config.bind());
      var unused = await(server.listen(address));
    } catch (IOException e) {
      pane.close();
      throw cannotBind(config.bind(), e);
    }
    var unusedTimer = vertx.setPeriodic(LOOK_MILLIS, id -> connections.sweep());
    tls.ifPresent(now -> pane.follow(config, now));
    log.atInfo()
        .addKeyValue("address", new Address(config.bind().host(), pane.port()))
        .addKeyValue("tls", tls.isPresent())
        .log("control API listening");
    return pane;
  }

  private static IOException cannotBind(Address bind, IOException failure) {
    return new IOException(
        "cannot bind the control API to %s: %s"
            .formatted(
                bind, NetworkFaults.listening("bind-pane", bind.host(), bind.port(), failure)),
        failure);
  }

  /** The port that is bound. */
  public int port() {
    return server.actualPort();
  }

  /** Strangers do not fill the log. */
  private static void broken(Throwable why) {
    log.atDebug().addKeyValue("reason", why.toString()).log("a connection broke");
  }

  /** New connections get the certificates that the files have then. */
  private void follow(PaneConfig config, PaneTls used) {
    var unused =
        vertx.setTimer(
            LOOK_MILLIS,
            id -> {
              PaneTls now = PaneTls.of(config).orElseThrow();
              if (!now.equals(used)) {
                server
                    .updateSSLOptions(now.anew(), true)
                    .onFailure(
                        e ->
                            log.atWarn()
                                .setCause(e)
                                .log("the control API keeps its old certificate"));
              }
              follow(config, now);
            });
  }

  private static HttpServerOptions options() {
    return new HttpServerOptions()
        .setMaxInitialLineLength(MOST_HEAD_BYTES)
        .setMaxHeaderSize(MOST_HEAD_BYTES)
        .setAcceptBacklog(BACKLOG);
  }

  private static SocketAddress resolve(Address bind) throws IOException {
    return SocketAddress.inetSocketAddress(
        bind.port(), InetAddress.getByName(bind.host()).getHostAddress());
  }

  private static ExecutorService pool(String name, int threads, int waiting) {
    AtomicInteger number = new AtomicInteger();
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            threads,
            threads,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(waiting),
            task -> JobThread.daemon(name + number.incrementAndGet(), task));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  private static <T> T await(io.vertx.core.Future<T> future) throws IOException {
    return EventLoops.await(future.toCompletionStage(), Duration.ofSeconds(10));
  }

  @Override
  public void close() {
    if (closed.getAndSet(true)) {
      return;
    }
    try (guard) {
      // First the connections: closed together with its threads, one in which a call has just come
      // in may stay open, and its caller waits for an answer for as long as this process lives.
      var unusedServer = await(server.close());
      var unused = await(vertx.close());
    } catch (IOException e) {
      log.atWarn().setCause(e).log("control API did not close in time");
    } finally {
      pool.shutdownNow();
      hashing.shutdownNow();
      lookups.shutdownNow();
    }
  }
}
