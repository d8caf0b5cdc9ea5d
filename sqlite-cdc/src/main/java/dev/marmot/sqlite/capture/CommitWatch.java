package dev.marmot.sqlite.capture;

import dev.marmot.sqlite.file.db.SqliteReplicationException;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls back when the {@code -wal} file or the database itself changes, and now and then anyway.
 * Thread-safe.
 *
 * <p>Events announce single commits. Frequent or long ones are polled for: each page that somebody
 * writes to a watched folder costs twice as much. The poll is the safety net for lost events and
 * for file systems that report none. The applier's commits wake only if they leave something to
 * capture.
 */
public final class CommitWatch implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(CommitWatch.class);

  private static final long PAUSE_MILLIS = 1;

  /** A write mostly becomes a commit within this time. */
  private static final long FOLLOWS_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** A look after so long a pause is a whole one. */
  private static final long WHOLE_MILLIS = 100;

  /** For so long after a commit of the application, the next one is expected. */
  private static final long WRITER_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Between two looks while only the applier writes. */
  private static final long RECEIVER_PAUSE_MILLIS = 10;

  private static final long STANDBY_PAUSE_MILLIS = 50;

  /** After so many such pauses without a commit, the applier is taken to rest. */
  private static final int APPLIER_PAUSES = 10;

  /** Commits that follow each other within this time are polled for. */
  private static final long DENSE_NANOS = TimeUnit.MILLISECONDS.toNanos(4);

  private final Path directory;
  private final Set<Path> names;
  private final Duration poll;
  private final Listener listener;
  private final WatchService service;
  private final Thread thread;

  // Confined to that thread.
  private long lastOther = System.nanoTime() - WRITER_NANOS;
  private long lastCommit = lastOther;
  private @Nullable WatchKey subscription;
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
    /** The same in a cluster with a single writer, which is therefore another node. */
    OF_PRIMARY,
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
        follow(awaitWrite());
      }
    } catch (ClosedWatchServiceException e) {
      return;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns what it has found by itself, or {@code NONE} after an event. */
  private Commit awaitWrite() throws InterruptedException {
    try {
      WatchKey earlier = service.poll();
      if (earlier != null) {
        var unused = concerns(earlier); // the looks below cover its events
      }
      if (subscription == null || !subscription.isValid()) {
        subscription = register();
      }
      // A commit may be under way, and what was done to the file itself may be clear only later.
      for (long pause = 2 * PAUSE_MILLIS; ; pause = Math.min(3 * pause, poll.toMillis())) {
        if (awaitEvent(pause)) {
          return Commit.NONE;
        } else if (look(pause >= Math.min(WHOLE_MILLIS, poll.toMillis())) == Commit.OTHER) {
          return Commit.OTHER;
        }
      }
    } catch (IOException e) {
      log.atWarn().setCause(e).log("file system events not available: commits are noticed later");
      Thread.sleep(poll.toMillis());
      return Commit.NONE;
    }
  }

  /** Events of other files do not prolong the wait. */
  private boolean awaitEvent(long millis) throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    for (long left = end - System.nanoTime(); left > 0; left = end - System.nanoTime()) {
      WatchKey key = service.poll(left, TimeUnit.NANOSECONDS);
      if (key != null && concerns(key)) {
        return true;
      }
    }
    return false;
  }

  private boolean concerns(WatchKey key) {
    boolean concerns = false;
    for (WatchEvent<?> event : key.pollEvents()) {
      concerns |=
          event.kind().equals(StandardWatchEventKinds.OVERFLOW) || names.contains(event.context());
    }
    key.reset();
    return concerns;
  }

  /**
   * A commit is visible only after the write-ahead log is written: with synchronous=FULL the
   * application syncs the file in between.
   */
  private void follow(Commit first) throws InterruptedException {
    long now = System.nanoTime();
    long until = now + FOLLOWS_NANOS;
    long pause = PAUSE_MILLIS;
    for (int looks = 0; now - until < 0; looks++) {
      boolean due = now - lastWhole >= poll.toNanos();
      lastWhole = due ? now : lastWhole;
      Commit found = first == Commit.OTHER && looks == 0 && !due ? first : look(due);
      if (found == Commit.OTHER && !due) {
        lastOther = now;
      }
      if (found == Commit.OTHER || (found != Commit.NONE && now - lastOther < WRITER_NANOS)) {
        boolean dense = now - lastCommit < DENSE_NANOS;
        lastCommit = now;
        if (!dense) {
          return;
        }
        pause = PAUSE_MILLIS;
        until = now + 2 * DENSE_NANOS;
      } else if (found != Commit.NONE) {
        pause = found == Commit.OWN ? RECEIVER_PAUSE_MILLIS : STANDBY_PAUSE_MILLIS;
        until = now + TimeUnit.MILLISECONDS.toNanos(APPLIER_PAUSES * pause);
      }
      if (subscription != null && (looks > 0 || pause > PAUSE_MILLIS)) {
        subscription.cancel();
        subscription = null;
      }
      Thread.sleep(pause);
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
