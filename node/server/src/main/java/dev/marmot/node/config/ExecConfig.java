package dev.marmot.node.config;

import dev.marmot.node.common.units.Durations;
import dev.marmot.node.common.units.Lists;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * The application that this node supervises. Immutable.
 *
 * @param command a shell command line; may hold secrets
 * @param stop a command line that stops what signals do not reach; may hold secrets
 * @param grace how long the application may take to exit; empty for the defaults
 * @param passed variables that the application gets although they are Marmot's
 * @param health empty if only its process is watched
 * @param waits whether it starts only on a file that has caught up
 * @param release names the application's version, which is tried before this node is ready
 */
public record ExecConfig(
    String command,
    Optional<String> stop,
    Optional<Duration> grace,
    Set<String> passed,
    Optional<HealthConfig> health,
    boolean waits,
    Optional<String> release,
    Optional<ExecProgram> program) {
  /** The option that holds the command. */
  public static final String OPTION = "exec";

  /** The option that names the application's user. */
  public static final String USER = "exec-user";

  /** How long a healthy application may take to exit at a handover or shutdown. */
  public static final Duration DEFAULT_GRACE = Duration.ofSeconds(30);

  private static final String BEFORE = "exec-before";
  private static final String STOP = "exec-stop";
  private static final String WAIT = "exec-wait";

  /** The options that hold a command line. */
  static final Set<String> COMMANDS = Set.of(OPTION, BEFORE, STOP);

  private static final Duration UNHEALTHY_GRACE = Duration.ofSeconds(5);
  private static final Duration LONGEST_GRACE = Duration.ofHours(1);

  public ExecConfig {
    passed = Set.copyOf(passed);
  }

  /** The time from the request to stop until SIGKILL. */
  public Duration grace(boolean healthy) {
    return grace.orElse(healthy ? DEFAULT_GRACE : UNHEALTHY_GRACE);
  }

  static void describe(List<NodeOptions.Option> spec) {
    NodeOptions.value(
        spec,
        OPTION,
        "COMMAND",
        "Run and supervise the application; with --writers primary, only on the primary.");
    NodeOptions.value(
        spec,
        BEFORE,
        "COMMAND",
        "With --data-dir, run this before each start of the application, such as a migration.");
    NodeOptions.value(
        spec,
        STOP,
        "COMMAND",
        "Run this to stop an application that signals do not reach, such as a container; also if Marmot is killed.");
    NodeOptions.value(
        spec,
        "exec-grace",
        "TIME",
        "Time from SIGTERM to SIGKILL; default 30s at a handover or shutdown, and 5s for an unhealthy application.");
    NodeOptions.values(
        spec,
        "exec-env",
        "NAME,...",
        "Pass these to the application; by default it inherits neither AUTH_KEY nor MARMOT_*.");
    NodeOptions.value(
        spec,
        "exec-release",
        "NAME",
        "Version of the application. With a new one the node takes over, and is ready once it is healthy.");
    NodeOptions.value(
        spec,
        USER,
        "NAME",
        "Run the application as this user, who cannot read Marmot's keys. Marmot then runs as root.");
    NodeOptions.flag(
        spec,
        WAIT,
        "Start the application only once this node has caught up; by default it starts on old rows after 5 s without a majority.");
    HealthConfig.describe(spec);
  }

  static Optional<ExecConfig> read(ConfigValues values, Optional<ProxyConfig> proxy) {
    Optional<HealthConfig> health = HealthConfig.read(values, proxy.map(ProxyConfig::application));
    Optional<Duration> grace = values.read("exec-grace", ExecConfig::parseGrace);
    Set<String> passed = values.read("exec-env", ExecConfig::names).orElse(Set.of());
    Optional<String> command = values.given(OPTION);
    if (command.filter(text -> text.isEmpty() || text.indexOf(0) >= 0).isPresent()) {
      values.fault(OPTION, "must be a command line, such as 'gitea web'", "");
    }
    Optional<String> release = values.given("exec-release").filter(name -> !name.isEmpty());
    if (release.isPresent() && command.isEmpty()) {
      values.fault("exec-release", "needs --exec", release.get());
    }
    Optional<String> before = values.given(BEFORE).filter(text -> !text.isEmpty());
    if (before.isPresent() && !DirectoryConfig.isGiven(values)) {
      values.fault(BEFORE, "needs --data-dir; put the command in front of that of --exec", "");
    }
    Optional<String> stop = values.given(STOP).filter(text -> !text.isEmpty());
    if (stop.filter(text -> text.indexOf(0) >= 0).isPresent()) {
      values.fault(STOP, "must be a command line, such as 'docker stop wiki'", "");
    }
    Optional<String> user = values.read(USER, ExecConfig::user);
    if (user.isPresent() && command.isEmpty()) {
      values.fault(USER, "needs --exec", user.get());
    }
    boolean waits = values.flag(WAIT, false);
    if (waits && command.isEmpty()) {
      values.fault(WAIT, "needs --exec", "");
    }
    UnaryOperator<String> asUser = text -> user.map(name -> as(name, text)).orElse(text);
    return command
        .map(text -> before.map(first -> bash(first) + " && exec " + bash(text)).orElse(text))
        .map(
            text ->
                new ExecConfig(
                    asUser.apply(text),
                    stop.map(asUser),
                    grace,
                    passed,
                    health,
                    waits,
                    release,
                    ExecProgram.of(before.or(() -> command).orElseThrow())));
  }

  private static String user(String name) {
    if (!name.matches("[A-Za-z_][\\w.-]*")) {
      throw new IllegalArgumentException("must be the name of a user");
    }
    return name;
  }

  /**
   * Unlike su and runuser, setpriv leaves no process between Marmot's signals and the application.
   * Root takes its tools from the system's directories, since that user may control one of PATH.
   */
  private static String as(String user, String command) {
    return "HOME=~%1$s USER=%1$s LOGNAME=%1$s exec \"$(command -pv setpriv || printf setpriv)\" --reuid=%1$s --regid=\"$(\"$(command -pv id || printf id)\" -g %1$s)\" --init-groups --inh-caps=-all %2$s"
        .formatted(user, bash(command));
  }

  private static String bash(String command) {
    return "bash --norc -c '" + command.replace("'", "'\\''") + "'";
  }

  private static Duration parseGrace(String text) {
    Duration grace = Durations.parse(text);
    if (grace.compareTo(LONGEST_GRACE) > 0) {
      throw new IllegalArgumentException("must be at most 1h");
    }
    return grace;
  }

  private static Set<String> names(String text) {
    List<String> names = Lists.parse(text);
    if (!names.stream().allMatch(name -> name.matches("[A-Za-z_]\\w*"))) {
      throw new IllegalArgumentException("must be names of variables, separated by commas");
    }
    return Set.copyOf(names);
  }

  /** Without the commands. */
  @Override
  public String toString() {
    return "ExecConfig[grace=%s, passed=%s]".formatted(grace, passed);
  }
}
