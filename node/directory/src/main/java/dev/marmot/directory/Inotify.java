package dev.marmot.directory;

import dev.marmot.libc.CFunction;
import dev.marmot.raft.JobThread;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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

  static final int CREATED = 0x100;
  static final int DELETED = 0x200;

  /** Renamed to another name, or deleted. */
  static final int REMOVED = 0x40 | DELETED;

  static final int NAMED = REMOVED | 0x80 | CREATED;
  static final int UNMOUNTED = 0x2000;
  static final int OVERFLOW = 0x4000;

  /**
   * An observer sees the files as they are now, which is later than its event. After the ends of so
   * many batches, it has had the events in between.
   */
  static final int BATCHES = 2;

  private static final Logger log = LoggerFactory.getLogger(Inotify.class);

  /** IN_ONLYDIR, IN_DONT_FOLLOW and IN_EXCL_UNLINK. */
  private static final int OPTIONS = 0x7000000;

  private static final int POLLIN = 1;
  private static final int POLL_MILLIS = 1_000;
  private static final long GATHER_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long URGENT_GATHER_NANOS = TimeUnit.MICROSECONDS.toNanos(100);
  private static final int MAX_NAMES = 100_000;

  private final int descriptor;
  private final ByteBuffer buffer =
      ByteBuffer.allocateDirect(64 << 10).order(ByteOrder.nativeOrder());
  private Map<Name, Integer> events = new HashMap<>();
  private boolean closed;
  private final Map<Name, Subscription> subscriptions = new HashMap<>();

  /** Those that wait for the end of the batch. */
  private final Set<Observer> active = new HashSet<>();

  private final Set<Observer> urgent = ConcurrentHashMap.newKeySet();

  /** Gets the events of a database and its sidecars in their order, under this object's lock. */
  interface Observer {
    void event(String suffix, int kind);

    /** The kernel's queue was emptied. Returns whether to say that again the next time. */
    boolean batchEnded();

    /** Whether its events must not be gathered. */
    boolean isUrgent();

    void close();
  }

  private record Subscription(Observer observer, String suffix) {}

  /** An entry of a watched directory; the empty name is the directory itself. Immutable. */
  record Name(int watch, String name) {}

  Inotify() throws IOException {
    descriptor = CFunction.INOTIFY_INIT1.call(Libc.NON_BLOCKING);
    if (descriptor < 0) {
      throw new IOException(
          "cannot watch for changes: Linux refuses; raise fs.inotify.max_user_instances");
    }
    JobThread.daemon("directory-events", this::readUntilClosed).start();
  }

  /** Returns the number of the watch, which is the same for each path of one directory. */
  int watch(Path directory) throws IOException {
    int watch =
        CFunction.INOTIFY_ADD_WATCH.call(
            descriptor, directory, MODIFIED | ATTRIBUTES | CLOSED | NAMED | OPTIONS);
    if (watch == -Libc.ENOSPC) {
      throw new IOException(
          "cannot watch %s: the limit is reached; raise fs.inotify.max_user_watches, or use --exclude"
              .formatted(directory));
    }
    return Libc.check(watch, directory);
  }

  void unwatch(int watch) {
    // It fails only if the directory is gone already.
    CFunction.INOTIFY_RM_WATCH.call(descriptor, watch);
  }

  /** The kinds of events since the last call, for each name. */
  synchronized Map<Name, Integer> take() {
    read();
    Map<Name, Integer> taken = events;
    events = new HashMap<>();
    return taken;
  }

  synchronized void observe(Name database, Observer observer) {
    read();
    subscriptions.put(database, new Subscription(observer, ""));
    for (String suffix : DatabaseFiles.SUFFIXES) {
      subscriptions.put(
          new Name(database.watch(), database.name() + suffix), new Subscription(observer, suffix));
    }
  }

  synchronized void forget(Name database, Observer observer) {
    subscriptions.remove(database, new Subscription(observer, ""));
    for (String suffix : DatabaseFiles.SUFFIXES) {
      subscriptions.remove(
          new Name(database.watch(), database.name() + suffix), new Subscription(observer, suffix));
    }
    active.remove(observer);
    urgent.remove(observer);
    observer.close();
  }

  /** Uses an observer that has had the events of all earlier writes. */
  synchronized void use(Observer observer, Runnable use) {
    read();
    use.run();
    active.add(observer);
    read();
    var unused = observer.isUrgent() ? urgent.add(observer) : urgent.remove(observer);
  }

  private void readUntilClosed() {
    if (!Libc.wakePromptly()) {
      log.atDebug().log("the events keep the default priority");
    }
    while (read()) {
      // So that a busy writer does not wake it for each event.
      LockSupport.parkNanos(urgent.isEmpty() ? GATHER_NANOS : URGENT_GATHER_NANOS);
      CFunction.POLL.call(new int[] {descriptor, POLLIN}, 1, POLL_MILLIS);
    }
  }

  /** Empties the kernel's queue; false once this is closed. */
  private synchronized boolean read() {
    for (int batch = 0; batch == 0 || (batch < BATCHES && !active.isEmpty()); batch++) {
      readBatch();
      active.removeIf(observer -> !observer.batchEnded());
    }
    return !closed;
  }

  private void readBatch() {
    long count = buffer.capacity();
    while (!closed && count > buffer.capacity() / 2) {
      count =
          CFunction.READ.callLong(
              descriptor, MemorySegment.ofBuffer(buffer.clear()), buffer.capacity());
      if ((count < 0 && count != -Libc.EAGAIN) || events.size() > MAX_NAMES) {
        log.atInfo().log("file events were lost, so all paths are compared");
        events = new HashMap<>(Map.of(new Name(-1, ""), OVERFLOW));
      }
      while (buffer.position() < count) {
        decode();
      }
    }
  }

  private void decode() {
    int watch = buffer.getInt();
    int kinds = buffer.getInt();
    var unusedCookie = buffer.getInt();
    byte[] padded = new byte[buffer.getInt()];
    buffer.get(padded);
    String name = new String(padded, CFunction.ENCODING).replace("\0", "");
    Name key = new Name(watch, name);
    events.merge(key, kinds, (earlier, later) -> earlier | later);
    Subscription wanted = subscriptions.get(key);
    if (wanted != null) {
      active.add(wanted.observer());
      wanted.observer().event(wanted.suffix(), kinds);
    }
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      Libc.close(descriptor);
    }
  }
}
