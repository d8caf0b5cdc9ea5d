package dev.marmot.node.exec;

import dev.marmot.node.config.ExecConfig;
import dev.marmot.node.config.HealthConfig;
import dev.marmot.raft.NodeId;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The command line of the application, and the environment in which it starts. Thread-safe. */
public final class ApplicationCommand {
  private static final List<String> TOOLS = List.of("bash", "setsid", "grep");
  private static final String STOP_SECONDS = "MARMOT_STOP_SECONDS";

  /**
   * Waits for the command on its input, so that nothing runs before the watchdog does. Then it
   * undoes the launcher's umask and, where env can, the signal mask that the JVM leaves behind.
   */
  private static final String GATE =
      """
      IFS= read -r -d '' command || exit
      [[ -z $1 ]] || umask "$1"
      set -- bash --norc -c "$command"
      if env --default-signal true 2>/dev/null; then set -- env --default-signal "$@"; fi
      exec "$@" </dev/null""";

  private final ExecConfig config;
  private final NodeId self;
  private final Map<String, String> variables;
  private final Optional<Path> cgroup;
  private final ApplicationOutput output;

  /**
   * Checks that this system can supervise an application.
   *
   * @param variables tell the application where its data is
   * @throws IllegalStateException if it cannot
   */
  public ApplicationCommand(ExecConfig config, NodeId self, Map<String, String> variables) {
    this(config, self, variables, Cgroup.own());
  }

  /**
   * @param cgroup below which each run gets its own; empty to use a subreaper
   */
  ApplicationCommand(
      ExecConfig config, NodeId self, Map<String, String> variables, Optional<Path> cgroup) {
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
    Optional<ProcessSet> confined =
        cgroup.isPresent() ? Cgroup.start(cgroup.get(), gate(term, marker)) : Optional.empty();
    return confined.isPresent() ? confined.get() : ProcessTree.start(() -> gate(term, marker));
  }

  /** Starts the command of {@code --exec-stop}, if there is one. */
  Optional<Process> startStopCommand(long term, Duration grace) throws IOException {
    if (config.stop().isEmpty()) {
      return Optional.empty();
    }
    Process gate = gate(term, Map.of(STOP_SECONDS, Long.toString(grace.toSeconds()))).start();
    send(gate, config.stop().get());
    return Optional.of(gate);
  }

  /** The watchdog needs the application's environment only for the stop command. */
  void prepareWatchdog(Map<String, String> environment, long term) {
    if (config.stop().isPresent()) {
      prepare(environment, term);
      environment.putAll(Map.of("MARMOT_STOP_COMMAND", config.stop().get(), STOP_SECONDS, "0"));
    } else {
      environment.keySet().retainAll(Set.of("PATH"));
    }
  }

  private ProcessBuilder gate(long term, Map<String, String> further) {
    String umask = System.getenv().getOrDefault("MARMOT_UMASK", "");
    ProcessBuilder builder =
        new ProcessBuilder("setsid", "bash", "--norc", "-c", GATE, "marmot-exec", umask)
            .redirectOutput(output.redirect(false))
            .redirectError(output.redirect(true));
    prepare(builder.environment(), term);
    builder.environment().putAll(further);
    return builder;
  }

  /** The database or the directory of the application. */
  Path data() {
    return Path.of(
        variables.getOrDefault("MARMOT_DATA_DIR", variables.getOrDefault("MARMOT_DB_PATH", "")));
  }

  /** Turns Marmot's environment into the application's. */
  void prepare(Map<String, String> environment, long term) {
    String locale = environment.remove("MARMOT_LC_ALL"); // what the launcher replaced
    if (locale != null) {
      environment.compute("LC_ALL", (name, launchers) -> locale.isEmpty() ? null : locale);
    }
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
