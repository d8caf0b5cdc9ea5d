package dev.marmot.node.control.api;

import io.vertx.core.http.Cookie;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.HostAndPort;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * What of a request decides whether it is answered. Immutable.
 *
 * @param host that was asked for, with its port if that was said
 * @param headers by name; null for one that is missing
 * @param session what its cookie holds
 * @param certificates that TLS has found to be the caller's, the own one first
 */
record Caller(
    InetAddress remote,
    @Nullable HostAndPort host,
    Function<String, @Nullable String> headers,
    @Nullable String session,
    List<X509Certificate> certificates) {
  static Caller of(HttpServerRequest request, String cookieName) {
    Cookie cookie = request.getCookie(cookieName);
    return new Caller(
        new InetSocketAddress(request.connection().remoteAddress(true).hostAddress(), 0)
            .getAddress(),
        request.authority(),
        request::getHeader,
        cookie == null ? null : cookie.getValue(),
        certificates(request));
  }

  private static List<X509Certificate> certificates(HttpServerRequest request) {
    try {
      return request.isSSL()
          ? Stream.of(request.sslSession().getPeerCertificates())
              .map(X509Certificate.class::cast)
              .toList()
          : List.of();
    } catch (SSLPeerUnverifiedException e) {
      return List.of(); // that is how Java says that it showed none
    }
  }

  Optional<String> header(String name) {
    return Optional.ofNullable(headers.apply(name));
  }

  /**
   * Whether a page of another origin has a browser send this. Browsers say it over TLS and on
   * loopback (W3C, Fetch Metadata); elsewhere they say whose page it is.
   */
  boolean isCrossSite() {
    return header("Sec-Fetch-Site")
        .map(site -> !site.equals("same-origin") && !site.equals("none"))
        .orElseGet(
            () -> origin().filter(origin -> !origin.equalsIgnoreCase(authority())).isPresent());
  }

  private Optional<String> origin() {
    return header("Origin").map(origin -> origin.replaceFirst("^https?://", ""));
  }

  String authority() {
    return host == null ? "" : host.host() + (host.port() < 0 ? "" : ":" + host.port());
  }

  /** A page elsewhere can make a browser send requests here, also under a name of its own. */
  boolean namesLoopbackOnly() {
    String loopback = "localhost|127(\\.[0-9]+){3}|\\[?[0:]*:0*1]?";
    return (host == null || host.host().matches(loopback))
        && origin().map(origin -> origin.matches("(" + loopback + ")(:[0-9]+)?")).orElse(true);
  }
}
