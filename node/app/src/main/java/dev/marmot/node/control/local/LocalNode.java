package dev.marmot.node.control.local;

import dev.marmot.node.config.Address;
import dev.marmot.node.config.AuthKey;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.control.api.PaneClient;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** One node: a process of its own, which may be ended and started again. Thread-safe. */
public final class LocalNode implements AutoCloseable {
  private static final int LOG_LINES_SHOWN = 15;
  private static final int STOP_SECONDS = 10;

  private final int id;
  private final LocalFolder folder;
  private final Address pane;
  private final List<String> command;
  private final PaneClient client;
  private volatile Process process;

  private LocalNode(
      int id, LocalFolder folder, Address pane, List<String> command, PaneClient client)
      throws IOException {
    this.id = id;
    this.folder = folder;
    this.pane = pane;
    this.command = command;
    this.client = client;
    this.process = launch();
  }

  /**
   * Starts it.
   *
   * @param program how to start a {@code marmot} process, without its arguments
   * @param options more options of {@code marmot run}, among them how it gets into the cluster
   */
  static LocalNode start(
      LocalFolder folder, int id, List<String> program, List<String> options, LocalPorts ports)
      throws IOException {
    Address pane = ports.pane(id);
    List<String> command = new ArrayList<>(program);
    command.addAll(
        List.of(
            "run",
            "--node-id=" + id,
            "--raft-path=" + folder.nodeDirectory(id).resolve("raft"),
            "--bind=" + ports.raft(id),
            "--bind-pane=" + pane,
            "--cluster=local"));
    if (options.stream().noneMatch(option -> option.startsWith("--data-dir="))) {
      command.add("--db-path=" + folder.database(id));
    }
    command.addAll(options);
    PaneClient client = PaneClient.open(pane, AuthKey.NONE);
    try {
      return new LocalNode(id, folder, pane, command, client);
    } catch (IOException | RuntimeException e) {
      client.close();
      throw e;
    }
  }

  private Process launch() throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command);
    // These panes are on loopback; key and options of the caller's cluster are not theirs.
    builder.environment().remove("AUTH_KEY");
    builder.environment().keySet().removeIf(name -> name.startsWith("MARMOT_"));
    File log = folder.log(id).toFile();
    builder.redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.appendTo(log));
    return builder.start();
  }

  /** Ends it as a power failure does; returns when it is gone. */
  public void kill() throws InterruptedException {
    process.destroyForcibly().waitFor();
  }

  /** Freezes or thaws the process. Its connections stay open, as after a power cut. */
  public void freeze(boolean frozen) throws IOException, InterruptedException {
    String command = "kill -s " + (frozen ? "STOP " : "CONT ") + process.pid();
    int code = new ProcessBuilder("sh", "-c", command).inheritIO().start().waitFor();
    if (code != 0) {
      throw new IOException(
          "cannot signal node n%d: `%s` exited with code %d".formatted(id, command, code));
    }
  }

  /** Starts it again, with its files. */
  public void startAgain() throws IOException {
    process = launch();
  }

  public int id() {
    return id;
  }

  public Address pane() {
    return pane;
  }

  public PaneClient client() {
    return client;
  }

  public Process process() {
    return process;
  }

  /** Processor time that it has taken since its start. */
  public Duration processorTime() {
    return process.info().totalCpuDuration().orElse(Duration.ZERO);
  }

  /** The end of what the node logged, to explain why it is not there. */
  List<String> logTail() throws IOException {
    List<String> lines = Files.readAllLines(folder.log(id));
    return lines.subList(Math.max(0, lines.size() - LOG_LINES_SHOWN), lines.size());
  }

  @Override
  public void close() {
    client.close();
    process.destroy();
    try {
      if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
        process.destroyForcibly();
      }
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }
}
