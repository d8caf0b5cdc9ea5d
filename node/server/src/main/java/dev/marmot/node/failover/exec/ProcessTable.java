package dev.marmot.node.failover.exec;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/** Reads Linux's {@code /proc}. Stateless. */
final class ProcessTable {
  private static final Path PROC = Path.of("/proc");
  private static final Path UPTIME = PROC.resolve("uptime");

  private static final boolean LISTS_CHILDREN = Files.exists(PROC.resolve("thread-self/children"));

  private ProcessTable() {}

  static boolean isAvailable() {
    return Files.isReadable(UPTIME);
  }

  /** A monotonic clock that a shell can read too, rounded down to a hundredth of a second. */
  static Duration uptime() {
    try {
      String text = Files.readString(UPTIME);
      return Duration.ofMillis(
          10 * Long.parseLong(text.substring(0, text.indexOf(' ')).replace(".", "")));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The processes that pass a test. */
  static List<ProcessHandle> matching(LongPredicate test) {
    return ProcessHandle.allProcesses().filter(process -> test.test(process.pid())).toList();
  }

  /** False for a zombie, which stays in its group for ever if process 1 does not reap it. */
  static boolean livesInGroup(long pid, long group) {
    String stat = read(pid, "stat");
    String[] fields = stat.substring(stat.lastIndexOf(')') + 1).strip().split(" ", 4);
    return fields.length == 4
        && !fields[0].matches("[ZX]")
        && fields[2].equals(Long.toString(group));
  }

  /** Whether the process started with this {@code NAME=VALUE}. */
  static boolean hasVariable(long pid, String assignment) {
    return ('\0' + read(pid, "environ")).contains('\0' + assignment + '\0');
  }

  static List<ProcessHandle> handles(List<Long> pids) {
    return pids.stream().flatMap(pid -> ProcessHandle.of(pid).stream()).toList();
  }

  /** Whether one of its threads has not exited. */
  static boolean lives(long pid) {
    return threads(pid).anyMatch(thread -> !isInState(thread, "ZX"));
  }

  /** Whether each of its threads is stopped or has exited. */
  static boolean standsStill(long pid) {
    return threads(pid).allMatch(thread -> isInState(thread, "TtZX"));
  }

  private static boolean isInState(Path thread, String states) {
    String stat = read(thread.resolve("stat"));
    return states.indexOf(stat.isEmpty() ? 'X' : stat.charAt(stat.lastIndexOf(')') + 2)) >= 0;
  }

  static List<Long> children(long pid) {
    return LISTS_CHILDREN
        ? threads(pid).flatMap(thread -> pids(thread.resolve("children")).stream()).toList()
        : ProcessHandle.of(pid).stream()
            .flatMap(ProcessHandle::children)
            .map(ProcessHandle::pid)
            .toList();
  }

  private static Stream<Path> threads(long pid) {
    Path tasks = PROC.resolve(pid + "/task");
    String[] names = tasks.toFile().list();
    return names == null ? Stream.empty() : Stream.of(names).map(tasks::resolve);
  }

  /** Those that a file lists. It shows 0 for a process of another PID namespace. */
  static List<Long> pids(Path file) {
    return read(file).replace(' ', '\n').lines().map(Long::valueOf).filter(pid -> pid > 0).toList();
  }

  static String read(long pid, String file) {
    return read(PROC.resolve(pid + "/" + file));
  }

  /** A file of a process or a cgroup; empty once that is gone. */
  static String read(Path file) {
    try {
      return Files.readString(file, StandardCharsets.ISO_8859_1);
    } catch (IOException e) { // the process has exited, or belongs to another user
      return "";
    }
  }
}
