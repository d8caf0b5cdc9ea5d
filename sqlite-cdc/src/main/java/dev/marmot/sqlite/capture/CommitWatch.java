package dev.marmot.sqlite.capture;

import dev.marmot.sqlite.db.SqliteReplicationException;
import java.io.IOException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls back when the {@code -wal} file or the database itself changes, and now and then anyway.
 * Thread-safe.
 *
 * <p>The system tells of the first write after a rest. Then it is asked no more until nobody has
 * committed for a while: each page that somebody writes to a watched folder costs twice as much.
 * The poll is the safety net for lost events and for file systems that report none. The applier's
 * commits wake only if they leave something to capture.
 */
public final class CommitWatch implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(CommitWatch.class);

  private static final long PAUSE_MILLIS = 1;

  /** Somebody who commits often does it again within this time. */
  private static final long FOLLOWS_MILLIS = 20;

  private static final long FOLLOWS_NANOS = TimeUnit.MILLISECONDS.toNanos(FOLLOWS_MILLIS);

  /** For so long after a commit of the application, the next one is expected. */
  private static final long WRITER_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Between two looks while only the applier writes. */
  private static final long RECEIVER_PAUSE_MILLIS = 10;

  private static final long FOLLOWS_APPLIER_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Path directory;
  private final Set<Path> names;
  private final Duration poll;
  private final Listener listener;
  private final WatchService service;
  private final Thread thread;

  // Confined to that thread.
  private long lastOther = System.nanoTime() - WRITER_NANOS;
  private long lastWhole = System.nanoTime();

  private CommitWatch(
      Path database,
      Path wal,
      Duration poll,
      Listener listener,
      String threadName,
      WatchService service) {
    this.directory = wal.resolveSibling("").toAbsolutePath();
    this.names = Set.of(database.getFileName(), wal.getFileName());
    this.poll = poll;
    this.listener = listener;
    this.service = service;
    this.thread = new Thread(this::run, threadName);
  }

  /** Who has committed since the last look. */
  public enum Commit {
    NONE,
    /** Only the applier, and there is nothing to capture. */
    OWN,
    OTHER
  }

  /** What is to be done when the file may have changed. */
  @FunctionalInterface
  public interface Listener {
    /**
     * Looks whether it has.
     *
     * @param whole somebody has written, or this is the slow poll, which helps whoever has missed
     *     something; else this is one of many looks
     */
    Commit look(boolean whole);
  }

  /** Begins; an error when the system watches no more folders. */
  public static CommitWatch start(
      Path database, Path wal, Duration poll, String threadName, Listener listener) {
    try {
      WatchService service = FileSystems.getDefault().newWatchService();
      CommitWatch watch = new CommitWatch(database, wal, poll, listener, threadName, service);
      watch.register().cancel(); // whether it can
      watch.thread.setDaemon(true);
      watch.thread.start();
      return watch;
    } catch (IOException e) {
      throw new SqliteReplicationException(
          "cannot watch the directory of %s: %s; raise the system's limit of file watches"
              .formatted(wal, e.getMessage()),
          e);
    }
  }

  private WatchKey register() throws IOException {
    return directory.register(
        service,
        StandardWatchEventKinds.ENTRY_CREATE,
        StandardWatchEventKinds.ENTRY_DELETE,
        StandardWatchEventKinds.ENTRY_MODIFY,
        StandardWatchEventKinds.OVERFLOW);
  }

  private void run() {
    try {
      while (true) {
        awaitWrite();
        follow();
      }
    } catch (ClosedWatchServiceException e) {
      return;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void awaitWrite() throws InterruptedException {
    try {
      WatchKey registered = register();
      boolean written = look(false) == Commit.OTHER; // somebody may have committed just before
      long pause = FOLLOWS_MILLIS; // what was done to the file itself may be clear only later
      while (!written) {
        pause = Math.min(2 * pause, poll.toMillis());
        WatchKey key = service.poll(pause, TimeUnit.MILLISECONDS);
        written = key == null ? look(true) == Commit.OTHER : concerns(key);
      }
      registered.cancel();
    } catch (IOException e) {
      log.atWarn().setCause(e).log("file system events not available: commits are noticed later");
      Thread.sleep(poll.toMillis());
    }
  }

  private boolean concerns(WatchKey key) {
    boolean concerns = false;
    for (WatchEvent<?> event : key.pollEvents()) {
      concerns |=
          event.kind() == StandardWatchEventKinds.OVERFLOW || names.contains(event.context());
    }
    key.reset();
    return concerns;
  }

  /**
   * A commit is visible only after the write-ahead log is written: with synchronous=FULL the
   * application syncs the file in between.
   */
  private void follow() throws InterruptedException {
    long now = System.nanoTime();
    long oftenUntil = now + FOLLOWS_NANOS;
    long until = oftenUntil;
    while (now - until < 0) {
      boolean due = now - lastWhole >= poll.toNanos();
      lastWhole = due ? now : lastWhole;
      Commit found = look(due);
      if (found == Commit.OTHER && !due) {
        lastOther = now;
      }
      if (found == Commit.OTHER || (found == Commit.OWN && now - lastOther < WRITER_NANOS)) {
        oftenUntil = now + FOLLOWS_NANOS;
        until = oftenUntil;
      } else if (found == Commit.OWN) {
        oftenUntil = now;
        until = now + FOLLOWS_APPLIER_NANOS;
      }
      Thread.sleep(now - oftenUntil < 0 ? PAUSE_MILLIS : RECEIVER_PAUSE_MILLIS);
      now = System.nanoTime();
    }
  }

  private Commit look(boolean whole) {
    try {
      return listener.look(whole);
    } catch (RuntimeException e) {
      // The thread's top: the next commit must wake again.
      log.atWarn().setCause(e).log("commit listener failed");
      return Commit.NONE;
    }
  }

  @Override
  public void close() {
    try {
      service.close();
      if (Thread.currentThread() != thread) {
        thread.interrupt();
        thread.join(TimeUnit.SECONDS.toMillis(5));
      }
    } catch (IOException e) {
      log.atWarn().setCause(e).log("commit watch not closed");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
