package dev.marmot.node.control.api;

import dev.marmot.node.common.http.EventLoops;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.ChannelHandler;
import io.vertx.core.Vertx;
import io.vertx.core.impl.transports.NioTransport;
import io.vertx.core.impl.transports.TransportInternal;
import io.vertx.core.net.TcpConfig;

/** The event loop of a pane or of its client: as small as it gets, and no files in /tmp. */
final class PaneVertx {
  private PaneVertx() {}

  static Vertx open() {
    return Vertx.vertx(EventLoops.options());
  }

  /** One whose servers hand each connection to somebody first. */
  static Vertx open(ChannelHandler accepting) {
    NioTransport sockets =
        new NioTransport() {
          @Override
          public void configure(
              TcpConfig options, boolean domainSocket, ServerBootstrap bootstrap) {
            super.configure(options, domainSocket, bootstrap);
            bootstrap.handler(accepting);
          }
        };
    return Vertx.builder()
        .with(EventLoops.options())
        .withTransport(new TransportInternal("nio", true, null, sockets))
        .build();
  }
}
