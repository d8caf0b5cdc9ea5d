package dev.marmot.node.control.cli;

import dev.marmot.node.common.units.Durations;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.ExecConfig;
import dev.marmot.node.config.Settings;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The text of a node's unit, derived from that of the Debian package. Immutable.
 *
 * @param user empty for a user unit
 * @param directory the working directory, against which the command of {@code --exec} was typed
 * @param secrets the file with the variables that other users must not read
 */
record SystemdUnit(
    Path launcher,
    StateDirectory state,
    Optional<String> user,
    Path directory,
    Map<String, String> variables,
    Path secrets) {
  private static final String SANDBOX = "\n# The service shares";
  private static final int FIRST_OPEN_PORT = 1024;
  private static final int HANDOVER_SECONDS = 25;

  /** The line by which a unit is known to run the node of this directory. */
  static String signature(StateDirectory state) {
    return variable(Settings.variable(StateDirectory.OPTION), state.path().toString());
  }

  String text(Map<String, String> options) throws IOException {
    String packaged;
    try (InputStream in =
        Objects.requireNonNull(SystemdUnit.class.getResourceAsStream("/marmot.service"))) {
      packaged = new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
    List<String> own = new ArrayList<>();
    user.ifPresent(name -> own.add("User=" + escaped(name)));
    own.add("WorkingDirectory=-" + escaped(directory.toString()));
    own.add(signature(state));
    new TreeMap<>(variables).forEach((name, value) -> own.add(variable(name, value)));
    own.add("ExecStart=" + quoted(launcher.toString()) + " run");
    own.add("ExecStopPost=" + quoted("-" + launcher) + " service stopped");
    if (user.isPresent()) {
      own.add("EnvironmentFile=-/etc/marmot/environment");
      if (options.containsKey("data-dir")) {
        own.add("LimitRTPRIO=1"); // for the thread that opens short-lived journals
      }
      String proxy = options.get("proxy");
      if (proxy != null && Address.parse(proxy.strip()).port() < FIRST_OPEN_PORT) {
        own.add("AmbientCapabilities=CAP_NET_BIND_SERVICE");
      }
      folders(options)
          .filter(path -> !options.containsKey(ExecConfig.OPTION))
          .filter(
              path ->
                  path.startsWith("/usr")
                      || path.startsWith("/etc")) // ProtectSystem makes these read-only
          .forEach(path -> own.add("ReadWritePaths=" + quoted(path.toString())));
    }
    own.add("EnvironmentFile=-" + escaped(secrets.toString()));
    return "# Written by `marmot init` or `marmot join`. Make changes with `systemctl edit`.\n"
        + template(packaged, options)
            .replaceFirst("TimeoutStopSec=[0-9]+", "TimeoutStopSec=" + stopSeconds(options))
            .replaceFirst(
                "(?s)# Must be the owner.*?ExecStopPost=[^\n]*",
                Matcher.quoteReplacement(String.join("\n", own)));
  }

  /** The application would inherit the sandbox, and a user's manager can set up none of it. */
  private String template(String packaged, Map<String, String> options) {
    String open = packaged.substring(0, packaged.indexOf(SANDBOX)) + "\n[Install]\nWantedBy=";
    if (user.isEmpty()) {
      return open.replaceAll("(?m)^.*network-online.*\n", "") + "default.target\n";
    }
    String mounts =
        folders(options)
            .map(path -> "RequiresMountsFor=" + quoted(path.toString()) + "\n")
            .collect(Collectors.joining());
    return (options.containsKey(ExecConfig.OPTION) ? open + "multi-user.target\n" : packaged)
        .replace("\n[Service]\n", mounts + "\n[Service]\n");
  }

  /** Those that the node writes. */
  private static Stream<Path> folders(Map<String, String> options) {
    return Stream.of("db-path", "data-dir", "raft-path", StateDirectory.OPTION)
        .filter(options::containsKey)
        .map(
            name ->
                name.equals("db-path")
                    ? Path.of(options.get(name)).resolveSibling("")
                    : Path.of(options.get(name)));
  }

  /** The application's time to exit, and the node's to hand over. */
  private static long stopSeconds(Map<String, String> options) {
    return Optional.ofNullable(options.get("exec-grace"))
            .map(text -> Durations.parse(text.strip()))
            .orElse(ExecConfig.DEFAULT_GRACE)
            .toSeconds()
        + HANDOVER_SECONDS;
  }

  private static String variable(String name, String value) {
    return "Environment=" + quoted(name + "=" + value);
  }

  /** As in systemd.syntax(7). */
  private static String quoted(String word) {
    return '"' + escaped(word).replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }

  private static String escaped(String text) {
    if (text.chars().anyMatch(Character::isISOControl) || text.endsWith("\\")) {
      throw new ControlException(
          Kind.INVALID,
          "service: a unit cannot hold a control character or a final backslash (got "
              + text
              + ")");
    }
    return text.replace("%", "%%");
  }
}
