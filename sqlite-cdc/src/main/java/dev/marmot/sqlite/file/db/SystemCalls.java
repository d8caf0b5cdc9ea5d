package dev.marmot.sqlite.file.db;

import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import com.sun.jna.NativeLong;

/**
 * The calls of Linux that Java lacks. Its first use loads JNA, or throws a {@link LinkageError}.
 */
final class SystemCalls {
  static {
    // JNA would unpack itself into the home directory, which may be a replicated one.
    System.getProperties().putIfAbsent("jna.tmpdir", System.getProperty("java.io.tmpdir"));
    Native.register(SystemCalls.class, NativeLibrary.getProcess());
  }

  private SystemCalls() {}

  /** A struct flock has type and whence, start, length, and the holder's process id. */
  static native int fcntl(int descriptor, int command, long[] lock);

  static native long pread(int descriptor, int[] into, long bytes, long offset);

  static native long pwrite(int descriptor, int[] from, long bytes, long offset);

  static native NativeLong lgetxattr(byte[] path, String name, byte[] value, NativeLong size);
}
