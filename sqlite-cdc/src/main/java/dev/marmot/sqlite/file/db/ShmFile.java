package dev.marmot.sqlite.file.db;

import dev.marmot.libc.CFunction;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The locks and the header of a database's {@code -shm} file (sqlite.org/walformat.html, section
 * 2). Thread-safe, and valid while this process has a connection to the database.
 *
 * <p>It uses SQLite's own descriptor, since closing another one would drop SQLite's locks. The
 * locks that it takes belong to that open file description and not to the process, so they also
 * bind this process's connections.
 */
final class ShmFile {
  static final int WRITE_LOCK = 120;
  static final int CHECKPOINT_LOCK = 121;

  /** The lock of readers that need no frame. A checkpoint takes it exclusively to copy frames. */
  static final int FIRST_READ_LOCK = 123;

  static final int LAST_READ_LOCK = 127;

  private static final Path DESCRIPTORS = Path.of("/proc/self/fd");
  private static final boolean SUPPORTED =
      System.getProperty("os.name").equals("Linux")
          && Set.of("amd64", "aarch64").contains(System.getProperty("os.arch"));

  // The numbers of fcntl.h on these two architectures.
  private static final int F_GETLK = 5;
  private static final int F_OFD_GETLK = 36;
  private static final int F_OFD_SETLK = 37;
  private static final short F_RDLCK = 0;
  private static final short F_WRLCK = 1;
  private static final short F_UNLCK = 2;

  // Offsets in the header.
  private static final int FRAMES = 16;
  private static final int COPIED = 96;
  private static final int LAST_READ_MARK = 116;

  private static final int UNUSED_MARK = -1;

  private final int descriptor;
  private final Path file;

  /**
   * The write-ahead log at one moment.
   *
   * @param copied how many of its frames checkpoints have copied into the database
   * @param lastMarked whether the last read lock has a mark, beyond which checkpoints do not copy
   *     while that lock is held
   */
  record Log(int frames, int copied, boolean lastMarked) {
    boolean isCopied() {
      return frames == copied;
    }
  }

  private ShmFile(int descriptor, Path file) {
    this.descriptor = descriptor;
    this.file = file;
  }

  /** Empty on other systems, and while this process does not have the database open in WAL mode. */
  static Optional<ShmFile> find(Path database) throws IOException {
    if (!SUPPORTED) {
      return Optional.empty();
    }
    Path file = Path.of(database.toRealPath() + "-shm");
    try (Stream<Path> links = Files.list(DESCRIPTORS)) {
      return links
          .map(link -> new ShmFile(Integer.parseInt(String.valueOf(link.getFileName())), file))
          .filter(ShmFile::isOpen)
          .findAny();
    }
  }

  /** Whether the descriptor still belongs to the file. */
  boolean isOpen() {
    try {
      return Files.readSymbolicLink(DESCRIPTORS.resolve(Integer.toString(descriptor))).equals(file);
    } catch (IOException e) {
      return false; // it was closed
    }
  }

  /** Whether another process holds one of these locks. Those taken through this object count. */
  boolean isLockedElsewhere(int first, int last) throws IOException {
    return ask(F_GETLK, first, last).isPresent();
  }

  /** Whether a connection of any process holds this lock. */
  boolean isLocked(int lock) throws IOException {
    return ask(F_OFD_GETLK, lock, lock).isPresent();
  }

  /** The id of a process that holds this lock; not positive if there is none, or none in sight. */
  int holder(int lock) throws IOException {
    return ask(F_OFD_GETLK, lock, lock).orElse(0);
  }

  private OptionalInt ask(int command, int first, int last) throws IOException {
    // A struct flock has type and whence, start, length, and the holder's process id.
    long[] lock = {F_WRLCK, first, last - first + 1L, 0};
    check(CFunction.FCNTL.call(descriptor, command, lock), 0, "test a lock on");
    return (short) lock[0] == F_UNLCK ? OptionalInt.empty() : OptionalInt.of((int) lock[3]);
  }

  /** Takes a shared lock; false while a connection holds it exclusively. */
  boolean share(int lock) {
    return set(lock, F_RDLCK) == 0;
  }

  void release(int lock) throws IOException {
    check(set(lock, F_UNLCK), 0, "release a lock on");
  }

  private int set(int lock, short type) {
    return CFunction.FCNTL.call(descriptor, F_OFD_SETLK, new long[] {type, lock, 1, 0});
  }

  Log log() throws IOException {
    int[] words = new int[LAST_READ_MARK / Integer.BYTES + 1];
    long bytes = (long) words.length * Integer.BYTES;
    check(CFunction.PREAD.callLong(descriptor, words, bytes, 0), bytes, "read");
    return new Log(
        words[FRAMES / Integer.BYTES],
        words[COPIED / Integer.BYTES],
        words[LAST_READ_MARK / Integer.BYTES] != UNUSED_MARK);
  }

  /**
   * Clears the mark of the last read lock as a checkpoint would, unless a reader still uses it. The
   * caller shares that lock, and keeps it.
   */
  void clearLastMark() throws IOException {
    if (isOpen() && set(LAST_READ_LOCK, F_WRLCK) == 0) {
      long written =
          CFunction.PWRITE.callLong(descriptor, new int[] {UNUSED_MARK}, 4, LAST_READ_MARK);
      check(set(LAST_READ_LOCK, F_RDLCK), 0, "share a lock on");
      check(written, 4, "clear a read mark in");
    }
  }

  private void check(long result, long expected, String verb) throws IOException {
    if (result != expected) {
      String why = result < 0 ? CFunction.describe((int) -result) : "it is too short";
      throw new IOException("cannot %s %s: %s".formatted(verb, file, why));
    }
  }
}
