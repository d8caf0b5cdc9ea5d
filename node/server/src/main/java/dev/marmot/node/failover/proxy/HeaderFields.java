package dev.marmot.node.failover.proxy;

import dev.marmot.proto.v1.ProxyHeader;
import dev.marmot.proto.v1.ProxyRequest;
import dev.marmot.proto.v1.ProxyResponse;
import io.vertx.core.MultiMap;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Header fields on their way through the proxy. Pure functions. */
final class HeaderFields {
  static final String POSITION = "Marmot-Position";
  static final String POSITION_COOKIE = "marmot-position";
  static final int SWITCHING_PROTOCOLS = 101;
  private static final int UPGRADE_REQUIRED = 426;

  /**
   * RFC 9110, sections 7.6.1 and 11.7. Trailer fields are not forwarded, so neither is their
   * announcement.
   */
  private static final Set<String> HOP_BY_HOP =
      Set.of(
          "connection",
          "keep-alive",
          "proxy-connection",
          "proxy-authenticate",
          "proxy-authorization",
          "te",
          "trailer",
          "transfer-encoding",
          "upgrade");

  private HeaderFields() {}

  /** The fields for the next hop, in their order. */
  static List<ProxyHeader> endToEnd(MultiMap headers) {
    Set<String> named = tokens(headers, "Connection");
    named.remove("content-length"); // without it, the body would pass for the next message
    List<ProxyHeader> kept = new ArrayList<>();
    for (Map.Entry<String, String> header : headers) {
      String name = header.getKey().toLowerCase(Locale.ROOT);
      if (!HOP_BY_HOP.contains(name) && !named.contains(name)) {
        kept.add(field(header.getKey(), header.getValue()));
      }
    }
    return kept;
  }

  /** The same of a response. A 426 must name the protocol (RFC 9110, section 15.5.22). */
  static List<ProxyHeader> ofResponse(int status, MultiMap headers) {
    List<ProxyHeader> kept = endToEnd(headers);
    if (status == UPGRADE_REQUIRED && headers.contains("Upgrade")) {
      headers.getAll("Upgrade").forEach(protocol -> kept.add(field("Upgrade", protocol)));
      kept.add(field("Connection", "Upgrade"));
    }
    return kept;
  }

  /** The members of a comma-separated list, in lower case. */
  static Set<String> tokens(MultiMap headers, String name) {
    Set<String> tokens = new HashSet<>();
    for (String value : headers.getAll(name)) {
      for (String token : value.split(",", -1)) {
        tokens.add(token.strip().toLowerCase(Locale.ROOT));
      }
    }
    return tokens;
  }

  static ProxyHeader field(String name, String value) {
    return ProxyHeader.newBuilder().setName(name).setValue(value).build();
  }

  static void copy(List<ProxyHeader> from, MultiMap to) {
    from.forEach(header -> to.add(header.getName(), header.getValue()));
  }

  /** Whether a response is a WebSocket or an event stream, whose end is not worth waiting for. */
  static boolean isEndless(ProxyResponse head) {
    for (ProxyHeader header : head.getHeadersList()) {
      if (header.getName().equalsIgnoreCase("Content-Type")
          && header.getValue().toLowerCase(Locale.ROOT).startsWith("text/event-stream")) {
        return true;
      }
    }
    return head.getStatus() == SWITCHING_PROTOCOLS;
  }

  /** The protocol to which a request switches. */
  static String protocol(ProxyRequest head) {
    return head.getUpgrade().isEmpty() ? "websocket" : head.getUpgrade();
  }
}
