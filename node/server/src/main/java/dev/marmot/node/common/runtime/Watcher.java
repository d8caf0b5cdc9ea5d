package dev.marmot.node.common.runtime;

import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/** Starts Bash scripts that act when Marmot's process has ended. Stateless. */
public final class Watcher {
  private Watcher() {}

  /**
   * Returns once the script is out of reach of the signals that Marmot's process group gets, which
   * it shows by printing a line.
   *
   * @param name of the process, and with {@code .bash} of a resource beside the owner
   * @param environment turns Marmot's environment into the script's
   */
  public static Process start(
      Class<?> owner,
      String name,
      List<String> arguments,
      Consumer<Map<String, String>> environment)
      throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(
                "setsid", "bash", "--norc", "-c", "eval \"$MARMOT_WATCHDOG\"", "marmot-" + name)
            .redirectError(Redirect.INHERIT);
    builder.command().addAll(arguments);
    environment.accept(builder.environment());
    try (InputStream script = Objects.requireNonNull(owner.getResourceAsStream(name + ".bash"))) {
      builder
          .environment()
          .put("MARMOT_WATCHDOG", new String(script.readAllBytes(), StandardCharsets.UTF_8));
    }
    Process process = builder.start();
    try (InputStream ready = process.getInputStream()) {
      if (ready.read() < 0) {
        throw new IOException("the " + name + " exited at its start");
      }
    }
    return process;
  }

  /** Sends a line to the script; fails once that has closed its input. */
  public static void send(Process script, String line) throws IOException {
    script.getOutputStream().write((line + "\n").getBytes(StandardCharsets.US_ASCII));
    script.getOutputStream().flush();
  }
}
