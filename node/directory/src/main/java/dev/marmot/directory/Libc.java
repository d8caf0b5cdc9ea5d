package dev.marmot.directory;

import com.sun.jna.Native;
import com.sun.jna.Platform;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Objects;

/** The calls of Linux that Java 17 lacks, with their numbers on x86-64 and ARM64. Thread-safe. */
final class Libc {
  static final int READ_ONLY = 0;
  static final int READ_WRITE = 2;
  static final int NON_BLOCKING = 04000;
  static final int PATH_ONLY = 010000000;
  static final int NO_FOLLOW = Platform.isARM() ? 0100000 : 0400000;
  static final int DIRECTORY = Platform.isARM() ? 040000 : 0200000;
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
  private static final long SCHED_SETATTR = Platform.isARM() ? 274 : 314;
  private static final long SCHED_FIFO = 1;
  private static final long RESET_ON_FORK = 1;
  private static final long KEEP_POLICY = 8;

  static {
    // JNA would unpack itself into the home directory, which may be the replicated one.
    System.getProperties().putIfAbsent("jna.tmpdir", System.getProperty("java.io.tmpdir"));
    Native.register(Libc.class, com.sun.jna.NativeLibrary.getProcess());
  }

  private Libc() {}

  static native int close(int descriptor);

  static native int dup2(int from, int to);

  static native int fcntl(int descriptor, int command, long[] lock);

  static native int fcntl(int descriptor, int command, int value);

  static native int inotify_add_watch(int descriptor, byte[] path, int mask);

  static native int inotify_init1(int flags);

  static native int inotify_rm_watch(int descriptor, int watch);

  static native int fallocate(int descriptor, int mode, long offset, long length);

  static native long lgetxattr(byte[] path, String name, byte[] value, long size);

  static native int lremovexattr(byte[] path, String name);

  static native int lsetxattr(byte[] path, String name, byte[] value, long size, int flags);

  static native long lseek(int descriptor, long offset, int whence);

  static native int poll(int[] descriptorAndEvents, long count, int millis);

  static native long read(int descriptor, ByteBuffer direct, long count);

  static native int statvfs(byte[] path, long[] fields);

  private static native String strerror(int number);

  private static native int utimensat(int directory, byte[] path, long[] times, int flags);

  private static native int open(byte[] path, int flags);

  private static native long syscall(long number, long thread, long[] attributes, long flags);

  private static native int getpriority(int which, int who);

  private static native int getrlimit(int resource, long[] limits);

  private static native int openat(int directory, byte[] path, int flags);

  static long openFileLimit() {
    long[] limits = {1024, 1024};
    getrlimit(RLIMIT_NOFILE, limits);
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
    long[] shortSlice = {48, KEEP_POLICY, Integer.toUnsignedLong(getpriority(0, 0)), 100_000, 0, 0};
    return syscall(SCHED_SETATTR, 0, realTime, 0) == 0
        || syscall(SCHED_SETATTR, 0, shortSlice, 0) == 0;
  }

  static int open(Path path, int flags) throws IOException {
    return check(open(name(path), flags), path);
  }

  /** Opens the last name of a path in its open parent. */
  static int openIn(int parent, Path path, int flags) throws IOException {
    return check(openat(parent, name(Objects.requireNonNull(path.getFileName())), flags), path);
  }

  static void setModified(Path path, Instant time) throws IOException {
    long[] times = {time.getEpochSecond(), time.getNano(), time.getEpochSecond(), time.getNano()};
    check(utimensat(WORKING_DIRECTORY, name(path), times, AT_SYMLINK_NOFOLLOW), path);
  }

  /** The encoding in which Java names files. */
  static Charset encoding() {
    return Charset.forName(System.getProperty("native.encoding"));
  }

  static byte[] name(Path path) {
    return (path + "\0").getBytes(encoding());
  }

  /** A path by which Java can use what a descriptor refers to. */
  static Path pathOf(int descriptor) {
    return Path.of("/proc/self/fd/" + descriptor);
  }

  /** Whether the call that has just returned this result failed with this error. */
  static boolean failedWith(long result, int error) {
    return result < 0 && Native.getLastError() == error;
  }

  /** Returns the result of the last call, or throws its error. */
  static int check(int result, Path path) throws IOException {
    if (result >= 0) {
      return result;
    }
    int error = Native.getLastError();
    throw switch (error) {
      case ENOENT, ENOTDIR, ELOOP -> new NoSuchFileException(path.toString());
      case EACCES -> new AccessDeniedException(path.toString());
      default -> new FileSystemException(path.toString(), null, strerror(error));
    };
  }
}
