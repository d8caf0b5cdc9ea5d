package dev.marmot.directory;

import dev.marmot.libc.CFunction;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Instant;
import java.util.Objects;

/** Opens files by descriptor, with the numbers of Linux on x86-64 and ARM64. Thread-safe. */
final class Libc {
  private static final boolean ARM = System.getProperty("os.arch").equals("aarch64");

  static final int READ_ONLY = 0;
  static final int READ_WRITE = 2;
  static final int NON_BLOCKING = 04000;
  static final int PATH_ONLY = 010000000;
  static final int NO_FOLLOW = ARM ? 0100000 : 0400000;
  static final int DIRECTORY = ARM ? 040000 : 0200000;
  static final int ENXIO = 6;
  static final int EAGAIN = 11;
  static final int ENOSPC = 28;
  private static final int ENOENT = 2;
  private static final int EACCES = 13;
  private static final int ENOTDIR = 20;
  private static final int ELOOP = 40;
  private static final int WORKING_DIRECTORY = -100;
  private static final int AT_SYMLINK_NOFOLLOW = 0x100;
  private static final int RLIMIT_NOFILE = 7;
  private static final long SCHED_SETATTR = ARM ? 274 : 314;
  private static final long GETPRIORITY = ARM ? 141 : 140;
  private static final long SCHED_FIFO = 1;
  private static final long RESET_ON_FORK = 1;
  private static final long KEEP_POLICY = 8;

  private Libc() {}

  static void close(int descriptor) {
    CFunction.CLOSE.call(descriptor);
  }

  static long openFileLimit() {
    long[] limits = {1024, 1024};
    CFunction.GETRLIMIT.call(RLIMIT_NOFILE, limits);
    return limits[0];
  }

  /**
   * Lets this thread preempt others when it wakes (sched_setattr(2)). It gets the lowest real-time
   * priority if this process may set that, and otherwise the shortest time slice, which counts from
   * Linux 6.12 on. Returns whether Linux accepts either.
   */
  static boolean wakePromptly() {
    // A struct sched_attr has size and policy, flags, nice value and priority, and the slice.
    long[] realTime = {48 | SCHED_FIFO << 32, RESET_ON_FORK, 1L << 32, 0, 0, 0};
    int nice = 20 - CFunction.SYSCALL.call(GETPRIORITY, 0, 0);
    long[] shortSlice = {48, KEEP_POLICY, Integer.toUnsignedLong(nice), 100_000, 0, 0};
    return CFunction.SYSCALL.call(SCHED_SETATTR, 0, realTime, 0) == 0
        || CFunction.SYSCALL.call(SCHED_SETATTR, 0, shortSlice, 0) == 0;
  }

  static int open(Path path, int flags) throws IOException {
    return check(CFunction.OPEN.call(path, flags), path);
  }

  /** Opens the last name of a path in its open parent. */
  static int openIn(int parent, Path path, int flags) throws IOException {
    return check(
        CFunction.OPENAT.call(parent, Objects.requireNonNull(path.getFileName()), flags), path);
  }

  /** Follows no link that has taken the place. Java 25 does, even with NOFOLLOW_LINKS. */
  static void setMode(Path path, int mode) throws IOException {
    int descriptor = open(path, PATH_ONLY | NO_FOLLOW);
    try {
      if (Files.readAttributes(pathOf(descriptor), BasicFileAttributes.class).isSymbolicLink()) {
        throw new FileSystemException(path.toString(), null, "it is a symbolic link");
      }
      check(CFunction.CHMOD.call(pathOf(descriptor), mode), path);
    } finally {
      close(descriptor);
    }
  }

  static void setModified(Path path, Instant time) throws IOException {
    long[] times = {time.getEpochSecond(), time.getNano(), time.getEpochSecond(), time.getNano()};
    check(CFunction.UTIMENSAT.call(WORKING_DIRECTORY, path, times, AT_SYMLINK_NOFOLLOW), path);
  }

  /** A path by which Java can use what a descriptor refers to. */
  static Path pathOf(int descriptor) {
    return Path.of("/proc/self/fd/" + descriptor);
  }

  /** Returns the result of a call, or throws its error. */
  static int check(int result, Path path) throws IOException {
    if (result >= 0) {
      return result;
    }
    throw switch (-result) {
      case ENOENT, ENOTDIR, ELOOP -> new NoSuchFileException(path.toString());
      case EACCES -> new AccessDeniedException(path.toString());
      default -> new FileSystemException(path.toString(), null, CFunction.describe(-result));
    };
  }
}
