package dev.marmot.node.feed.sink;

import io.nats.client.Connection;
import io.nats.client.impl.SocketDataPortWithWriteTimeout;
import java.io.IOException;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * A connection to NATS that accepts a certificate only if it names the host that was dialled. The
 * JDK checks that only on request, and the NATS client never asks. Public, because the client
 * creates it by name.
 */
public final class HostCheckingPort extends SocketDataPortWithWriteTimeout {
  @Override
  public void upgradeToSecure() throws IOException {
    SSLContext context =
        Objects.requireNonNull(((Connection) connection).getOptions().getSslContext());
    SSLSocket tls = (SSLSocket) context.getSocketFactory().createSocket(socket, host, port, true);
    SSLParameters parameters = tls.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    tls.setSSLParameters(parameters);
    tls.startHandshake();
    socket = tls;
    in = tls.getInputStream();
    out = tls.getOutputStream();
    isSecure = true;
  }
}
