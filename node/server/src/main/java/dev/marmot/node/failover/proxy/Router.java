package dev.marmot.node.failover.proxy;

import dev.marmot.node.config.ProxyConfig;
import dev.marmot.node.failover.primary.WriteAccess;
import dev.marmot.node.failover.primary.WriteAccess.View;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.proto.v1.ProxyRequest;
import dev.marmot.raft.NodeId;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Chooses the node for each request, and holds requests that no node can take yet. */
final class Router {
  private final ProxyLoop loop;
  private final ProxyConfig config;
  private final WriteAccess access;
  private final LocalApplication application;
  private final Forwarder forwarder;
  private final Set<Promise<Void>> held = new LinkedHashSet<>();
  private boolean stopping;

  Router(
      ProxyLoop loop,
      ProxyConfig config,
      WriteAccess access,
      LocalApplication application,
      Forwarder forwarder) {
    this.loop = loop;
    this.config = config;
    this.access = access;
    this.application = application;
    this.forwarder = forwarder;
  }

  RoutedExchange exchange() {
    return new RoutedExchange(this, config.bounds());
  }

  /**
   * Empty if the request has to wait.
   *
   * @param preferPrimary the local application could not take this request at the last attempt
   */
  Optional<Exchange> choose(ProxyRequest request, boolean preferPrimary) {
    View view = access.view();
    boolean anywhere = !request.getWrites() && !config.routing().forwardAll();
    if (view.serving() || application.isHandingOver()) {
      return Optional.of(application.exchange(request, !anywhere));
    }
    Optional<NodeId> primary = view.primary().filter(node -> view.role() == WriterRole.STANDBY);
    if (anywhere && view.readable() && !(preferPrimary && primary.isPresent())) {
      return Optional.of(application.exchange(request, false));
    }
    return primary.map(forwarder::exchange);
  }

  /** Completes after a pause, or earlier if the roles change. */
  Future<Void> hold(Duration pause) {
    Promise<Void> promise = Promise.promise();
    held.add(promise);
    long timer = loop.after(pause, promise::tryComplete);
    return promise
        .future()
        .andThen(
            done -> {
              loop.cancel(timer);
              held.remove(promise);
            });
  }

  boolean isInMaintenance() {
    return application.isInMaintenance();
  }

  /**
   * Whether requests that write have somewhere to go. The application's state is the same through
   * every node, so it does not count.
   */
  Future<Boolean> reachesWriter() {
    View view = access.view();
    if (stopping || view.role() != WriterRole.STANDBY) {
      return Future.succeededFuture(
          !stopping
              && application.isWriter()
              && (view.role() == WriterRole.PRIMARY
                  || (access.reachesMajority() && application.keepsUp())));
    }
    return view.primary().map(forwarder::isWriter).orElseGet(() -> Future.succeededFuture(false));
  }

  int held() {
    return held.size();
  }

  /** A stopping node waits for nothing but another node's application. */
  boolean mayHold() {
    View view = access.view();
    return !stopping || (view.role() == WriterRole.STANDBY && view.primary().isPresent());
  }

  void stop() {
    stopping = true;
    viewChanged();
  }

  void viewChanged() {
    application.viewChanged();
    forwarder.viewChanged(access.view());
    List.copyOf(held).forEach(Promise::tryComplete);
  }
}
