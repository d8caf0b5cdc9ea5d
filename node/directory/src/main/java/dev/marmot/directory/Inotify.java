package dev.marmot.directory;

import dev.marmot.raft.JobThread;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The events of inotify(7). Linux queues an event before the call that causes it returns, so {@link
 * #take} has those of all earlier writes. The thread {@code directory-events} keeps the kernel's
 * queue short in between. Thread-safe.
 */
final class Inotify implements Closeable {
  static final int MODIFIED = 0x2;
  static final int ATTRIBUTES = 0x4;

  /** A file that was open for writing has been closed and unmapped. */
  static final int CLOSED = 0x8;

  /** Renamed to another name, or deleted. */
  static final int REMOVED = 0x40 | 0x200;

  static final int NAMED = REMOVED | 0x80 | 0x100;
  static final int UNMOUNTED = 0x2000;
  static final int OVERFLOW = 0x4000;
  private static final Logger log = LoggerFactory.getLogger(Inotify.class);

  /** IN_ONLYDIR, IN_DONT_FOLLOW and IN_EXCL_UNLINK. */
  private static final int OPTIONS = 0x7000000;

  private static final int POLLIN = 1;
  private static final int POLL_MILLIS = 1_000;
  private static final long GATHER_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final int MAX_NAMES = 100_000;

  private final int descriptor;
  private final ByteBuffer buffer =
      ByteBuffer.allocateDirect(64 << 10).order(ByteOrder.nativeOrder());
  private Map<Name, Integer> events = new HashMap<>();
  private boolean closed;

  /** An entry of a watched directory; the empty name is the directory itself. Immutable. */
  record Name(int watch, String name) {}

  Inotify() throws IOException {
    descriptor = Libc.inotify_init1(Libc.NON_BLOCKING);
    if (descriptor < 0) {
      throw new IOException(
          "cannot watch for changes: Linux refuses; raise fs.inotify.max_user_instances");
    }
    JobThread.daemon("directory-events", this::readUntilClosed).start();
  }

  /** Returns the number of the watch, which is the same for each path of one directory. */
  int watch(Path directory) throws IOException {
    int watch =
        Libc.inotify_add_watch(
            descriptor, Libc.name(directory), MODIFIED | ATTRIBUTES | CLOSED | NAMED | OPTIONS);
    if (Libc.failedWith(watch, Libc.ENOSPC)) {
      throw new IOException(
          "cannot watch %s: the limit is reached; raise fs.inotify.max_user_watches, or use --exclude"
              .formatted(directory));
    }
    return Libc.check(watch, directory);
  }

  void unwatch(int watch) {
    Libc.inotify_rm_watch(descriptor, watch); // fails only if its directory is gone already
  }

  /** The kinds of events since the last call, for each name. */
  synchronized Map<Name, Integer> take() {
    read();
    Map<Name, Integer> taken = events;
    events = new HashMap<>();
    return taken;
  }

  private void readUntilClosed() {
    while (read()) {
      Libc.poll(new int[] {descriptor, POLLIN}, 1, POLL_MILLIS);
      LockSupport.parkNanos(GATHER_NANOS); // so that a busy writer does not wake it for each event
    }
  }

  /** Empties the kernel's queue; false once this is closed. */
  private synchronized boolean read() {
    long count = buffer.capacity();
    while (!closed && count > buffer.capacity() / 2) {
      count = Libc.read(descriptor, buffer.clear(), buffer.capacity());
      if ((count < 0 && !Libc.failedWith(count, Libc.EAGAIN)) || events.size() > MAX_NAMES) {
        log.atInfo().log("file events were lost, so all paths are compared");
        events = new HashMap<>(Map.of(new Name(-1, ""), OVERFLOW));
      }
      while (buffer.position() < count) {
        decode();
      }
    }
    return !closed;
  }

  private void decode() {
    int watch = buffer.getInt();
    int kinds = buffer.getInt();
    var unusedCookie = buffer.getInt();
    byte[] padded = new byte[buffer.getInt()];
    buffer.get(padded);
    String name = new String(padded, Libc.encoding()).replace("\0", "");
    events.merge(new Name(watch, name), kinds, (earlier, later) -> earlier | later);
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      Libc.close(descriptor);
    }
  }
}
