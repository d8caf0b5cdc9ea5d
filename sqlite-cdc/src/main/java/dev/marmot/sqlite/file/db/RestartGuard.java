package dev.marmot.sqlite.file.db;

import static dev.marmot.sqlite.file.db.ShmFile.CHECKPOINT_LOCK;
import static dev.marmot.sqlite.file.db.ShmFile.FIRST_READ_LOCK;
import static dev.marmot.sqlite.file.db.ShmFile.LAST_READ_LOCK;
import static dev.marmot.sqlite.file.db.ShmFile.WRITE_LOCK;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the WAL-reset bug of SQLite before 3.51.3 from corrupting a file, in all processes that use
 * it. Thread-safe; it works on a thread of its own between {@link #start} and {@link #close}.
 *
 * <p>The bug needs a checkpoint that reads the log's header, a writer that then restarts the log,
 * and that checkpoint going on to copy frames. Each {@link State} holds a lock that rules out one
 * of the three. The guard takes the next lock before it releases the last, so no delay of its
 * thread can harm the file. See docs/internals/sqlite.md.
 */
public final class RestartGuard implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RestartGuard.class);

  /** A checkpoint of the application waits so long for the guard. No event announces it. */
  private static final long CALM_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** An application that has made one may make one after each commit, so it waits less then. */
  private static final long EXPECTING_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final long ALERT_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

  /** Checkpoints fail as busy while the guard is open, so it waits no longer for a writer. */
  private static final long OPEN_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private enum State {
    /**
     * Holds the last read lock, so the log cannot restart. This is the usual state. Its read mark
     * is unused, so it limits no checkpoint.
     */
    SHUT,
    /** Holds the checkpoint lock, so no checkpoint begins. The next writer restarts the log. */
    OPEN,
    /**
     * Holds the first read lock, so no checkpoint copies frames. A RESTART or TRUNCATE checkpoint
     * that has copied all can end.
     */
    YIELDING
  }

  private final Path database;
  private volatile @Nullable Thread thread;
  private volatile @Nullable String problem;

  @GuardedBy("this")
  private @Nullable Locks locks;

  /** Does nothing before {@link #start}. */
  RestartGuard(Path database) {
    this.database = database;
  }

  /**
   * That of the connection's file; one that does nothing unless a {@link DatabaseFile} opened it.
   */
  static RestartGuard of(Connection connection) {
    return connection instanceof FileConnection file ? file.guard : new RestartGuard(Path.of(""));
  }

  /**
   * Takes the first lock, or warns that it cannot.
   *
   * @param name of the node
   */
  synchronized void start(String name) {
    if (locks != null || problem != null) {
      return;
    }
    try {
      ShmFile index =
          ShmFile.find(database)
              .orElseThrow(() -> new IOException("that needs Linux on x86-64 or ARM64, and /proc"));
      Locks taken = new Locks(index, new TruncationMark(Path.of(database.toRealPath() + "-wal")));
      var unused = taken.step(false);
      locks = taken;
    } catch (IOException e) {
      report(e);
      return;
    }
    Thread started = new Thread(this::run, name + "-wal");
    started.setDaemon(true);
    thread = started;
    started.start();
  }

  /**
   * Lets the next writer restart the log, if checkpoints have copied all of it.
   *
   * @param patience for how long to watch for a checkpoint of another connection that does
   */
  public void allowRestart(Duration patience) {
    synchronized (this) {
      if (locks != null) {
        locks.wantedUntil = System.nanoTime() + patience.toNanos();
      }
      var unused = step(true);
    }
    LockSupport.unpark(thread);
  }

  /** Takes the state that fits the log now, without waiting for the guard's thread. */
  void follow() {
    var unused = step(false);
  }

  /** Why the file is not protected. */
  public Optional<String> warning() {
    return Optional.ofNullable(problem);
  }

  private void run() {
    while (Thread.currentThread().equals(thread)) {
      LockSupport.parkNanos(step(false));
    }
  }

  /** Returns the pause before the next step. */
  private synchronized long step(boolean asked) {
    try {
      long pause = locks == null ? CALM_NANOS : locks.step(asked);
      problem = locks == null ? problem : null;
      return pause;
    } catch (IOException e) {
      report(e);
      return CALM_NANOS;
    }
  }

  private void report(Throwable cause) {
    String text =
        ("cannot take the locks that protect %s from the WAL-reset bug of older SQLite versions"
                + " (%s); give the application SQLite 3.51.3 or newer, or it can corrupt the file")
            .formatted(database, cause.getMessage());
    if (problem == null) {
      log.warn(text);
    }
    problem = text;
  }

  /** Releases the locks. The process must still have a connection to the file. */
  @Override
  public synchronized void close() {
    Thread running = thread;
    thread = null;
    LockSupport.unpark(running);
    try {
      if (locks != null) {
        locks.releaseAll();
      }
    } catch (IOException e) {
      log.atWarn().setCause(e).log("the log cannot restart until the database is closed");
    } finally {
      locks = null;
    }
  }

  /** The state and its changes. Confined to the guard's lock. */
  private static final class Locks {
    private final ShmFile index;
    private final TruncationMark truncation;
    private State state = State.SHUT;
    private long wantedUntil = System.nanoTime();
    private long expectingUntil = wantedUntil;
    private long openUntil;
    private int openedAt;

    /** While yielding: whether the log had frames, so that a writer may have restarted it. */
    private boolean restartable;

    /** While yielding: a process that has held the checkpoint lock since the log cannot restart. */
    private int checkpointer;

    Locks(ShmFile index, TruncationMark truncation) {
      this.index = index;
      this.truncation = truncation;
    }

    long step(boolean asked) throws IOException {
      boolean checkpointing = index.isLocked(CHECKPOINT_LOCK);
      ShmFile.Log now = index.log();
      long time = System.nanoTime();
      if (state == State.OPEN && now.frames() < openedAt) {
        wantedUntil = time; // it has restarted
      }
      boolean wanted = time - wantedUntil < 0;
      if (now.isCopied() && checkpointing && index.isLocked(WRITE_LOCK)) {
        expectingUntil = time + 10 * CALM_NANOS;
        giveWay();
      } else if (now.isCopied() && now.frames() > 0 && (asked || wanted) && !checkpointing) {
        open(now, time);
      } else if (state != State.OPEN || now.frames() != openedAt || time - openUntil > 0) {
        shut();
      }
      if (wanted && checkpointing && state == State.SHUT) {
        return 0; // its connection may commit microseconds after it
      } else if (wanted || state != State.SHUT) {
        return ALERT_NANOS;
      }
      return time - expectingUntil < 0 ? EXPECTING_NANOS : CALM_NANOS;
    }

    private void open(ShmFile.Log now, long time) throws IOException {
      if (index.share(CHECKPOINT_LOCK)) {
        state = State.OPEN;
        openedAt = now.frames();
        openUntil = time + OPEN_NANOS;
        index.release(FIRST_READ_LOCK);
        index.release(LAST_READ_LOCK);
      }
    }

    private void giveWay() throws IOException {
      if (state != State.YIELDING) {
        if (!index.share(LAST_READ_LOCK) || !index.share(FIRST_READ_LOCK)) {
          return;
        }
        state = State.YIELDING;
        restartable = index.log().copied() > 0;
        if (restartable) {
          truncation.set();
        }
      }
      checkpointer = 0;
      index.release(LAST_READ_LOCK);
    }

    private void shut() throws IOException {
      if (!index.share(LAST_READ_LOCK)) {
        return;
      }
      ShmFile.Log now = index.log();
      if (now.lastMarked()) {
        index.clearLastMark();
      }
      if (state == State.OPEN || (state == State.YIELDING && isEveryHeaderCurrent(now))) {
        index.release(CHECKPOINT_LOCK);
        index.release(FIRST_READ_LOCK);
        state = State.SHUT;
      }
    }

    /**
     * Whether no checkpoint can have read its header before a restart. The log restarts at most
     * once while nothing is copied, and only a checkpoint truncates it, with the checkpoint lock. A
     * checkpoint that has taken that lock over from another process has begun after the restart.
     */
    private boolean isEveryHeaderCurrent(ShmFile.Log now) throws IOException {
      int earlier = checkpointer;
      checkpointer = index.holder(CHECKPOINT_LOCK);
      return !restartable
          || (earlier > 0 && checkpointer > 0 && checkpointer != earlier)
          || now.copied() > 0
          || !index.isLocked(CHECKPOINT_LOCK)
          || (now.frames() > 0 && truncation.isGone());
    }

    void releaseAll() throws IOException {
      index.release(CHECKPOINT_LOCK);
      index.release(FIRST_READ_LOCK);
      index.release(LAST_READ_LOCK);
    }
  }
}
