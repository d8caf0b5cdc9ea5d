package dev.marmot.node.config;

import dev.marmot.node.common.units.Durations;
import dev.marmot.node.common.units.Sizes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The HTTP proxy in front of the application. Immutable.
 *
 * @param trusted front proxies whose forwarding headers are kept
 */
public record ProxyConfig(
    Address listen, Address application, Routing routing, Bounds bounds, List<Subnet> trusted) {
  private static final Duration DEFAULT_HOLD = Duration.ofSeconds(15);
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration LONGEST = Duration.ofHours(24);
  private static final int DEFAULT_CONNECTIONS = 10_240;
  private static final int DEFAULT_TRANSFERS = 1024;
  private static final int MOST_CONNECTIONS = 100_000;

  /**
   * Which requests need the primary. Immutable.
   *
   * @param forwardAll reads need the newest rows too
   * @param upgrades the protocols besides WebSocket that pass, in lower case
   */
  public record Routing(
      boolean forwardAll,
      List<Pattern> writePaths,
      List<Pattern> readPaths,
      List<String> upgrades) {}

  /**
   * Time-outs and limits. Immutable.
   *
   * @param hold of a request for a primary or the application, and of a response for a majority
   * @param handover how much longer a request waits while the primary's application exits, and a
   *     response behind a large change
   * @param timeout of a connection on which nothing is sent
   * @param connections as the operator has limited them
   */
  public record Bounds(
      Duration hold, Duration handover, Duration timeout, long bodyBytes, OptionalInt connections) {
    /** How many clients may have an open request. */
    public int clients() {
      return connections.orElse(DEFAULT_CONNECTIONS);
    }

    /** How many of these may hold buffers, which an idle stream does not. */
    public int transfers() {
      return connections.orElse(DEFAULT_TRANSFERS);
    }
  }

  static void describe(List<NodeOptions.Option> spec) {
    NodeOptions.value(spec, "proxy", "HOST:PORT", "Listen address of the HTTP proxy.");
    NodeOptions.value(spec, "proxy-to", "HOST:PORT", "Address of this node's application.");
    NodeOptions.value(
        spec,
        "proxy-forward",
        "writes|all",
        "With writes, a node answers GET requests from its own file, which may lag; default all.");
    NodeOptions.values(
        spec, "proxy-write-paths", "PATTERN,...", "Paths that always write, such as /oauth/*.");
    NodeOptions.values(spec, "proxy-read-paths", "PATTERN,...", "Paths that never write.");
    NodeOptions.values(
        spec, "proxy-trust", "CIDR,...", "Front proxies whose forwarding headers are kept.");
    NodeOptions.value(
        spec,
        "proxy-hold",
        "TIME",
        "Maximum wait for a primary, application or majority; default 15s, plus the time that the application takes to exit at a handover, or a large change of --data-dir to replicate.");
    NodeOptions.value(spec, "proxy-timeout", "TIME", "Idle time-out; default 60s.");
    NodeOptions.value(spec, "proxy-max-body", "SIZE", "Request body limit; default none.");
    NodeOptions.value(
        spec,
        "proxy-max-connections",
        "N",
        "Client connection limit; default "
            + DEFAULT_CONNECTIONS
            + ", of which "
            + DEFAULT_TRANSFERS
            + " may transfer data at once.");
    NodeOptions.values(
        spec,
        "proxy-upgrades",
        "PROTOCOL,...",
        "Protocol upgrades that pass besides WebSocket, such as tailscale-control-protocol.");
  }

  static Optional<ProxyConfig> read(ConfigValues values) {
    if (values.given("proxy").isEmpty()) {
      List<NodeOptions.Option> options = new ArrayList<>();
      describe(options);
      for (NodeOptions.Option option : options) {
        values
            .given(option.name())
            .ifPresent(text -> values.fault(option.name(), "needs --proxy", text));
      }
      return Optional.empty();
    }
    if (values.given("proxy-to").isEmpty()) {
      values.fault(
          "proxy",
          "needs --proxy-to, the address of the application",
          values.given("proxy").orElseThrow());
    }
    Optional<Address> listen = values.read("proxy", Address::parse);
    Optional<Address> application = values.read("proxy-to", text -> application(text, listen));
    Routing routing =
        new Routing(
            values.word("proxy-forward", "writes", "all").map("all"::equals).orElse(true),
            values.list("proxy-write-paths", ProxyConfig::path),
            values.list("proxy-read-paths", ProxyConfig::path),
            values.list("proxy-upgrades", ProxyConfig::protocol));
    Optional<Duration> hold = values.read("proxy-hold", ProxyConfig::time);
    Duration timeout = values.read("proxy-timeout", ProxyConfig::time).orElse(DEFAULT_TIMEOUT);
    Bounds bounds =
        new Bounds(
            hold.orElse(DEFAULT_HOLD),
            hold.isPresent() ? Duration.ZERO : timeout,
            timeout,
            values.read("proxy-max-body", Sizes::parse).orElse(Long.MAX_VALUE),
            values.given("proxy-max-connections").isEmpty()
                ? OptionalInt.empty()
                : OptionalInt.of(
                    values.number(
                        "proxy-max-connections", DEFAULT_CONNECTIONS, 1, MOST_CONNECTIONS)));
    List<Subnet> trusted = values.list("proxy-trust", Subnet::parse);
    return listen.flatMap(
        from -> application.map(to -> new ProxyConfig(from, to, routing, bounds, trusted)));
  }

  private static Address application(String text, Optional<Address> listen) {
    String plain = text.replaceFirst("(?i)^http://([^/]*)/?$", "$1");
    if (plain.contains("/")) {
      throw new IllegalArgumentException(
          "must be host:port or http://host:port, without TLS or a path");
    }
    Address to = Address.parse(plain);
    if (listen
        .filter(own -> own.port() == to.port())
        .filter(
            own -> own.canonical().equals(to.canonical()) || (own.isWildcard() && to.isLoopback()))
        .isPresent()) {
      throw new IllegalArgumentException(
          "is the proxy's own address; give the application another port");
    }
    return to;
  }

  private static Pattern path(String glob) {
    if (!glob.startsWith("/") && !glob.startsWith("*")) {
      throw new IllegalArgumentException("must be paths that start with / or *, such as /oauth/*");
    }
    if (glob.matches("(?s).*\\s.*")) {
      throw new IllegalArgumentException("must be paths without blanks, separated by commas");
    }
    return Pattern.compile(
        Stream.of(glob.split("\\*", -1)).map(Pattern::quote).collect(Collectors.joining(".*")),
        Pattern.DOTALL);
  }

  private static String protocol(String name) {
    if (!name.matches("[\\w.+-]+(/[\\w.+-]+)?") || name.matches("(?i)h2c?|(http|tls)(/.*)?")) {
      throw new IllegalArgumentException(
          "must be names from an Upgrade header, but not h2c, HTTP or TLS, whose requests the proxy could not examine");
    }
    return name.toLowerCase(Locale.ROOT);
  }

  private static Duration time(String text) {
    Duration time = Durations.parse(text);
    if (time.toMillis() < 100 || time.compareTo(LONGEST) > 0) {
      throw new IllegalArgumentException("must be from 100ms to 24h");
    }
    return time;
  }
}
