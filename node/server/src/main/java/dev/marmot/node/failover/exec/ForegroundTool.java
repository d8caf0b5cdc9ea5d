package dev.marmot.node.failover.exec;

import dev.marmot.node.common.runtime.Signals;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Runs a user's program on this process's terminal. The signals that would end this process go to
 * the program and all that it has started instead. Used once.
 */
public final class ForegroundTool {
  private static final String MARKER = "MARMOT_TOOL_RUN";
  private static final long POLL_MILLIS = 50;

  private final String run = UUID.randomUUID().toString();
  private final BlockingQueue<Signal> signals = new LinkedBlockingQueue<>();
  private final Set<ProcessHandle> processes = new LinkedHashSet<>();
  private volatile boolean ended;

  /** What asks a process to end. */
  public enum Signal {
    HUP(129),
    INT(130),
    TERM(143);

    private final int exitCode;

    Signal(int exitCode) {
      this.exitCode = exitCode;
    }

    public int exitCode() {
      return exitCode;
    }
  }

  /**
   * Immutable.
   *
   * @param signal the first that this process got meanwhile
   */
  public record Outcome(int exitCode, Optional<Signal> signal) {}

  /**
   * Returns when the program has exited, and after a signal also all that it has started. From then
   * on a signal ends this process again.
   *
   * @param passing is told of each signal
   */
  public Outcome run(List<String> command, String umask, Consumer<Signal> passing)
      throws InterruptedException {
    for (Signal signal : Signal.values()) {
      Signals.replace(signal.name(), () -> receive(signal));
    }
    try {
      return await(prepare(command, umask).start(), passing);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot run " + command.get(0) + ": " + e.getMessage(), e);
    } finally {
      ended = true;
    }
  }

  private void receive(Signal signal) {
    if (ended) {
      Runtime.getRuntime().exit(signal.exitCode());
    }
    signals.add(signal);
  }

  /** The program gets back what the launcher has changed: the umask, PATH and other variables. */
  private ProcessBuilder prepare(List<String> command, String umask) {
    ProcessBuilder tool =
        shell("[ -z \"$1\" ] || umask \"$1\"; shift; exec \"$@\"", umask, command);
    Map<String, String> environment = tool.environment();
    Optional.ofNullable(environment.remove(ApplicationCommand.GIVEN_PATH))
        .ifPresent(path -> environment.put("PATH", path));
    ApplicationCommand.restore(environment);
    environment.put(MARKER, run);
    return tool.inheritIO();
  }

  private static ProcessBuilder shell(String script, String first, List<String> others) {
    List<String> line = new ArrayList<>(List.of("/bin/sh", "-c", script, "marmot", first));
    line.addAll(others);
    return new ProcessBuilder(line);
  }

  private Outcome await(Process tool, Consumer<Signal> passing)
      throws IOException, InterruptedException {
    processes.add(tool.toHandle());
    Optional<Signal> first = Optional.empty();
    boolean running = true;
    while (running) {
      // One more wait follows the exit, because Ctrl-C can end the tool before its signal is here.
      running = first.isEmpty() ? tool.isAlive() : !living().isEmpty();
      Signal signal = signals.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
      if (signal != null) {
        first = first.or(() -> Optional.of(signal));
        running = true;
        // Fails for a process that has just exited. The tool is first, so it starts no next step.
        shell("kill -s \"$@\"", signal.name(), living())
            .redirectError(Redirect.DISCARD)
            .start()
            .waitFor();
        passing.accept(signal);
      }
    }
    return new Outcome(tool.waitFor(), first);
  }

  /** Their ids. The marker finds those whose parent has exited. */
  private List<String> living() {
    processes.addAll(
        ProcessTable.matching(pid -> ProcessTable.hasVariable(pid, MARKER + "=" + run)));
    processes.addAll(
        processes.stream()
            .filter(ProcessHandle::isAlive)
            .flatMap(ProcessHandle::descendants)
            .toList());
    processes.removeIf(
        process ->
            !process.isAlive()
                || (ProcessTable.isAvailable() && !ProcessTable.lives(process.pid())));
    return processes.stream().map(process -> Long.toString(process.pid())).toList();
  }
}
