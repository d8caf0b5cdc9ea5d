package dev.marmot.sqlite.file.db;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The locks on a database's WAL index at one moment (sqlite.org/walformat.html, section 2.3).
 * Immutable.
 *
 * <p>They come from Linux's {@code /proc/locks}, so the {@code -shm} file is never opened. That
 * list omits the processes of other PID namespaces; on other systems no locks are found.
 *
 * @param readers other processes that hold a read lock, as every open transaction does
 * @param writers the process that holds the write lock, if any; it may be this one
 * @param ownReadLocks how many read locks this process holds
 * @param logModified differs after a commit
 */
record WalLocks(Set<Long> readers, Set<Long> writers, int ownReadLocks, long logModified) {
  static final WalLocks NONE = new WalLocks(Set.of(), Set.of(), 0, 0);

  private static final Logger log = LoggerFactory.getLogger(WalLocks.class);
  private static final Path LOCKS = Path.of("/proc/locks");

  /** The {@link RestartGuard} keeps the last read lock for itself. */
  static final int LAST_READERS_LOCK = ShmFile.LAST_READ_LOCK - 1;

  /**
   * Takes about 10 ms, and a hundredth of that right after another call.
   *
   * @param database open in this process
   */
  static WalLocks read(Path database) {
    if (!Files.isReadable(LOCKS)) {
      return NONE;
    }
    try {
      String real = database.toRealPath().toString();
      long inode = ((Number) Files.getAttribute(Path.of(real + "-shm"), "unix:ino")).longValue();
      long self = Long.parseLong(Files.readSymbolicLink(Path.of("/proc/self")).toString());
      long modified = Files.getLastModifiedTime(Path.of(real + "-wal")).to(TimeUnit.NANOSECONDS);
      return parse(Files.readAllLines(LOCKS), inode, self, modified).withoutLitestream();
    } catch (IOException e) {
      log.atDebug().setCause(e).log("locks not read"); // the next use of the file reports why
      return NONE;
    }
  }

  /**
   * On btrfs and overlayfs the listed device differs from the one that {@code stat} reports. It is
   * therefore taken from this process's own locks: SQLite holds one while the file is open.
   */
  static WalLocks parse(List<String> lines, long inode, long self, long logModified) {
    String suffix = ":" + Long.toUnsignedString(inode) + " ";
    List<Line> locks =
        lines.stream()
            .filter(line -> line.contains(suffix) && !line.contains("->")) // "->": still waiting
            .map(Line::parse)
            .toList();
    Set<String> files =
        locks.stream().filter(l -> l.process == self).map(Line::file).collect(Collectors.toSet());
    Set<Long> readers = new HashSet<>();
    Set<Long> writers = new HashSet<>();
    long own = 0;
    for (Line lock : locks) {
      long readLocks =
          lock.exclusive ? 0 : lock.bytesIn(ShmFile.FIRST_READ_LOCK, LAST_READERS_LOCK);
      if (!files.contains(lock.file)) {
        continue;
      }
      if (lock.exclusive && lock.bytesIn(ShmFile.WRITE_LOCK, ShmFile.WRITE_LOCK) > 0) {
        writers.add(lock.process);
      } else if (lock.process == self) {
        own += readLocks;
      } else if (readLocks > 0) {
        readers.add(lock.process);
      }
    }
    return new WalLocks(Set.copyOf(readers), Set.copyOf(writers), (int) own, logModified);
  }

  /** Litestream always has a read transaction open, and never writes in it. */
  private WalLocks withoutLitestream() {
    Set<Long> others = new HashSet<>(readers);
    others.removeIf(
        process ->
            ProcessHandle.of(process)
                .flatMap(handle -> handle.info().command())
                .filter(command -> command.endsWith("/litestream"))
                .isPresent());
    return new WalLocks(Set.copyOf(others), writers, ownReadLocks, logModified);
  }

  WalLocks withReader(long process) {
    Set<Long> all = new HashSet<>(readers);
    all.add(process);
    return new WalLocks(Set.copyOf(all), writers, ownReadLocks, logModified);
  }

  /** As in {@code 3: POSIX ADVISORY READ 10116 fe:00:9987137 124 124}; see proc_locks(5). */
  private record Line(boolean exclusive, long process, String file, long first, long last) {
    static Line parse(String text) {
      String[] fields = text.strip().split("\\s+", -1);
      return new Line(
          fields[3].equals("WRITE"),
          Long.parseLong(fields[4]),
          fields[5],
          Long.parseLong(fields[6]),
          fields[7].equals("EOF") ? Long.MAX_VALUE : Long.parseLong(fields[7]));
    }

    long bytesIn(int from, int to) {
      return Math.max(0, Math.min(last, to) - Math.max(first, from) + 1);
    }
  }
}
