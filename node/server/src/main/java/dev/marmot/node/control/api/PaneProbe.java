package dev.marmot.node.control.api;

import dev.marmot.node.common.trust.Authorities;
import dev.marmot.node.config.Address;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.util.Optional;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLException;

/** Finds out whether something answers at an address, and what. Stateless. */
final class PaneProbe {
  private static final int WAIT_MILLIS = 2_000;

  private PaneProbe() {}

  /** What was found. */
  enum Found {
    /** A control pane of Marmot. */
    PANE,
    /** Something that is none. */
    OTHER,
    /** Something that takes connections and says nothing. */
    SILENT,
    /** Nothing takes connections. */
    NOBODY,
    /** TLS was asked for, and fails. */
    DISTRUSTED
  }

  static boolean takesConnections(InetSocketAddress address) {
    try (Socket socket = new Socket()) {
      socket.connect(address, WAIT_MILLIS);
      return true;
    } catch (IOException e) {
      return false; // that is what was asked
    }
  }

  static Found look(InetSocketAddress address, Optional<ClientTls> tls) {
    Found found = ask(address, tls);
    // A pane that closes just now breaks off as something else would; then nobody is left there.
    return found == Found.PANE || takesConnections(address) ? found : Found.NOBODY;
  }

  private static Found ask(InetSocketAddress address, Optional<ClientTls> tls) {
    String server =
        (tls.isPresent() ? "https://" : "http://")
            + new Address(address.getHostString(), address.getPort());
    try {
      HttpURLConnection call =
          (HttpURLConnection)
              URI.create(server + "/healthz").toURL().openConnection(Proxy.NO_PROXY);
      tls.ifPresent(
          given ->
              ((HttpsURLConnection) call)
                  .setSSLSocketFactory(
                      Authorities.context(given.own(), given.trusted()).getSocketFactory()));
      call.setConnectTimeout(WAIT_MILLIS);
      call.setReadTimeout(WAIT_MILLIS);
      call.setInstanceFollowRedirects(false);
      try {
        return call.getResponseCode() > 0 && HttpApi.SERVER.equals(call.getHeaderField("Server"))
            ? Found.PANE
            : Found.OTHER;
      } finally {
        call.disconnect();
      }
    } catch (SocketTimeoutException e) {
      return Found.SILENT;
    } catch (SSLException e) {
      return Found.DISTRUSTED;
    } catch (IOException e) {
      return Found.OTHER; // it broke off instead of answering
    }
  }
}
