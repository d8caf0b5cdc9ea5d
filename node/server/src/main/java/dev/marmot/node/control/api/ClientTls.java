package dev.marmot.node.control.api;

import dev.marmot.node.common.trust.Authorities;
import dev.marmot.node.common.trust.KeyedCertificate;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.TrustOptions;
import java.util.Optional;

/**
 * How a client speaks TLS to a pane. Immutable.
 *
 * @param trusted empty: the authorities of the system
 * @param own empty: it shows no certificate
 */
public record ClientTls(Optional<Authorities> trusted, Optional<KeyedCertificate> own) {

  void addTo(HttpClientOptions options) {
    options.setSsl(true).setUseAlpn(true).setVerifyHost(true);
    trusted.ifPresent(all -> options.setTrustOptions(TrustOptions.wrap(all.trust())));
    own.ifPresent(one -> options.setKeyCertOptions(KeyCertOptions.wrap(one.keys())));
  }
}
