package dev.marmot.sqlite.db;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import dev.marmot.sqlite.Outlook.OpenTransactions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks Linux whether another process holds a read lock in a database's WAL index, as every open
 * transaction does (sqlite.org/walformat.html, section 2.3). Takes microseconds, and sees into
 * other containers, unlike {@link WalLocks}. Thread-safe.
 *
 * <p>It calls {@code fcntl(F_GETLK)} on SQLite's own descriptor, since closing another one would
 * drop SQLite's locks.
 */
final class ReadLocks {
  private static final Logger log = LoggerFactory.getLogger(ReadLocks.class);
  private static final Path DESCRIPTORS = Path.of("/proc/self/fd");
  private static final boolean SUPPORTED =
      System.getProperty("os.name").equals("Linux")
          && Set.of("amd64", "aarch64").contains(System.getProperty("os.arch"));

  // The numbers of fcntl.h on these two architectures.
  private static final int F_GETLK = 5;
  private static final short F_WRLCK = 1;
  private static final short F_UNLCK = 2;

  private final Path database;

  @GuardedBy("this")
  private boolean usable = SUPPORTED;

  @GuardedBy("this")
  private @Nullable Descriptor descriptor;

  /** Loads JNA at its first use. */
  private static final class Libc {
    static {
      // JNA would unpack itself into the home directory, which may be a replicated one.
      System.getProperties().putIfAbsent("jna.tmpdir", System.getProperty("java.io.tmpdir"));
      Native.register(Libc.class, NativeLibrary.getProcess());
    }

    static native int fcntl(int descriptor, int command, long[] lock);
  }

  private record Descriptor(int number, Path link, Path file) {
    boolean isOpen() {
      try {
        return Files.readSymbolicLink(link).equals(file);
      } catch (IOException e) {
        return false; // it was closed
      }
    }
  }

  ReadLocks(Path database) {
    this.database = database;
  }

  synchronized OpenTransactions look() {
    if (!usable) {
      return OpenTransactions.UNKNOWN;
    }
    try {
      if (descriptor == null || !descriptor.isOpen()) {
        descriptor = find();
      }
      if (descriptor == null) {
        return OpenTransactions.UNKNOWN;
      }
      return ask(descriptor.number());
    } catch (IOException e) {
      log.atDebug().setCause(e).log("locks not read"); // the next use of the file reports why
    } catch (LinkageError e) { // JNA could not unpack or load its library
      usable = false;
      log.atWarn()
          .setCause(e)
          .log(
              "cannot look for open transactions: changes wait for the application's commits instead");
    }
    return OpenTransactions.UNKNOWN;
  }

  private static OpenTransactions ask(int descriptor) {
    // A struct flock has type and whence, start, length, and the holder's process id.
    long[] lock = {
      F_WRLCK, WalLocks.FIRST_READ_LOCK, WalLocks.LAST_READ_LOCK - WalLocks.FIRST_READ_LOCK + 1L, 0
    };
    if (Libc.fcntl(descriptor, F_GETLK, lock) != 0) {
      return OpenTransactions.UNKNOWN;
    }
    return (short) lock[0] == F_UNLCK ? OpenTransactions.NONE : OpenTransactions.SOME;
  }

  private @Nullable Descriptor find() throws IOException {
    Path index = Path.of(database.toRealPath() + "-shm");
    try (Stream<Path> links = Files.list(DESCRIPTORS)) {
      return links
          .map(
              link ->
                  new Descriptor(Integer.parseInt(String.valueOf(link.getFileName())), link, index))
          .filter(Descriptor::isOpen)
          .findAny()
          .orElse(null);
    }
  }
}
