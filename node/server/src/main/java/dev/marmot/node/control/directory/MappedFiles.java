package dev.marmot.node.control.directory;

import dev.marmot.directory.Exclusions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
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
 * Finds the files that the application can write without an event: through mmap, or by
 * io_submit(2). Confined to the directory's thread.
 */
final class MappedFiles {
  private static final Logger log = LoggerFactory.getLogger(MappedFiles.class);

  /** A search is repeated after so many times its duration, which bounds its share of the time. */
  private static final int SPACING = 50;

  private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Address, permissions, offset, device, inode and path, as proc(5) lists them. */
  private static final Pattern SHARED_WRITABLE = Pattern.compile("\\S+ .w.s \\S+ \\S+ \\S+ +(/.*)");

  /** The ring of a process that has called io_setup(2). */
  private static final String ASYNCHRONOUS = " /[aio]";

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
          processes.get().stream()
              .flatMap(pid -> written(Path.of("/proc/" + pid)))
              .collect(Collectors.toSet());
      long end = System.nanoTime();
      searchAt = end + Math.min(MAX_AGE_NANOS, SPACING * (end - start));
    }
    return found;
  }

  /** A process in a container knows the files by other paths, which its mounts translate. */
  Stream<String> written(Path process) {
    String maps = read(process.resolve("maps"));
    List<String> theirs =
        Stream.concat(
                maps.lines()
                    .filter(line -> line.contains("s "))
                    .map(SHARED_WRITABLE::matcher)
                    .filter(Matcher::matches)
                    .map(line -> line.group(1).replace("\\012", "\n")),
                maps.contains(ASYNCHRONOUS) ? openForWriting(process) : Stream.empty())
            // SQLite's index of a write-ahead log is mapped too, but holds no data.
            .filter(path -> !path.endsWith("-shm") && !path.endsWith(" (deleted)"))
            .distinct()
            .toList();
    if (theirs.isEmpty()) {
      return Stream.empty();
    }
    MountTable mounts = MountTable.parse(read(process.resolve("mountinfo")));
    MountTable own = MountTable.parse(read(process.resolveSibling("self/mountinfo")));
    String top = root + "/";
    return theirs.stream()
        .flatMap(path -> Stream.concat(Stream.of(path), mounts.aliases(path, own)))
        .filter(path -> path.startsWith(top))
        .map(path -> path.substring(top.length()))
        .filter(path -> !excluded.match(path))
        .distinct();
  }

  /** The mode of a descriptor's link shows how it was opened. */
  private static Stream<String> openForWriting(Path process) {
    List<String> paths = new ArrayList<>();
    for (String number :
        Objects.requireNonNullElse(process.resolve("fd").toFile().list(), new String[0])) {
      Path link = process.resolve("fd").resolve(number);
      try {
        if (Files.getPosixFilePermissions(link, LinkOption.NOFOLLOW_LINKS)
            .contains(PosixFilePermission.OWNER_WRITE)) {
          paths.add(Files.readSymbolicLink(link).toString());
        }
      } catch (IOException e) {
        log.atDebug().setCause(e).log("a file has been closed");
      }
    }
    return paths.stream().filter(path -> path.startsWith("/"));
  }

  private static String read(Path file) {
    try {
      return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    } catch (IOException e) {
      log.atDebug().setCause(e).log("a process has ended, or belongs to another user");
      return "";
    }
  }
}
