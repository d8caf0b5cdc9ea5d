package dev.marmot.node.directory;

import dev.marmot.directory.Exclusions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the files that the application writes through mmap, which raises no event. Confined to the
 * directory's thread.
 */
final class MappedFiles {
  private static final Logger log = LoggerFactory.getLogger(MappedFiles.class);

  /** A search is repeated after so many times its duration, which bounds its share of the time. */
  private static final int SPACING = 50;

  private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Address, permissions, offset, device, inode and path, as proc(5) lists them. */
  private static final Pattern SHARED_WRITABLE = Pattern.compile("\\S+ .w.s \\S+ \\S+ \\S+ +(/.*)");

  private final Path root;
  private final Exclusions excluded;
  private Set<String> found = Set.of();
  private long searchAt = System.nanoTime();

  MappedFiles(Path root, Exclusions excluded) {
    this.root = root;
    this.excluded = excluded;
  }

  Set<String> paths(Supplier<List<Long>> processes) {
    long start = System.nanoTime();
    if (start - searchAt >= 0) {
      found =
          processes.get().stream().flatMap(pid -> written(maps(pid))).collect(Collectors.toSet());
      long end = System.nanoTime();
      searchAt = end + Math.min(MAX_AGE_NANOS, SPACING * (end - start));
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
        .filter(line -> line.contains(top))
        .map(SHARED_WRITABLE::matcher)
        .filter(Matcher::matches)
        .map(line -> line.group(1))
        .filter(
            path -> path.startsWith(top) && !path.endsWith("-shm") && !path.endsWith(" (deleted)"))
        .map(path -> path.substring(top.length()))
        .filter(path -> !excluded.match(path));
  }
}
