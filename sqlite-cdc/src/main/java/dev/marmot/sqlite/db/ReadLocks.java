package dev.marmot.sqlite.db;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.sqlite.Outlook.OpenTransactions;
import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Array;
import java.nio.Buffer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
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
 * drop SQLite's locks. That needs Java 22, whose foreign function API is used by reflection.
 */
final class ReadLocks {
  private static final Logger log = LoggerFactory.getLogger(ReadLocks.class);
  private static final Path DESCRIPTORS = Path.of("/proc/self/fd");
  private static final boolean SUPPORTED =
      Runtime.version().feature() >= 22
          && System.getProperty("os.name").equals("Linux")
          && Set.of("amd64", "aarch64").contains(System.getProperty("os.arch"));

  // The numbers of fcntl.h, and the offsets in struct flock, on these two architectures.
  private static final int F_GETLK = 5;
  private static final short F_WRLCK = 1;
  private static final short F_UNLCK = 2;
  private static final int FLOCK_BYTES = 32;
  private static final int START_AT = 8;
  private static final int LENGTH_AT = 16;

  private final Path database;

  @GuardedBy("this")
  private boolean usable = SUPPORTED;

  @GuardedBy("this")
  private @Nullable Call call;

  @GuardedBy("this")
  private @Nullable Descriptor descriptor;

  /**
   * @param fcntl takes the descriptor, and fills {@code flock}
   */
  private record Call(MethodHandle fcntl, ByteBuffer flock) {}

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
      if (call == null) {
        call = link();
      }
      return ask(call, descriptor.number());
    } catch (IOException e) {
      log.atDebug().setCause(e).log("locks not read"); // the next use of the file reports why
    } catch (Throwable e) { // a method handle declares no less
      if (e instanceof Error error) {
        throw error;
      }
      usable = false;
      log.atWarn()
          .setCause(e)
          .log(
              "cannot look for open transactions: changes wait for the application's commits instead");
    }
    return OpenTransactions.UNKNOWN;
  }

  private static OpenTransactions ask(Call call, int descriptor) throws Throwable {
    ByteBuffer flock = call.flock();
    flock
        .putLong(0, 0)
        .putShort(0, F_WRLCK)
        .putLong(START_AT, WalLocks.FIRST_READ_LOCK)
        .putLong(LENGTH_AT, WalLocks.LAST_READ_LOCK - WalLocks.FIRST_READ_LOCK + 1L);
    if ((int) call.fcntl().invokeExact(descriptor) != 0) {
      return OpenTransactions.UNKNOWN;
    }
    return flock.getShort(0) == F_UNLCK ? OpenTransactions.NONE : OpenTransactions.SOME;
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

  private static Call link() throws ReflectiveOperationException {
    Class<?> linkers = foreign("Linker");
    Class<?> options = foreign("Linker$Option");
    Class<?> layouts = foreign("MemoryLayout");
    Class<?> signatures = foreign("FunctionDescriptor");
    Class<?> segments = foreign("MemorySegment");
    Object integer = foreign("ValueLayout").getField("JAVA_INT").get(null);
    Object arguments =
        array(layouts, integer, integer, foreign("ValueLayout").getField("ADDRESS").get(null));
    Object signature =
        signatures.getMethod("of", layouts, layouts.arrayType()).invoke(null, integer, arguments);
    Object variadic =
        array(options, options.getMethod("firstVariadicArg", int.class).invoke(null, 2));
    Object linker = linkers.getMethod("nativeLinker").invoke(null);
    Object library = linkers.getMethod("defaultLookup").invoke(linker);
    Object address =
        ((Optional<?>)
                foreign("SymbolLookup").getMethod("find", String.class).invoke(library, "fcntl"))
            .orElseThrow(() -> new NoSuchMethodException("fcntl"));
    MethodHandle fcntl =
        (MethodHandle)
            linkers
                .getMethod("downcallHandle", segments, signatures, options.arrayType())
                .invoke(linker, address, signature, variadic);
    ByteBuffer flock = ByteBuffer.allocateDirect(FLOCK_BYTES).order(ByteOrder.nativeOrder());
    Object segment = segments.getMethod("ofBuffer", Buffer.class).invoke(null, flock);
    return new Call(MethodHandles.insertArguments(fcntl, 1, F_GETLK, segment), flock);
  }

  private static Class<?> foreign(String name) throws ClassNotFoundException {
    return Class.forName("java.lang.foreign." + name);
  }

  private static Object array(Class<?> type, Object... elements) {
    Object array = Array.newInstance(type, elements.length);
    System.arraycopy(elements, 0, array, 0, elements.length);
    return array;
  }
}
