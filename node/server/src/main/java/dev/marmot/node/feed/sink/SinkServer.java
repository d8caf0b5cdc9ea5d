package dev.marmot.node.feed.sink;

import dev.marmot.node.common.trust.UrlSecrets;
import dev.marmot.node.common.units.UrlAuthority;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;

/**
 * A server in the URL of a sink. Immutable.
 *
 * @param port with its colon; empty for the default
 */
record SinkServer(String host, String port) {

  /** Throws an {@link IllegalArgumentException} with the reason. */
  static SinkServer parse(String authority, boolean tls) {
    UrlAuthority server = UrlAuthority.of(UrlSecrets.parse("//" + authority + "/"));
    if (tls && server.host().contains("_")) {
      throw new IllegalArgumentException(
          "must have no underscore in a host name with TLS, since certificates cannot name it; use an alias");
    }
    return new SinkServer(server.host(), server.port() < 0 ? "" : ":" + server.port());
  }

  /**
   * For client libraries. They refuse a name with an underscore, which is common in Docker Compose,
   * so such a name is resolved here.
   */
  String authority() throws IOException {
    if (!host.contains("_")) {
      return host + port;
    }
    try {
      InetAddress address = InetAddress.getByName(host);
      String literal = address.getHostAddress();
      return (address instanceof Inet6Address ? "[" + literal + "]" : literal) + port;
    } catch (UnknownHostException e) {
      throw new IOException("the host name %s is unknown".formatted(host), e);
    }
  }
}
