package dev.marmot.node.failover.exec;

import dev.marmot.node.config.Address;
import dev.marmot.node.config.ExecConfig;
import dev.marmot.node.config.HealthConfig;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.raft.NodeId;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The command line of the application, and the environment in which it starts. Thread-safe. */
public final class ApplicationCommand {
  /** The PATH of root's command, where the launcher has changed its order. */
  public static final String GIVEN_PATH = "MARMOT_GIVEN_PATH";

  private static final Logger log = LoggerFactory.getLogger(ApplicationCommand.class);
  private static final List<String> TOOLS = List.of("bash", "setsid", "grep");
  private static final String STOP_SECONDS = "MARMOT_STOP_SECONDS";

  /**
   * Waits for the command on its input, so that nothing runs before the watchdog does. Then it
   * undoes the launcher's umask and order of PATH and, where env can, the signal mask that the JVM
   * leaves behind.
   */
  private static final String GATE =
      """
      IFS= read -r -d '' command || exit
      [[ -z $1 ]] || umask "$1"
      given=${2:-$PATH}
      set -- "$BASH" --norc -c "$command"
      if env --default-signal true 2>/dev/null; then set -- "$(type -P env)" --default-signal "$@"; fi
      PATH=$given
      exec "$@" </dev/null""";

  private final ExecConfig config;
  private final NodeId self;
  private final Map<String, String> variables;
  private final Optional<Path> cgroup;
  private final ApplicationOutput output;

  /** Has Marmot's process id and the term, from a start until the stop command has succeeded. */
  private final Path stopDue;

  /**
   * Checks that this system can supervise an application.
   *
   * @throws IllegalStateException if it cannot
   */
  public ApplicationCommand(ExecConfig config, NodeConfig node) {
    this(
        config,
        node.self(),
        Map.of(
            node.replicatesDirectory() ? "MARMOT_DATA_DIR" : "MARMOT_DB_PATH",
            node.database().toString()),
        Cgroup.own(),
        node.raft().directory().resolve("application-stop-due"));
  }

  /**
   * @param variables tell the application where its data is
   * @param cgroup below which each run gets its own; empty to use a subreaper
   */
  ApplicationCommand(
      ExecConfig config,
      NodeId self,
      Map<String, String> variables,
      Optional<Path> cgroup,
      Path stopDue) {
    this.stopDue = stopDue;
    this.cgroup = cgroup;
    this.output = new ApplicationOutput(self);
    this.config = config;
    this.self = self;
    this.variables = Map.copyOf(variables);
    List<String> missing = new ArrayList<>(TOOLS.stream().filter(tool -> !isOnPath(tool)).toList());
    if (!ProcessTable.isAvailable()) {
      missing.add("/proc/uptime");
    }
    if (!missing.isEmpty()) {
      throw new IllegalStateException(
          "cannot use --exec: this system lacks %s; run Marmot on Linux with bash, util-linux and grep, or start the application separately"
              .formatted(String.join(", ", missing)));
    }
  }

  private static boolean isOnPath(String tool) {
    return Stream.of(System.getenv().getOrDefault("PATH", "/usr/bin:/bin").split(":", -1))
        .anyMatch(folder -> Files.isExecutable(Path.of(folder, tool)));
  }

  /** What this node has learned about the program at the address of its application. */
  KnownWebServer webServer(Optional<Address> address) {
    return new KnownWebServer(
        stopDue.resolveSibling("application-web-server"), address + " " + config.command());
  }

  ApplicationOutput output() {
    return output;
  }

  NodeId self() {
    return self;
  }

  Optional<HealthConfig> health() {
    return config.health();
  }

  Duration grace(boolean healthy) {
    return config.grace(healthy);
  }

  /**
   * Starts a process that leads a new session, and waits for {@link #open}.
   *
   * @param marker further variables
   */
  ProcessSet startGate(long term, Map<String, String> marker)
      throws IOException, InterruptedException {
    if (config.stop().isPresent()) {
      Files.writeString(stopDue, ProcessHandle.current().pid() + " " + term);
    }
    Optional<ProcessSet> confined =
        cgroup.isPresent()
            ? Cgroup.start(cgroup.get(), recordedGate(term, marker))
            : Optional.empty();
    return confined.isPresent()
        ? confined.get()
        : ProcessTree.start(() -> recordedGate(term, marker));
  }

  /** Starts the command of {@code --exec-stop}, if there is one. */
  Optional<Process> startStopCommand(long term, Duration grace) throws IOException {
    if (config.stop().isEmpty()) {
      return Optional.empty();
    }
    Process gate =
        recordedGate(term, Map.of(STOP_SECONDS, Long.toString(grace.toSeconds()))).start();
    send(gate, config.stop().get());
    return Optional.of(gate);
  }

  /** The stop command has succeeded. */
  void stopped() throws IOException {
    Files.deleteIfExists(stopDue);
  }

  /**
   * Runs the stop command if Marmot was killed together with its watchdog, as systemd does after a
   * crash. A container would otherwise outlive its term.
   */
  public void stopAbandoned() {
    Matcher due = Pattern.compile("(\\d{1,9}) (\\d{1,18})").matcher(ProcessTable.read(stopDue));
    if (!due.matches() || config.stop().isEmpty()) {
      return;
    }
    long owner = Long.parseLong(due.group(1));
    if (owner != ProcessHandle.current().pid() && ProcessTable.lives(owner)) {
      return;
    }
    log.atWarn().log("running --exec-stop for the application of a node that was killed");
    try {
      runStopCommand(Long.parseLong(due.group(2)));
      stopped();
    } catch (IOException e) {
      log.atWarn()
          .addKeyValue("reason", e.getMessage())
          .log("the command of --exec-stop failed; check that the application has stopped");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void runStopCommand(long term) throws IOException, InterruptedException {
    Process stop =
        gate(term, Map.of(STOP_SECONDS, "0"))
            .redirectOutput(Redirect.INHERIT)
            .redirectError(Redirect.INHERIT)
            .start();
    send(stop, config.stop().orElseThrow());
    if (!stop.waitFor(Watchdog.STOP_COMMAND_SECONDS, TimeUnit.SECONDS)) {
      stop.descendants().forEach(ProcessHandle::destroyForcibly);
      stop.destroyForcibly();
      throw new IOException("it did not finish in time");
    } else if (stop.exitValue() != 0) {
      throw new IOException("it exited with code " + stop.exitValue());
    }
  }

  /** The watchdog needs the application's environment only for the stop command. */
  void prepareWatchdog(Map<String, String> environment, long term) {
    if (config.stop().isPresent()) {
      prepare(environment, term);
      environment.putAll(
          Map.of(
              "MARMOT_STOP_COMMAND",
              config.stop().get(),
              STOP_SECONDS,
              "0",
              "MARMOT_STOP_DUE",
              stopDue.toString(),
              GIVEN_PATH,
              givenPath()));
    } else {
      environment.keySet().retainAll(Set.of("PATH"));
    }
  }

  private static String givenPath() {
    return System.getenv().getOrDefault(GIVEN_PATH, "");
  }

  private ProcessBuilder gate(long term, Map<String, String> further) {
    String umask = System.getenv().getOrDefault("MARMOT_UMASK", "");
    ProcessBuilder builder =
        new ProcessBuilder(
            "setsid", "bash", "--norc", "-c", GATE, "marmot-exec", umask, givenPath());
    prepare(builder.environment(), term);
    builder.environment().putAll(further);
    return builder;
  }

  private ProcessBuilder recordedGate(long term, Map<String, String> further) {
    return gate(term, further)
        .redirectOutput(output.redirect(false))
        .redirectError(output.redirect(true));
  }

  /** The database or the directory of the application. */
  Path data() {
    return Path.of(
        variables.getOrDefault("MARMOT_DATA_DIR", variables.getOrDefault("MARMOT_DB_PATH", "")));
  }

  /**
   * Gives an environment the locale and the limits of malloc back that the launcher has replaced.
   */
  public static void restore(Map<String, String> environment) {
    if (environment.remove("MARMOT_MALLOC") != null) {
      environment.remove("MALLOC_MMAP_THRESHOLD_");
      environment.remove("MALLOC_TRIM_THRESHOLD_");
    }
    String locale = environment.remove("MARMOT_LC_ALL");
    if (locale != null) {
      environment.compute("LC_ALL", (name, launchers) -> locale.isEmpty() ? null : locale);
    }
  }

  /** Turns Marmot's environment into the application's. */
  void prepare(Map<String, String> environment, long term) {
    restore(environment);
    environment
        .keySet()
        .removeIf(
            name ->
                (name.equals("AUTH_KEY") || name.startsWith("MARMOT_"))
                    && !config.passed().contains(name));
    environment.putAll(variables);
    environment.put("MARMOT_NODE_ID", Integer.toString(self.value()));
    environment.put("MARMOT_TERM", Long.toString(term));
  }

  /** Lets the gate become the application. */
  void open(Process gate) throws IOException {
    send(gate, config.command());
  }

  private static void send(Process gate, String command) throws IOException {
    try (OutputStream input = gate.getOutputStream()) {
      input.write((command + '\0').getBytes(StandardCharsets.UTF_8));
    }
  }
}
