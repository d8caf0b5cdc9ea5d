package dev.marmot.node.failover.proxy;

import dev.marmot.node.config.Address;
import dev.marmot.node.config.ProxyConfig;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.failover.primary.WriteAccess;
import dev.marmot.node.failover.primary.WriteAccess.View;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.proto.v1.ProxyRequest;
import dev.marmot.raft.Failures;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** This node's application: the connections to it, and which requests it may get. */
final class LocalApplication {
  private static final Logger log = LoggerFactory.getLogger(LocalApplication.class);

  /** How long requests in flight may delay a handover or a shutdown. */
  static final Duration DRAIN = Duration.ofSeconds(5);

  /** A standby that lags by more leaves the request to the primary. */
  private static final Duration STANDBY_CATCH_UP = Duration.ofMillis(250);

  private static final Duration CATCH_UP = Duration.ofSeconds(2);

  /** A busy node must stay in the balancer: the others may be as busy. */
  private static final Duration PROBED_LAG = Duration.ofSeconds(5);

  private static final int CONNECT_MILLIS = 2000;
  private static final int MOST_CONNECTIONS = 1 << 16;

  /**
   * Below the idle limit of common servers (Gunicorn: 2 s), since a request that meets a closing
   * connection cannot be repeated.
   */
  private static final int KEEP_ALIVE_SECONDS = 1;

  private static final int EVICTION_MILLIS = 250;
  private static final String BEHIND = "this node may lack the newest writes of other nodes";
  private static final String NOT_LISTENING = "the application does not accept connections";

  private final ProxyLoop loop;
  private final ProxyConfig config;
  private final WriteAccess access;
  private final Upstream upstream;
  private final ProxyMeters meters;
  private final HttpClient client;
  private final PositionWaits positions;
  private final Set<LocalExchange> inFlight = new LinkedHashSet<>();
  private final Set<LocalExchange> awaited = new HashSet<>();
  private @Nullable Promise<Void> drained;
  private boolean probing;
  private boolean keptUp = true;

  LocalApplication(
      ProxyLoop loop,
      ProxyConfig config,
      WriteAccess access,
      Upstream upstream,
      ProxyMeters meters) {
    this.upstream = upstream;
    this.loop = loop;
    this.config = config;
    this.access = access;
    this.meters = meters;
    this.positions = new PositionWaits(loop, access);
    this.client =
        loop.vertx()
            .httpClientBuilder()
            .withConnectHandler(LocalApplication::connected)
            .with(
                new HttpClientOptions()
                    .setConnectTimeout(CONNECT_MILLIS)
                    .setKeepAliveTimeout(KEEP_ALIVE_SECONDS)
                    .setIdleTimeout(HttpProxy.stalledSeconds(config)))
            .with(
                new PoolOptions()
                    .setHttp1MaxSize(MOST_CONNECTIONS)
                    .setCleanerPeriod(EVICTION_MILLIS))
            .build();
  }

  /**
   * An exchange reports the failures of its connection; those of idle connections do not matter.
   */
  private static void connected(HttpConnection connection) {
    BodyMemory.limitReads(connection);
    WriteQueues.shrink(connection);
    MessageFilter.forResponses(connection);
    connection.exceptionHandler(
        why ->
            log.atDebug()
                .addKeyValue("reason", why.toString())
                .log("a connection to the application broke"));
  }

  /**
   * @param needsWriter whether the request may run only while this node is serving
   */
  Exchange exchange(ProxyRequest head, boolean needsWriter) {
    LocalExchange exchange = new LocalExchange(loop, this, needsWriter);
    return upstream
        .spool()
        .filter(directory -> BatchedUpload.suits(head))
        .<Exchange>map(directory -> new BatchedUpload(loop, exchange, directory))
        .orElse(exchange);
  }

  /**
   * Completes when the file holds what the client has written before.
   *
   * @param newest whether it must hold the confirmed writes of all other clients too, as a
   *     primary's does
   */
  Future<Long> catchUp(long position, boolean newest) {
    return newest && access.view().role() == WriterRole.WRITER
        ? awaitNewest(config.bounds().hold()).compose(_ -> catchUp(position))
        : catchUp(position);
  }

  private Future<Void> awaitNewest(Duration limit) {
    return loop.adopt(access.newestPosition())
        .compose(position -> positions.await(position, limit))
        .recover(failure -> Future.failedFuture(ProxyFault.retryable(BEHIND, failure)));
  }

  /** Whether the file has lately got other nodes' writes in time. Each call tests that again. */
  boolean keepsUp() {
    if (config.routing().forwardAll() && !probing) {
      probing = true;
      var unused =
          awaitNewest(PROBED_LAG)
              .onComplete(
                  done -> {
                    probing = false;
                    keptUp = done.succeeded();
                  });
    }
    return keptUp;
  }

  private Future<Long> catchUp(long position) {
    if (position == 0) {
      return Future.succeededFuture(0L);
    }
    Duration limit = access.view().role() == WriterRole.STANDBY ? STANDBY_CATCH_UP : CATCH_UP;
    return positions.await(position, limit).map(position).recover(this::missedPosition);
  }

  private Future<Long> missedPosition(Throwable failure) {
    View view = access.view();
    if (view.role() == WriterRole.PRIMARY && view.serving()) {
      return Future.succeededFuture(0L); // no node is ahead of it, so the position is invalid
    }
    String behind = "this node has not reached the position of the client's last write";
    return Future.failedFuture(
        view.role() == WriterRole.WRITER
            ? ProxyFault.refused(ProxyFault.UNAVAILABLE, behind)
            : ProxyFault.retryable(behind, failure));
  }

  /** Admits an exchange and connects. Nothing is sent yet. */
  Future<HttpClientRequest> connect(LocalExchange exchange, ProxyRequest head) {
    View view = access.view();
    if (isHandingOver()) {
      return Future.failedFuture(ProxyFault.handingOver());
    }
    if (!view.serving() && (exchange.needsWriter() || !view.readable())) {
      return Future.failedFuture(ProxyFault.retryable("no node accepts this request now", null));
    }
    if (upstream.state() != Upstream.State.OPEN || !upstream.hold().permits()) {
      return Future.failedFuture(ProxyFault.retryable(NOT_LISTENING, null));
    }
    upstream.waiting();
    inFlight.add(exchange);
    Address address = config.application();
    return client
        .request(
            new RequestOptions()
                .setHost(address.host())
                .setPort(address.port())
                .setMethod(HttpMethod.valueOf(head.getMethod()))
                .setURI(head.getTarget()))
        .recover(failure -> Future.failedFuture(ProxyFault.retryable(NOT_LISTENING, failure)));
  }

  boolean isInMaintenance() {
    return upstream.hold().refuses();
  }

  /** A primary still is one while it hands over. */
  boolean isWriter() {
    return access.view().serving()
        || access.leaseLeft().filter(left -> left.toMillis() > 0).isPresent();
  }

  int inFlight() {
    return inFlight.size();
  }

  boolean isHandingOver() {
    return upstream.state() == Upstream.State.STOPPING
        && access.view().role() == WriterRole.PRIMARY;
  }

  /** The application has answered with a server error. */
  void failed() {
    if (access.view().role() == WriterRole.STANDBY) {
      meters.failedOnStandby();
    }
  }

  /** The application has sent a part of a response. */
  void answered() {
    upstream.progressed();
  }

  /**
   * A long upload has advanced. The kernel takes bytes for a hung application too, so only the
   * oldest request counts: the one that an application with a single thread works on.
   */
  void uploaded(LocalExchange exchange) {
    if (inFlight.stream().filter(one -> !one.isEndless()).limit(1).anyMatch(exchange::equals)) {
      upstream.progressed();
    }
  }

  /** Requests may still wait after another one has advanced. */
  void reportStalls() {
    if (inFlight.stream().anyMatch(LocalExchange::awaitsResponse)) {
      upstream.waiting();
    }
  }

  WriteAccess.Receipt begin() {
    return access.begin();
  }

  Future<Long> confirm(WriteAccess.Receipt receipt) {
    long start = System.nanoTime();
    return await(receipt.confirm(), config.bounds().handover())
        .andThen(done -> meters.confirmed(System.nanoTime() - start))
        .recover(
            failure ->
                Future.failedFuture(
                    ProxyFault.unknown(ProxyFault.UNAVAILABLE, unconfirmed(failure), failure)));
  }

  /** Waits longer than the hold, within a limit, for as long as a large change advances. */
  private Future<Long> await(CompletableFuture<Long> confirmed, Duration longer) {
    Duration hold = config.bounds().hold();
    long before = access.progress();
    return loop.adopt(confirmed.copy(), hold)
        .recover(
            failure -> {
              if (failure instanceof TimeoutException
                  && longer.compareTo(hold) > 0
                  && access.progress() > before + 1) {
                return await(confirmed, longer.minus(hold));
              }
              confirmed.completeExceptionally(failure); // frees its resources
              return Future.failedFuture(failure);
            });
  }

  private static String unconfirmed(Throwable failure) {
    return Failures.root(failure) instanceof ControlException refusal
        ? String.valueOf(refusal.getMessage())
        : "a majority of the nodes has not confirmed the application's commits";
  }

  /** An exchange has turned out to have no foreseeable end. */
  void stopAwaiting(LocalExchange exchange) {
    if (awaited.remove(exchange) && awaited.isEmpty() && drained != null) {
      drained.tryComplete();
    }
  }

  void closed(LocalExchange exchange) {
    inFlight.remove(exchange);
    stopAwaiting(exchange);
  }

  /** Lets the requests in flight finish, then aborts those that could still write. */
  Future<Void> drain() {
    if (drained != null) {
      return drained.future();
    }
    Promise<Void> promise = Promise.promise();
    drained = promise;
    inFlight.stream().filter(exchange -> !exchange.isEndless()).forEach(awaited::add);
    if (awaited.isEmpty()) {
      promise.complete();
    }
    long timer = loop.after(DRAIN, promise::tryComplete);
    return promise
        .future()
        .andThen(
            done -> {
              loop.cancel(timer);
              drained = null;
              awaited.clear();
              abortWriters();
            });
  }

  void viewChanged() {
    if (drained == null && access.view().role() == WriterRole.STANDBY) {
      abortWriters();
    }
  }

  private void abortWriters() {
    inFlight.stream()
        .filter(LocalExchange::needsWriter)
        .toList()
        .forEach(
            exchange -> exchange.abort("the node stopped accepting writes during the request"));
  }
}
