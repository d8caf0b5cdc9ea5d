package dev.marmot.node.control.api;

import dev.marmot.node.common.trust.Authorities;
import dev.marmot.node.common.trust.KeyedCertificate;
import dev.marmot.node.common.trust.Watched;
import dev.marmot.node.config.NodeConfig.PaneConfig;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The certificates of the pane as they are at one moment. Immutable. */
record PaneTls(KeyedCertificate own, Optional<Authorities> clients) {
  /** Empty where the pane speaks plain text. */
  static Optional<PaneTls> of(PaneConfig config) {
    return config.tls().map(own -> new PaneTls(own.get(), config.clients().map(Watched::get)));
  }

  /** A certificate is asked for and not demanded: probes of health have none. */
  HttpServerOptions addTo(HttpServerOptions options) {
    options
        .setSsl(true)
        .setUseAlpn(true)
        .setEnabledSecureTransportProtocols(Set.of("TLSv1.2", "TLSv1.3"))
        .setKeyCertOptions(KeyCertOptions.wrap(own.keys()));
    clients.ifPresent(
        trusted ->
            options
                .setClientAuth(ClientAuth.REQUEST)
                .setTrustOptions(TrustOptions.wrap(trusted.trust())));
    return options;
  }

  /** For a pane that is open; its connections stay. */
  ServerSSLOptions anew() {
    return addTo(new HttpServerOptions())
        .getSslOptions()
        .setApplicationLayerProtocols(List.of("h2", "http/1.1"));
  }
}
