package dev.marmot.node.failover.proxy;

import dev.marmot.node.common.units.Lists;
import dev.marmot.node.config.ProxyConfig;
import dev.marmot.proto.v1.ProxyHeader;
import dev.marmot.proto.v1.ProxyRequest;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Validates a client's request head and rewrites it for the application. Immutable. */
final class RequestHeads {
  private static final int BAD_REQUEST = 400;
  private static final int EXPECTATION_FAILED = 417;
  private static final int NOT_IMPLEMENTED = 501;
  private static final Set<String> SAFE_METHODS = Set.of("GET", "HEAD", "OPTIONS", "TRACE");
  private static final Pattern ABSOLUTE = Pattern.compile("(?is)https?://([^/?#]+)/?(.*)");
  private static final Pattern HOST = Pattern.compile("[\\w.~%:\\[\\]-]*");
  private static final Pattern NUMBER = Pattern.compile("[0-9]{1,18}");
  private static final Pattern COOKIE =
      Pattern.compile("(?:^|;) *" + HeaderFields.POSITION_COOKIE + "=([0-9]{1,18}) *(?:;|$)");

  /** Applications believe these about the client. CGI and WSGI read an underscore as a dash. */
  private static final Set<String> FORWARDING = Set.of("forwarded", "x-real-ip", "x-scheme");

  /** CGI would turn a Proxy field into the variable HTTP_PROXY. */
  private static final Set<String> CONSUMED = Set.of("host", "expect", "proxy");

  private final ProxyConfig config;

  RequestHeads(ProxyConfig config) {
    this.config = config;
  }

  /**
   * @throws ProxyFault if the request cannot be passed on
   */
  ProxyRequest read(HttpServerRequest request) {
    MultiMap headers = request.headers();
    check(request);
    String target = escape(request.uri());
    String host = Objects.requireNonNullElse(headers.get("Host"), config.application().toString());
    Matcher absolute = ABSOLUTE.matcher(target);
    if (absolute.matches()) { // RFC 9112, section 3.2.2
      host = absolute.group(1);
      target = "/" + absolute.group(2);
    }
    if (!HOST.matcher(host).matches()
        || !(target.startsWith("/")
            || (target.equals("*") && request.method().equals(HttpMethod.OPTIONS)))) {
      throw ProxyFault.refused(BAD_REQUEST, "the host or the request target is invalid");
    }
    Optional<String> other = otherUpgrade(request);
    boolean websocket =
        other.isPresent()
            || (request.method().equals(HttpMethod.GET) && asksForUpgrade(request, "websocket"));
    return ProxyRequest.newBuilder()
        .setMethod(request.method().name())
        .setTarget(target)
        .addAllHeaders(fields(request, host))
        .setChunked(headers.contains("Transfer-Encoding"))
        .setWebsocket(websocket)
        .setUpgrade(other.orElse(""))
        .setWrites(writes(target, websocket || !SAFE_METHODS.contains(request.method().name())))
        .setPosition(position(headers))
        .build();
  }

  static boolean hasBody(HttpServerRequest request) {
    return request.headers().contains("Transfer-Encoding") || declaredLength(request) > 0;
  }

  /** Netty has validated the number. */
  static long declaredLength(HttpServerRequest request) {
    String length = request.getHeader("Content-Length");
    return length == null ? 0 : Long.parseLong(length.strip());
  }

  private static void check(HttpServerRequest request) {
    MultiMap headers = request.headers();
    boolean current = request.version() == HttpVersion.HTTP_1_1;
    if (request.method().equals(HttpMethod.CONNECT)) {
      throw ProxyFault.refused(NOT_IMPLEMENTED, "CONNECT is not supported");
    }
    int hosts = headers.getAll("Host").size();
    if (hosts > 1 || (hosts == 0 && current)) {
      throw ProxyFault.refused(BAD_REQUEST, "a request needs exactly one Host header");
    }
    Set<String> codings = HeaderFields.tokens(headers, "Transfer-Encoding");
    if (!codings.isEmpty()
        && (!current || !codings.equals(Set.of("chunked")) || headers.contains("Content-Length"))) {
      throw ProxyFault.refused(
          BAD_REQUEST, "a body needs either Content-Length or the chunked coding of HTTP/1.1");
    }
    if (!Set.of("100-continue").containsAll(HeaderFields.tokens(headers, "Expect"))) {
      throw ProxyFault.refused(EXPECTATION_FAILED, "only Expect: 100-continue is supported");
    }
  }

  /** As the client has spelt it. Those that the operator has not allowed are ignored. */
  private Optional<String> otherUpgrade(HttpServerRequest request) {
    return config.routing().upgrades().stream()
        .filter(name -> asksForUpgrade(request, name))
        .flatMap(
            name ->
                Lists.parse(String.join(",", request.headers().getAll("Upgrade"))).stream()
                    .filter(name::equalsIgnoreCase))
        .findFirst();
  }

  private static boolean asksForUpgrade(HttpServerRequest request, String protocol) {
    return request.version() == HttpVersion.HTTP_1_1
        && !hasBody(request)
        && HeaderFields.tokens(request.headers(), "Upgrade").contains(protocol)
        && HeaderFields.tokens(request.headers(), "Connection").contains("upgrade");
  }

  /** Netty reads a target as ISO 8859-1 but writes UTF-8, which would change bytes beyond ASCII. */
  private static String escape(String target) {
    StringBuilder escaped = new StringBuilder();
    for (int i = 0; i < target.length(); i++) {
      char next = target.charAt(i);
      if (next > ' ' && next <= '~') {
        escaped.append(next);
      } else {
        escaped.append("%%%02X".formatted((byte) next));
      }
    }
    return escaped.toString();
  }

  private boolean writes(String target, boolean byMethod) {
    int query = target.indexOf('?');
    String path = query < 0 ? target : target.substring(0, query);
    Predicate<Pattern> matches = pattern -> pattern.matcher(path).matches();
    return config.routing().writePaths().stream().anyMatch(matches)
        || (byMethod && config.routing().readPaths().stream().noneMatch(matches));
  }

  private static long position(MultiMap headers) {
    String given = headers.get(HeaderFields.POSITION);
    if (given != null && !NUMBER.matcher(given).matches()) {
      throw ProxyFault.refused(
          BAD_REQUEST, HeaderFields.POSITION + " must be the number from an earlier response");
    }
    long position = given == null ? 0 : Long.parseLong(given);
    for (String cookies : headers.getAll("Cookie")) {
      Matcher cookie = COOKIE.matcher(cookies);
      if (cookie.find()) {
        position = Math.max(position, Long.parseLong(cookie.group(1)));
      }
    }
    return position;
  }

  private List<ProxyHeader> fields(HttpServerRequest request, String host) {
    String client = request.remoteAddress().hostAddress().split("%", 2)[0]; // without an IPv6 zone
    boolean trusted = config.trusted().stream().anyMatch(subnet -> subnet.contains(client));
    List<ProxyHeader> fields = new ArrayList<>(List.of(HeaderFields.field("Host", host)));
    MultiMap forwarding = MultiMap.caseInsensitiveMultiMap();
    for (ProxyHeader field : HeaderFields.endToEnd(request.headers())) {
      String name = field.getName().toLowerCase(Locale.ROOT).replace('_', '-');
      if (FORWARDING.contains(name) || name.startsWith("x-forwarded-")) {
        if (trusted && !field.getName().contains("_")) {
          forwarding.add(field.getName(), field.getValue());
        }
      } else if (!CONSUMED.contains(name) && !name.startsWith("marmot-")) {
        fields.add(field);
      }
    }
    addHop(forwarding, client, host);
    forwarding.forEach((name, value) -> fields.add(HeaderFields.field(name, value)));
    fields.add(
        HeaderFields.field(
            "Via", request.version() == HttpVersion.HTTP_1_1 ? "1.1 marmot" : "1.0 marmot"));
    return fields;
  }

  /**
   * A front proxy that sends only one family of fields keeps it: the other would name that proxy as
   * the client.
   */
  private static void addHop(MultiMap fields, String client, String host) {
    boolean direct = fields.isEmpty();
    boolean standard = fields.contains("Forwarded");
    if (direct || standard) { // RFC 7239, sections 4 and 6
      String node = client.contains(":") ? "\"[" + client + "]\"" : client;
      append(fields, "Forwarded", "for=" + node + ";host=\"" + host + "\";proto=http");
    }
    if (!standard || fields.contains("X-Forwarded-For")) {
      append(fields, "X-Forwarded-For", client);
    }
    if (!standard && !fields.contains("X-Forwarded-Host")) {
      fields.set("X-Forwarded-Host", host);
    }
    if (!standard && !fields.contains("X-Forwarded-Proto")) {
      fields.set("X-Forwarded-Proto", "http");
    }
  }

  private static void append(MultiMap fields, String name, String element) {
    List<String> elements = new ArrayList<>(fields.getAll(name));
    elements.add(element);
    fields.set(name, String.join(", ", elements));
  }
}
