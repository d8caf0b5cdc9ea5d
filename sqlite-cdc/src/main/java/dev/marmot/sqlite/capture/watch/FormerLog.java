package dev.marmot.sqlite.capture.watch;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;

/**
 * The write-ahead log of what was at a path before, when something else is there now. SQLite pairs
 * the two by name: who opens the file next gets the old pages in the new content, and a damaged
 * database. Usually the last one to close a file deletes its log; Marmot keeps it open. Pure
 * functions of files.
 */
final class FormerLog {
  /**
   * Where SQLite's locks lie in a database file (sqlite.org/fileformat2.html#the_lock_byte_page).
   */
  private static final long LOCKS = 0x40000000;

  private static final long LOCK_BYTES = 512;

  private FormerLog() {}

  /**
   * Moves the log away, unless another process has the file open: that one reads and writes the
   * log, and would lose what it commits. The calling process must not use the file any more, since
   * its locks on it are gone then.
   *
   * @param file the log's device and number
   * @return whether the file now stands for itself
   */
  static boolean setAside(Path database, Path wal, Object file) throws IOException {
    try (FileChannel channel =
        FileChannel.open(database, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      try (FileLock nobodyElse = channel.tryLock(LOCKS, LOCK_BYTES, false)) {
        if (nobodyElse == null) {
          return false;
        }
        move(wal, file);
        return true;
      }
    } catch (NoSuchFileException e) {
      move(wal, file);
      return true;
    }
  }

  private static void move(Path wal, Object file) throws IOException {
    try {
      if (file.equals(Files.readAttributes(wal, BasicFileAttributes.class).fileKey())) {
        String name = wal.getFileName() + ".before-" + Instant.now().getEpochSecond();
        Files.move(wal, wal.resolveSibling(name));
      }
    } catch (NoSuchFileException e) {
      return; // whoever put the file there thought of it
    }
    Files.deleteIfExists(
        wal.resolveSibling(String.valueOf(wal.getFileName()).replaceAll("-wal$", "-shm")));
  }
}
