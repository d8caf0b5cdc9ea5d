package dev.marmot.node.control;

import dev.marmot.node.trust.Authorities;
import dev.marmot.node.trust.KeyedCertificate;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.TrustOptions;
import java.io.IOException;
import java.net.Socket;
import java.util.Optional;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * How a client speaks TLS to a pane. Immutable.
 *
 * @param trusted empty: the authorities of the system
 * @param own empty: it shows no certificate
 */
public record ClientTls(Optional<Authorities> trusted, Optional<KeyedCertificate> own) {
  private static final int WAIT_MILLIS = 3_000;

  void addTo(HttpClientOptions options) {
    options.setSsl(true).setUseAlpn(true).setVerifyHost(true);
    trusted.ifPresent(all -> options.setTrustOptions(TrustOptions.wrap(all.trust())));
    own.ifPresent(one -> options.setKeyCertOptions(KeyCertOptions.wrap(one.keys())));
  }

  /** TLS on a connection to this host. */
  Socket over(Socket plain, String host) throws IOException {
    SSLSocket socket =
        (SSLSocket)
            Authorities.context(own, trusted)
                .getSocketFactory()
                .createSocket(plain, host, plain.getPort(), true);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    socket.setSSLParameters(parameters);
    socket.setSoTimeout(WAIT_MILLIS);
    socket.startHandshake();
    return socket;
  }
}
