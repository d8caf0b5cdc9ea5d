package dev.marmot.libc;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;

/**
 * The functions of the C library that Marmot calls. As in the kernel, a call that fails returns the
 * negated error number. Thread-safe.
 *
 * <p>On 64-bit systems, integers and pointers travel in the same registers, and a function ignores
 * those that it does not need. So one method handle serves all, which spares each start the linking
 * of many.
 */
public enum CFunction {
  CHMOD,
  CLOSE,
  DUP2,
  EXECVP,
  FALLOCATE,
  FCNTL,
  GETRLIMIT,
  INOTIFY_ADD_WATCH,
  INOTIFY_INIT1,
  INOTIFY_RM_WATCH,
  KILL,
  LGETXATTR,
  LREMOVEXATTR,
  LSEEK,
  LSETXATTR,
  OPEN,
  OPENAT,
  POLL,
  PRCTL,
  PREAD,
  PWRITE,
  READ,
  SETFSUID,
  STATVFS,
  STRERROR,
  SYSCALL,
  UTIMENSAT;

  /** The encoding in which Java names files. */
  public static final Charset ENCODING = Charset.forName(System.getProperty("native.encoding"));

  private static final int MOST_ARGUMENTS = 5;
  private static final MethodHandle CALL = link();

  @SuppressWarnings("ImmutableEnumChecker") // an address
  private final MemorySegment address =
      Linker.nativeLinker()
          .defaultLookup()
          .find(name().toLowerCase(Locale.ROOT))
          .orElse(MemorySegment.NULL);

  @SuppressWarnings("restricted")
  private static MethodHandle link() {
    return Linker.nativeLinker()
        .downcallHandle(
            FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
            Linker.Option.captureCallState("errno"));
  }

  /** Whether this system has the function. */
  public boolean exists() {
    return ADDRESS.byteSize() == Long.BYTES && !address.equals(MemorySegment.NULL);
  }

  /**
   * Calls a function that returns an {@code int}.
   *
   * @param arguments numbers; strings and paths; arrays of strings; native memory; and arrays of
   *     bytes, ints and longs, which the function may change
   */
  @CanIgnoreReturnValue
  public int call(Object... arguments) {
    return (int) invoke(false, arguments);
  }

  /** Calls a function that returns a size, an offset or a pointer. */
  public long callLong(Object... arguments) {
    return invoke(true, arguments);
  }

  /** The text of an error number. */
  @SuppressWarnings("restricted")
  public static String describe(int error) {
    MemorySegment text = MemorySegment.ofAddress(STRERROR.callLong(error));
    return text.reinterpret(Long.MAX_VALUE).getString(0);
  }

  private long invoke(boolean wide, Object[] arguments) {
    if (!exists()) {
      throw new UnsupportedOperationException("this system has no 64-bit function " + this);
    }
    try (Arena arena = Arena.ofConfined()) {
      long[] words = new long[MOST_ARGUMENTS];
      MemorySegment[] pointed = new MemorySegment[arguments.length];
      for (int i = 0; i < arguments.length; i++) {
        if (arguments[i] instanceof Number number) {
          words[i] = number.longValue();
        } else {
          pointed[i] = toNative(arguments[i], arena);
          words[i] = pointed[i].address();
        }
      }
      MemorySegment state = arena.allocate(Linker.Option.captureStateLayout());
      long raw = downcall(state, words);
      for (int i = 0; i < arguments.length; i++) {
        if (arguments[i] instanceof byte[]
            || arguments[i] instanceof int[]
            || arguments[i] instanceof long[]) {
          onHeap(arguments[i]).copyFrom(pointed[i]);
        }
      }
      long result = wide ? raw : (int) raw;
      return result == -1 ? -state.get(JAVA_INT, 0) : result; // errno is all the state of Unix
    }
  }

  private long downcall(MemorySegment state, long[] words) {
    try {
      return (long)
          CALL.invokeExact(address, state, words[0], words[1], words[2], words[3], words[4]);
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new AssertionError("C has no checked exceptions", e);
    }
  }

  private static MemorySegment toNative(Object argument, Arena arena) {
    return switch (argument) {
      case MemorySegment memory -> memory;
      case Path path -> toNative(path.toString(), arena);
      case String text -> toNative((text + "\0").getBytes(ENCODING), arena);
      case String[] texts -> {
        long[] pointers =
            Arrays.stream(texts).mapToLong(it -> toNative(it, arena).address()).toArray();
        yield toNative(Arrays.copyOf(pointers, texts.length + 1), arena);
      }
      default -> {
        MemorySegment array = onHeap(argument);
        yield arena.allocate(array.byteSize(), Long.BYTES).copyFrom(array);
      }
    };
  }

  private static MemorySegment onHeap(Object array) {
    return switch (array) {
      case byte[] bytes -> MemorySegment.ofArray(bytes);
      case int[] ints -> MemorySegment.ofArray(ints);
      default -> MemorySegment.ofArray((long[]) array);
    };
  }
}
