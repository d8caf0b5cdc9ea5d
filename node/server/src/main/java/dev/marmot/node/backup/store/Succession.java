package dev.marmot.node.backup.store;

import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.apply.backup.Overlap;
import dev.marmot.sqlite.apply.backup.SnapshotFileException;
import dev.marmot.sqlite.file.db.DatabaseFileException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the history that a restore means if the operator names none. A history gives way only to
 * one that began after it had ended, and began with its data. Immutable; calls block.
 */
record Succession(Archive archive, Holdings holdings, Consumer<String> progress) {
  private static final Logger log = LoggerFactory.getLogger(Succession.class);

  /** With the default options, an idle cluster rewrites its head within this time. */
  private static final Duration HEARTBEAT = Duration.ofSeconds(45);

  private static final Duration POLL = Duration.ofSeconds(3);
  private static final byte[] SQLITE = "SQLite format 3\0".getBytes(StandardCharsets.US_ASCII);

  /**
   * The histories that the point can mean.
   *
   * @param folder has room for two copies of the data
   */
  List<String> candidates(RestorePoint point, Path folder) throws IOException {
    List<String> all = point.reachable(holdings);
    List<String> left = new ArrayList<>();
    for (String history : holdings.current(all)) {
      Instant end = holdings.head(history).time();
      List<String> later =
          all.stream().filter(other -> holdings.head(other).since().isAfter(end)).toList();
      if (later.isEmpty() || !isContinued(history, later, folder)) {
        left.add(history);
      }
    }
    if (left.size() == 1) {
      for (String history : all) {
        if (!left.contains(history) && isAlive(history)) {
          left.add(history);
        }
      }
    }
    return left;
  }

  /** A drill begins between two heartbeats of the cluster that it has copied. */
  private boolean isAlive(String history) throws IOException {
    StoreHead known = holdings.heads().get(history);
    if (known == null) {
      return false;
    }
    Instant due =
        Stream.of(known.time(), Instant.now())
            .min(Instant::compareTo)
            .orElseThrow()
            .plus(HEARTBEAT);
    while (Instant.now().isBefore(due)) {
      progress.accept("waiting to see whether the history %s has ended".formatted(history));
      try {
        Thread.sleep(POLL.toMillis()); // a store reports no change
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted");
      }
      if (archive.head(history).filter(now -> now.time().isAfter(known.time())).isPresent()) {
        return true;
      }
    }
    return false;
  }

  /** A cluster that began with a restored file does not know its origin, so the data decides. */
  private boolean isContinued(String history, List<String> later, Path folder) throws IOException {
    Path scratch = Files.createTempDirectory(folder, "marmot-histories-");
    try {
      Path last = scratch.resolve("last");
      var unused =
          new Retrieval(archive, holdings, progress).restore(RestorePoint.NEWEST.in(history), last);
      for (String other : later) {
        long position =
            holdings.snapshots().stream()
                .filter(it -> it.history().equals(other))
                .findFirst()
                .orElseThrow()
                .position();
        Path first = Files.createDirectory(scratch.resolve("later")).resolve("first");
        unused =
            new Retrieval(archive, holdings, progress)
                .restore(
                    new RestorePoint(Optional.of(other), Optional.empty(), Optional.of(position)),
                    first);
        if (overlap(last, first).showsDescent()) {
          return true;
        }
        FileTrees.delete(scratch.resolve("later"));
      }
      return false;
    } catch (IOException | DatabaseFileException | SnapshotFileException e) {
      log.atWarn()
          .addKeyValue("history", history)
          .addKeyValue("reason", e.getMessage())
          .log("cannot tell whether a later history continues this one");
      return false;
    } finally {
      FileTrees.delete(scratch);
    }
  }

  /** Of two databases or directories. The plain files of a directory count as one table. */
  static Overlap overlap(Path earlier, Path later) throws IOException {
    List<Path> databases = new ArrayList<>();
    long files = 0;
    long unchanged = 0;
    long present = 0;
    try (Stream<Path> paths = Files.walk(earlier)) {
      for (Path file : paths.filter(Succession::isFile).toList()) {
        Path copy = later.resolve(earlier.relativize(file));
        if (isDatabase(file)) {
          databases.add(file);
        } else {
          files++;
          present += isFile(copy) ? 1 : 0;
          unchanged += isFile(copy) && Files.mismatch(file, copy) < 0 ? 1 : 0;
        }
      }
    }
    return databases.stream()
        .map(file -> Overlap.of(file, later.resolve(earlier.relativize(file))))
        .reduce(Overlap.ofTable(files, unchanged, present), Overlap::plus);
  }

  private static boolean isFile(Path path) {
    return Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS);
  }

  private static boolean isDatabase(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return Arrays.equals(in.readNBytes(SQLITE.length), SQLITE);
    }
  }
}
