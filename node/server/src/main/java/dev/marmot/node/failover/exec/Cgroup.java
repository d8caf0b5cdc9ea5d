package dev.marmot.node.failover.exec;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The processes in a cgroup (version 2) that Marmot has made below its own. Thread-safe. */
record Cgroup(Path directory, Process child) implements ProcessSet {
  private static final Logger log = LoggerFactory.getLogger(Cgroup.class);
  private static final String FREEZE = "cgroup.freeze";
  private static final String PROCESSES = "cgroup.procs";
  private static final int REMOVAL_ATTEMPTS = 100;
  private static final long REMOVAL_POLL_NANOS = 10_000_000;

  /** The directory of this process's cgroup, if it may write there. */
  static Optional<Path> own() {
    long self = ProcessHandle.current().pid();
    return ProcessTable.read(self, "cgroup")
        .lines()
        .filter(line -> line.startsWith("0::/") && !line.startsWith("0::/.."))
        .map(line -> Path.of(line.substring("0::".length())))
        .flatMap(cgroup -> mounted(cgroup, ProcessTable.read(self, "mountinfo")))
        .filter(path -> Files.isWritable(path.resolve(PROCESSES)))
        .findFirst();
  }

  /** The fourth field of a mount is its root within the hierarchy, and the fifth its place. */
  private static Stream<Path> mounted(Path cgroup, String mounts) {
    return mounts
        .lines()
        .filter(line -> line.contains(" - cgroup2 "))
        .map(line -> line.split(" ", -1))
        .filter(mount -> cgroup.startsWith(mount[3]))
        .map(mount -> Path.of(mount[4]).resolve(Path.of(mount[3]).relativize(cgroup)));
  }

  /** Starts the gate in a new cgroup; empty if the system refuses one, or cannot freeze it. */
  static Optional<ProcessSet> start(Path parent, ProcessBuilder gate) throws IOException {
    Process child = gate.start();
    Optional<Path> made = Optional.empty();
    try {
      String prefix =
          "marmot-" + Files.getAttribute(Path.of("/proc/self/ns/pid"), "unix:ino") + "-";
      removeAbandoned(parent, prefix);
      Path directory =
          parent.resolve(prefix + ProcessHandle.current().pid() + "-" + UUID.randomUUID());
      made = Optional.of(Files.createDirectory(directory));
      // Despite Marmot's umask: runtimes look for their limits here, also under another user.
      Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
      write(directory.resolve(FREEZE), 0);
      write(directory.resolve(PROCESSES), child.pid());
      return Optional.of(new Cgroup(directory, child));
    } catch (IOException e) {
      log.atDebug().setCause(e).log("cannot make a cgroup for the application");
      child.destroyForcibly();
      made.ifPresent(Cgroup::remove);
      return Optional.empty();
    }
  }

  /** Those of a Marmot in this PID namespace that was killed together with its watchdog. */
  private static void removeAbandoned(Path parent, String prefix) {
    Pattern ours = Pattern.compile(prefix + "(\\d{1,9})-[-0-9a-f]{36}");
    for (Path cgroup : below(parent)) {
      Matcher name = ours.matcher(parent.relativize(cgroup).toString());
      if (name.matches() && !ProcessTable.lives(Long.parseLong(name.group(1)))) {
        remove(cgroup);
      }
    }
  }

  @Override
  public ProcessHandle leader() {
    return child.toHandle();
  }

  @Override
  public String address() {
    return directory.toString();
  }

  @Override
  public List<Long> pids() {
    return members(directory);
  }

  private static List<Long> members(Path cgroup) {
    List<Long> pids = new ArrayList<>(ProcessTable.pids(cgroup.resolve(PROCESSES)));
    below(cgroup).forEach(inner -> pids.addAll(members(inner)));
    return pids;
  }

  private static List<Path> below(Path cgroup) {
    File[] inner = cgroup.toFile().listFiles(File::isDirectory);
    return inner == null ? List.of() : Stream.of(inner).map(File::toPath).toList();
  }

  @Override
  public void pause(long deadlineNanos, Consumer<List<Long>> announce) {
    announce.accept(List.of());
    freeze(1);
    while (ProcessTable.read(directory.resolve("cgroup.events")).contains("frozen 0")
        && System.nanoTime() - deadlineNanos < 0) {
      LockSupport.parkNanos(PAUSE_POLL_NANOS);
    }
  }

  @Override
  public void resume() {
    freeze(0);
  }

  private void freeze(int value) {
    try {
      write(directory.resolve(FREEZE), value);
    } catch (IOException e) {
      if (!pids().isEmpty()) { // otherwise the run has ended, and its cgroup with it
        throw new UncheckedIOException("cannot pause or resume the application", e);
      }
    }
  }

  private static void write(Path file, long value) throws IOException {
    Files.writeString(file, Long.toString(value), StandardOpenOption.WRITE);
  }

  @Override
  public void close() {
    remove(directory);
  }

  private static void remove(Path cgroup) {
    below(cgroup).forEach(Cgroup::remove);
    for (int attempt = 0; !cgroup.toFile().delete() && Files.exists(cgroup); attempt++) {
      if (attempt == REMOVAL_ATTEMPTS) {
        log.atWarn()
            .addKeyValue("path", cgroup)
            .log("cannot remove the application's cgroup; stop its processes, then use rmdir");
        return;
      }
      ProcessTable.handles(members(cgroup)).forEach(ProcessHandle::destroyForcibly);
      LockSupport.parkNanos(REMOVAL_POLL_NANOS); // a process takes a moment to die
    }
  }
}
