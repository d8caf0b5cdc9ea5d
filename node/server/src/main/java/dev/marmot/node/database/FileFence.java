package dev.marmot.node.database;

import dev.marmot.node.common.replica.WriteFence;
import dev.marmot.node.common.runtime.Watcher;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.sqlite.machine.store.StoppedWrites;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fences a database through a shell process, which outlives this one and then runs {@link Program}.
 * Confined to one thread at a time.
 *
 * <p>systemd kills that process together with the node. So a file in the Raft directory names the
 * process for which the fence is due, and the unit calls {@link #runIfDue}. A later process deletes
 * that file, which also cancels a fence that is late.
 */
public final class FileFence implements WriteFence {
  private static final Logger log = LoggerFactory.getLogger(FileFence.class);
  private static final long CLOSE_SECONDS = 10;

  private final NodeConfig config;
  private @Nullable Process watcher;
  private boolean cancelled;
  private boolean warned;

  public FileFence(NodeConfig config) {
    this.config = config;
  }

  /**
   * Takes the database, the message, the file that names a process, and that process's id. It needs
   * little of Marmot, and so starts quickly.
   */
  public static final class Program {
    private Program() {}

    public static void main(String[] arguments) {
      StoppedWrites.refuse(
          Path.of(arguments[0]),
          arguments[1],
          () -> owner(Path.of(arguments[2])).equals(arguments[3]));
    }

    /** Empty if no fence is due. */
    private static String owner(Path due) {
      try {
        return Files.readString(due);
      } catch (NoSuchFileException e) {
        return "";
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Fences the database of a primary that was killed. */
  public static void runIfDue(NodeConfig config) {
    String owner = Program.owner(due(config));
    if (!owner.isEmpty() && ProcessHandle.of(Long.parseLong(owner)).isEmpty()) {
      Program.main(arguments(config, owner).toArray(String[]::new));
    }
  }

  private static List<String> arguments(NodeConfig config, String owner) {
    return List.of(
        config.database().toAbsolutePath().toString(),
        WriteFence.message(config.self().value()),
        due(config).toAbsolutePath().toString(),
        owner);
  }

  private static Path due(NodeConfig config) {
    return config.raft().directory().resolve("fence-due");
  }

  @Override
  public boolean postpone(Duration time) {
    String seconds = BigDecimal.valueOf(time.toMillis(), 3).toString();
    if (watcher != null && send(watcher, seconds)) {
      return false;
    }
    boolean late = stopWatcher();
    cancelled = false;
    start(seconds);
    return late;
  }

  private static boolean send(Process to, String line) {
    try {
      Watcher.send(to, line);
      return true;
    } catch (IOException e) {
      log.atInfo().log("the watcher of the primary's file has acted or exited; starting another");
      return false;
    }
  }

  private void start(String seconds) {
    try {
      String self = Long.toString(ProcessHandle.current().pid());
      Files.writeString(due(config), self);
      List<String> command = new ArrayList<>(java());
      command.addAll(arguments(config, self));
      watcher = Watcher.start(FileFence.class, "fence", command, environment -> {});
      Watcher.send(watcher, seconds);
    } catch (IOException e) {
      (warned ? log.atDebug() : log.atWarn())
          .addKeyValue("reason", e.getMessage())
          .log(
              "cannot prepare to make the file refuse writes when this primary is killed; that needs bash, setsid and a writable Raft directory");
      warned = true;
    }
  }

  private static List<String> java() {
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-XX:+UseSerialGC",
        "-XX:TieredStopAtLevel=1",
        "--enable-native-access=ALL-UNNAMED",
        "-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir"),
        "-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider",
        "-Dslf4j.internal.verbosity=WARN",
        "-cp",
        System.getProperty("java.class.path"),
        Program.class.getName());
  }

  @Override
  public boolean cancel() {
    boolean watched = stopWatcher();
    if (!cancelled) {
      try {
        Files.deleteIfExists(due(config));
        cancelled = true;
      } catch (IOException e) {
        log.atDebug().setCause(e).log("cannot cancel the fence"); // the next call tries again
      }
    }
    return watched;
  }

  private boolean stopWatcher() {
    if (watcher == null) {
      return false;
    }
    var unused = watcher.destroyForcibly().onExit().join();
    watcher = null;
    return true;
  }

  @Override
  public void close() {
    try {
      if (watcher != null) {
        watcher.getOutputStream().close();
        var unused = watcher.waitFor(CLOSE_SECONDS, TimeUnit.SECONDS); // else it goes on alone
      }
    } catch (IOException e) {
      log.atDebug().setCause(e).log("the watcher has acted already");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
