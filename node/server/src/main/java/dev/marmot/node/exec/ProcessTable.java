package dev.marmot.node.exec;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.LongPredicate;

/** Reads Linux's {@code /proc}. Stateless. */
final class ProcessTable {
  private static final Path PROC = Path.of("/proc");
  private static final Path UPTIME = PROC.resolve("uptime");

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

  private static String read(long pid, String file) {
    try {
      return Files.readString(PROC.resolve(pid + "/" + file), StandardCharsets.ISO_8859_1);
    } catch (IOException e) { // the process has exited, or belongs to another user
      return "";
    }
  }
}
