package dev.marmot.node.failover.exec;

import dev.marmot.node.common.runtime.Watcher;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The process that runs {@code watchdog.bash} for one run of the application. Thread-safe. */
final class Watchdog {
  private static final Logger log = LoggerFactory.getLogger(Watchdog.class);
  private static final int EXPIRED = 3;
  static final long STOP_COMMAND_SECONDS = 15;
  private static final long EXIT_SECONDS = STOP_COMMAND_SECONDS + 2;

  private final Process process;

  private Watchdog(Process process) {
    this.process = process;
  }

  /**
   * Returns once the watchdog is out of reach of the signals that Marmot's process group gets.
   *
   * @param marker the {@code NAME=VALUE} that the application's descendants inherit
   * @param environment turns Marmot's environment into the watchdog's
   */
  static Watchdog start(
      ProcessSet processes, String marker, Consumer<Map<String, String>> environment)
      throws IOException {
    List<String> arguments =
        List.of(
            Long.toString(processes.leader().pid()),
            marker,
            processes.address(),
            Long.toString(STOP_COMMAND_SECONDS));
    return new Watchdog(Watcher.start(Watchdog.class, "watchdog", arguments, environment));
  }

  /** Replaces the deadline, a value of {@link ProcessTable#uptime}; empty for none. */
  void killAt(Optional<Duration> uptime) {
    send(uptime.map(time -> "until " + time.toMillis() / 10).orElse("forever"));
  }

  void signalGroup(String signal) {
    send("group " + signal);
  }

  void signalLeader(String signal) {
    send("leader " + signal);
  }

  /** Call before these processes are stopped, or the cgroup is frozen. */
  void pausing(List<Long> pids) {
    send(pids.stream().map(String::valueOf).collect(Collectors.joining(" ", "pausing ", "")));
  }

  void resumed() {
    send("resumed");
  }

  /** The stop command has succeeded, so the watchdog need not run it. */
  void stopped() {
    send("stopped");
  }

  /** Whether it has exited because its deadline passed. */
  boolean hasExpired() {
    return !process.isAlive() && process.exitValue() == EXPIRED;
  }

  boolean isAlive() {
    return process.isAlive();
  }

  CompletableFuture<Process> onExit() {
    return process.onExit();
  }

  /**
   * Has the watchdog kill what is left of the application, and waits for it to exit.
   *
   * @return whether it had done so already because its deadline passed
   */
  boolean finish() throws InterruptedException {
    try {
      process.getOutputStream().close();
    } catch (IOException e) {
      log.atDebug().setCause(e).log("the watchdog has exited");
    }
    if (!process.waitFor(EXIT_SECONDS, TimeUnit.SECONDS)) {
      process.destroyForcibly();
      return false;
    }
    return hasExpired();
  }

  private synchronized void send(String line) {
    try {
      Watcher.send(process, line);
    } catch (IOException e) { // the supervisor notices that through isAlive
      log.atDebug().setCause(e).log("the watchdog has exited");
    }
  }
}
