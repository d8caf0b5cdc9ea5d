package dev.marmot.node.directory;

import dev.marmot.directory.Exclusions;
import dev.marmot.node.replication.lease.Lease;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the files that the application writes through mmap, which raises no event. Thread-safe. */
final class MappedFiles {
  private static final Logger log = LoggerFactory.getLogger(MappedFiles.class);
  private static final long FRESH_MILLIS = 10_000;

  /** Address, permissions, offset, device, inode and path, as proc(5) lists them. */
  private static final Pattern SHARED_WRITABLE = Pattern.compile("\\S+ .w.s \\S+ \\S+ \\S+ +(/.*)");

  private final Path root;
  private final Exclusions excluded;
  private List<String> found = List.of();
  private long lookAt;

  MappedFiles(Path root, Exclusions excluded) {
    this.root = root;
    this.excluded = excluded;
  }

  synchronized List<String> warnings() {
    if (Lease.now() >= lookAt) {
      lookAt = Lease.now() + FRESH_MILLIS;
      found =
          ProcessHandle.current()
              .descendants()
              .flatMap(process -> written(maps(process.pid())))
              .distinct()
              .sorted()
              .map(
                  path ->
                      "a failover can lose the last minute of %s: the application writes it through mmap"
                          .formatted(path))
              .toList();
    }
    return found;
  }

  private static String maps(long pid) {
    try {
      return new String(
          Files.readAllBytes(Path.of("/proc/" + pid + "/maps")), StandardCharsets.UTF_8);
    } catch (IOException e) {
      log.atDebug().setCause(e).log("a process has ended, or belongs to another user");
      return "";
    }
  }

  /** SQLite's index of a write-ahead log is mapped too, but holds no data. */
  Stream<String> written(String maps) {
    String top = root + "/";
    return maps.lines()
        .map(SHARED_WRITABLE::matcher)
        .filter(Matcher::matches)
        .map(line -> line.group(1))
        .filter(
            path -> path.startsWith(top) && !path.endsWith("-shm") && !path.endsWith(" (deleted)"))
        .map(path -> path.substring(top.length()))
        .filter(path -> !excluded.match(path));
  }
}
