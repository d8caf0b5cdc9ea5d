package dev.marmot.node.failover.exec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds listening sockets and their processes in {@code /proc}; see proc_net(5) and
 * proc_pid_fdinfo(5). A socket is named as a descriptor's link shows it. Only root sees the
 * descriptors of other users. Stateless.
 */
final class Listeners {
  private static final Logger log = LoggerFactory.getLogger(Listeners.class);
  private static final String TCP_LISTEN = "0A";
  private static final String UNIX_ACCEPTS = "00010000";
  private static final int O_ACCMODE = 03;
  private static final int O_APPEND = 02000;

  private Listeners() {}

  /** The sockets that listen on a TCP port of this process's network. */
  static Set<String> onPort(int port) {
    String suffix = ":%04X".formatted(port);
    return tcp(ProcessHandle.current().pid()).stream()
        .filter(row -> row.get(1).endsWith(suffix))
        .map(row -> socket(row.get(9)))
        .collect(Collectors.toSet());
  }

  /** The TCP and Unix sockets on which a process listens, in whatever network it is. */
  static Set<String> of(long pid) {
    Map<String, Path> open = descriptors(pid);
    return Stream.concat(
            tcp(pid).stream().map(row -> row.get(9)),
            table(pid, "unix").stream()
                .filter(row -> row.get(3).equals(UNIX_ACCEPTS))
                .map(row -> row.get(6)))
        .map(Listeners::socket)
        .filter(open::containsKey)
        .collect(Collectors.toSet());
  }

  /**
   * Whether a process that listens on the port has the database, or a file below the directory,
   * open for writing. A log that it appends to does not count.
   */
  static boolean writes(int port, Path data) {
    Set<String> sockets = onPort(port);
    Path real = realPath(data);
    return !sockets.isEmpty()
        && ProcessHandle.allProcesses()
            .filter(process -> !process.equals(ProcessHandle.current()))
            .map(process -> descriptors(process.pid()))
            .filter(open -> sockets.stream().anyMatch(open::containsKey))
            .flatMap(open -> open.entrySet().stream())
            .anyMatch(
                file -> Path.of(file.getKey()).startsWith(real) && isWritable(file.getValue()));
  }

  private static boolean isWritable(Path fdinfo) {
    return ProcessTable.read(fdinfo)
        .lines()
        .filter(line -> line.startsWith("flags:"))
        .map(line -> Long.parseLong(line.substring("flags:".length()).strip(), 8))
        .anyMatch(flags -> (flags & O_ACCMODE) != 0 && (flags & O_APPEND) == 0);
  }

  private static Path realPath(Path path) {
    try {
      return path.toRealPath();
    } catch (IOException e) { // a database need not exist yet
      return path.toAbsolutePath();
    }
  }

  /** What a process has open, each with its file in {@code fdinfo}. */
  private static Map<String, Path> descriptors(long pid) {
    Path process = Path.of("/proc/" + pid);
    Map<String, Path> open = new HashMap<>();
    String[] numbers = process.resolve("fd").toFile().list();
    for (String number : numbers == null ? new String[0] : numbers) {
      try {
        open.put(
            Files.readSymbolicLink(process.resolve("fd/" + number)).toString(),
            process.resolve("fdinfo/" + number));
      } catch (IOException e) {
        log.atTrace().setCause(e).log("a descriptor has just been closed");
      }
    }
    return open;
  }

  private static List<List<String>> tcp(long pid) {
    return Stream.of("tcp", "tcp6")
        .flatMap(name -> table(pid, name).stream())
        .filter(row -> row.get(3).equals(TCP_LISTEN))
        .toList();
  }

  private static List<List<String>> table(long pid, String name) {
    return ProcessTable.read(pid, "net/" + name)
        .lines()
        .skip(1)
        .map(line -> List.of(line.strip().split(" +", -1)))
        .filter(row -> row.size() > 6) // the name of a Unix socket may have a line break
        .toList();
  }

  private static String socket(String inode) {
    return "socket:[" + inode + "]";
  }
}
