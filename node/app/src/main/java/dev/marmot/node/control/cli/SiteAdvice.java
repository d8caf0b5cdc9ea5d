package dev.marmot.node.control.cli;

import dev.marmot.node.cluster.join.Founder;
import dev.marmot.node.cluster.join.Restart;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What {@code init} says that a website needs around the cluster. Stateless. */
final class SiteAdvice {
  private static final int MOST_LOOKED_AT = 10_000;
  private static final int MOST_NAMES = 5;
  private static final Pattern UPLOADS =
      Pattern.compile("(?i).*(upload|media|files|storage|attach|avatar|image|photo).*");

  private SiteAdvice() {}

  /** Names the folders beside a database, those that sound like uploads first. */
  static String files(Path database, Map<String, String> options) throws IOException {
    List<Path> own =
        Stream.of(
                Restart.raftDirectory(options, Founder.NODE),
                Path.of(options.getOrDefault(StateDirectory.OPTION, "")))
            .toList();
    List<String> names;
    try (Stream<Path> entries = Files.list(database.resolveSibling(""))) {
      names =
          entries
              .limit(MOST_LOOKED_AT)
              .filter(
                  it ->
                      Files.isDirectory(it) && own.stream().noneMatch(path -> path.startsWith(it)))
              .map(it -> it.getFileName() + "/")
              .filter(name -> !name.matches("\\..*|__pycache__/|lost\\+found/"))
              .sorted(
                  Comparator.comparing((String name) -> !UPLOADS.matcher(name).matches())
                      .thenComparing(Comparator.naturalOrder()))
              .toList();
    }
    String listed =
        names.stream()
            .limit(MOST_NAMES)
            .collect(Collectors.joining(", ", "", names.size() > MOST_NAMES ? ", ..." : ""));
    return "Files: only the database replicates, not %s. Keep uploads in shared storage, or use --data-dir."
        .formatted(
            names.isEmpty()
                ? "what the application stores beside it"
                : "the folders beside it (" + listed + ")");
  }

  /**
   * @param host this server's address
   */
  static List<String> balancer(String host, Map<String, String> options) {
    if (options.containsKey("proxy")) {
      Address listen = Address.parse(options.get("proxy"));
      Address reached = listen.isWildcard() ? new Address(host, listen.port()) : listen;
      return List.of(
          "A load balancer may send any request to any server. For HAProxy, with a last line for each server:",
          "  balance roundrobin",
          "  option redispatch",
          "  option httpchk GET /.marmot/ready",
          "  server n1 %s check inter 1s fall 2 rise 1".formatted(reached));
    }
    return WritersChoice.hasPrimary(options)
        ? List.of(
            "Only the primary takes writes. With --proxy, a load balancer may send any request to any server.")
        : List.of(
            "Without --proxy, a load balancer must keep each visitor on one server, or logins fail. For HAProxy:",
            "  cookie server insert indirect",
            "  server n1 %s:PORT cookie n1 check"
                .formatted(host.contains(":") ? "[" + host + "]" : host));
  }
}
