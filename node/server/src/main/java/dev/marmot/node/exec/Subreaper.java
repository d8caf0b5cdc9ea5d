package dev.marmot.node.exec;

import dev.marmot.libc.CFunction;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A shell that starts the application and inherits its orphans, so that they remain its descendants
 * even after Marmot has died. A shell cannot call prctl(2). The attribute survives execve(2), so a
 * short-lived JVM sets it and then becomes the shell. Stateless.
 */
public final class Subreaper {
  /** Variables that are for the application alone travel under another name. */
  private static final String WITHHELD = "MARMOT_.*|JAVA_TOOL_OPTIONS|(JDK)?_JAVA_OPTIONS";

  /** Stays until it has no children. It waits with read, because sleep would be a child. */
  private static final String SCRIPT =
      """
      for _name in "${!MARMOT_KEPT_@}"; do export "${_name#MARMOT_KEPT_}=${!_name}"; unset "$_name"; done
      trap : HUP INT QUIT TERM USR1 USR2
      exec 3>&2 2>/dev/null
      "$@" 2>&3 3>&-
      code=$?
      while read -r -d ' ' _ </proc/$$/task/$$/children; do read -r -t 0.01 _ <>/proc/$$/fd/0; done
      exit $code\
      """;

  private static final int PR_SET_CHILD_SUBREAPER = 36;
  private static final int F_SETFD = 2;
  private static final int FD_CLOEXEC = 1;

  private Subreaper() {}

  /** Becomes the command, as a subreaper. */
  public static void main(String[] command) throws IOException {
    int result = CFunction.PRCTL.call(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
    if (result == 0) {
      Stream.of(Objects.requireNonNull(new File("/proc/self/fd").list()))
          .map(Integer::valueOf)
          .filter(descriptor -> descriptor > 2)
          .forEach(descriptor -> CFunction.FCNTL.call(descriptor, F_SETFD, FD_CLOEXEC));
      result = CFunction.EXECVP.call(command[0], command);
    }
    throw new IOException("cannot start a subreaper: " + CFunction.describe(-result));
  }

  /**
   * Starts the shell in a session of its own, with the gate as its child.
   *
   * @param launcher {@link #launcher}, or empty for a shell that inherits no orphans
   */
  public static Process start(List<String> launcher, ProcessBuilder gate) throws IOException {
    List<String> command = new ArrayList<>(List.of("setsid"));
    command.addAll(launcher);
    command.addAll(List.of("bash", "--norc", "-c", SCRIPT, "marmot-reaper"));
    command.addAll(gate.command());
    Map<String, String> environment = gate.environment();
    for (String name : List.copyOf(environment.keySet())) {
      if (name.matches(WITHHELD)) {
        environment.put("MARMOT_KEPT_" + name, environment.remove(name));
      }
    }
    return gate.command(command).start();
  }

  /** The command line that runs {@link #main}. */
  public static List<String> launcher() {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "-Xmx16m",
            "-Xrs",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-XX:-UsePerfData",
            "--enable-native-access=ALL-UNNAMED"));
    String classPath =
        Stream.of(Subreaper.class, CFunction.class)
            .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
            .map(location -> URI.create(location.toString()).getSchemeSpecificPart())
            .distinct()
            .collect(Collectors.joining(File.pathSeparator));
    command.addAll(List.of("-cp", classPath, Subreaper.class.getName()));
    return command;
  }
}
