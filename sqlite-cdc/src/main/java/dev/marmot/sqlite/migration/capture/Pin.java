package dev.marmot.sqlite.migration.capture;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.RestartGuard;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.file.document.WalRowids;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The file as it was before its application began to change the schema: a read transaction that
 * stays open, and moves on with every commit as long as the schema is the known one. Thread-safe.
 *
 * <p>There are two connections: the newer state is looked at through one of them while the other
 * one still has the older, so no migration can slip through between letting go and taking hold.
 *
 * <p>A reader keeps the write-ahead log from starting anew. So when that is large, the pin is let
 * go for a checkpoint; a migration in that instant finds none. Where other nodes write, the write
 * lock is held meanwhile.
 */
public final class Pin implements AutoCloseable {
  /** Size of the write-ahead log from which on the pin is let go now and then. */
  public static final long MOST_WAL_BYTES = 8 << 20;

  /** Asking for the size costs about as much as moving on, so only every so many moves do it. */
  private static final int MOVES = 8;

  private static final Duration RESTART = Duration.ofMillis(20);

  /**
   * After so many waits for a restart that no reader has spoilt, the write lock is taken. That can
   * fail a transaction that has begun with a read.
   */
  private static final int MOST_MISSED = 4;

  /** SQLite's busy handler looks every 100 ms at least. */
  private static final long ASIDE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private static final long LOOK_NANOS = TimeUnit.MICROSECONDS.toNanos(300);

  /** A log of so many times that size restarts without the write lock. */
  private static final int MOST_POSTPONED = 8;

  private final long frameBytes;
  private final LogRestart restart;
  private BooleanSupplier gapless = () -> false;
  private final RestartGuard guard;
  private final LitestreamRestart litestream;
  private PinnedReader held;
  private PinnedReader spare;
  private @Nullable Header header;
  private int moves;
  private Consumer<Boolean> holding = held -> {};

  /** Marmot has written rows since the state that is held. */
  private boolean outdated;

  /** Frames that the log had then. */
  private long waitedInVain;

  private int missed;

  private Pin(long frameBytes, PinnedReader held, PinnedReader spare, DatabaseFile file) {
    this.restart = new LogRestart(file);
    this.guard = file.guard();
    this.litestream = new LitestreamRestart(guard);
    this.frameBytes = frameBytes;
    this.held = held;
    this.spare = spare;
  }

  /** Connects; holds nothing before the first {@link #renew}. */
  public static Pin open(DatabaseFile file) throws SQLException {
    PinnedReader held = PinnedReader.open(file);
    boolean done = false;
    try {
      long pageBytes = Statements.number(held.connection(), "PRAGMA main.page_size");
      Pin pin = new Pin(pageBytes, held, PinnedReader.open(file), file);
      done = true;
      return pin;
    } finally {
      if (!done) {
        held.close();
      }
    }
  }

  /**
   * Looks at the file as it is now, and moves on to it if its schema is the known one; else stays.
   *
   * @return what the file says now
   */
  public synchronized Header renew(Header known) throws SQLException {
    Header now = move(known);
    moves++;
    if (!now.equals(known) || moves % MOVES != 0) {
      return now;
    }
    long frames = spare.frames();
    if (frameBytes * frames < MOST_WAL_BYTES) {
      return now;
    }
    checkpoint(); // most is copied while the state is still held
    if (gapless.getAsBoolean() || missed >= MOST_MISSED) {
      boolean stuck = frameBytes * Math.abs(frames - waitedInVain) < MOST_WAL_BYTES;
      Optional<Header> after =
          stuck ? Optional.of(now) : restart.locked(() -> handOver(known, frames));
      if (after.isPresent() || frameBytes * frames < MOST_POSTPONED * MOST_WAL_BYTES) {
        return after.orElse(now);
      }
    }
    letGo();
    boolean busy = !checkpoint() || spare.frames() > frames;
    guard.allowRestart(Duration.ZERO);
    if (busy) {
      awaitRestart(frames);
    }
    return move(known);
  }

  /**
   * With the write lock. A reader that begins when all is copied lets the next commit restart the
   * log.
   */
  private Header handOver(Header known, long frames) throws SQLException {
    Header now = move(known);
    if (now.equals(known)) {
      letGo();
      checkpoint();
      waitedInVain = spare.isLogCopied() ? 0 : frames; // another reader is in the way
      missed = 0;
      guard.allowRestart(Duration.ZERO);
      now = move(known);
    }
    return now;
  }

  /** Sets when the write lock is worth taking, so that no migration falls into a gap. */
  synchronized void avoidGapsIf(BooleanSupplier worthwhile) {
    gapless = worthwhile;
  }

  /** False when another connection is making one. */
  @CanIgnoreReturnValue
  private boolean checkpoint() throws SQLException {
    return Statements.number(spare.connection(), "PRAGMA main.wal_checkpoint(PASSIVE)") == 0;
  }

  /** How many frames the write-ahead log has. */
  synchronized long frames() throws SQLException {
    return spare.frames();
  }

  /** Whether a state is held while another connection is making a checkpoint; else makes one. */
  synchronized boolean holdsUpCheckpoint() throws SQLException {
    return header != null && !checkpoint();
  }

  /**
   * Lets go for a moment if a checkpoint is under way, and else makes one. A checkpoint that waits
   * for readers waits for one read lock after the other (walCheckpoint in SQLite's wal.c). If the
   * pin has taken that lock meanwhile, moving on does not help: the newer reader shares it with the
   * older one, and so it is never free.
   */
  synchronized void stepAside(Header known) throws SQLException {
    litestream.idle(spare);
    // A reader that begins when all is copied does not use the log, and is in no checkpoint's way.
    boolean copied = spare.isLogCopied();
    if (!move(known).equals(known) || copied) {
      return;
    }
    if (!checkpoint()) {
      letGo();
      long begin = System.nanoTime();
      while (!checkpoint() && System.nanoTime() - begin < ASIDE_NANOS) {
        LockSupport.parkNanos(LOOK_NANOS); // nobody tells
      }
    }
    var unused = move(known);
  }

  /**
   * Nobody catches up with an application that commits without a pause. But it makes a checkpoint
   * itself after its next commit, and starts the log anew with the one after that. Where that does
   * not happen, as beside a long reader, it is not waited for until the log has grown as much
   * again.
   *
   * @param before frames in the log a moment ago
   */
  private void awaitRestart(long before) throws SQLException {
    long frames = spare.frames();
    if (frames < before || frameBytes * Math.abs(frames - waitedInVain) < MOST_WAL_BYTES) {
      return;
    }
    long begin = System.nanoTime();
    waitedInVain = frames;
    guard.allowRestart(RESTART);
    while (System.nanoTime() - begin < RESTART.toNanos()) {
      if (spare.frames() < frames) {
        waitedInVain = 0;
        missed = 0;
        return;
      }
      LockSupport.parkNanos(LOOK_NANOS); // nobody tells
    }
    missed += spare.copiedFrames() >= before ? 1 : 0;
  }

  private Header move(Header known) throws SQLException {
    boolean release = litestream.isAwaited(spare);

    Header now = spare.begin();
    boolean moved = false;
    try {
      if (now.equals(known) && release) {
        letGo();
      } else if (now.equals(known)) {

        holding.accept(true);
        endHeld();
        PinnedReader former = held;
        held = spare;
        spare = former;
        header = now;
        outdated = false;
        moved = true;
      }
      return now;
    } finally {
      if (!moved) {
        spare.end();
      }
    }
  }

  /**
   * The same after Marmot itself has written rows. An older state would show them as changes of the
   * application, so it is released.
   */
  public synchronized Header renewAfterOwnWrite(Header known) throws SQLException {
    outdated = true;
    Header now = renew(known);
    if (outdated) {
      letGo();
    }
    return now;
  }

  /**
   * Counts the read locks of this process without the snapshot's. Readers of the newest state share
   * one lock, so a snapshot of that state is released for the count.
   */
  synchronized int otherReadLocks(Header known, IntSupplier count) {
    try {
      if (!move(known).equals(known)) {
        return count.getAsInt() - (header == null ? 0 : 1);
      }
      letGo();
      int others = count.getAsInt();
      var unused = move(known);
      return others;
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("look for open transactions", e);
    }
  }

  /** The file as it was; empty when there is no such state. Valid until the next call. */
  public synchronized Optional<Connection> before() {
    return header == null || outdated ? Optional.empty() : Optional.of(held.connection());
  }

  /** Lets the state go. */
  public synchronized void letGo() throws SQLException {

    holding.accept(false);
    endHeld();
  }

  /**
   * Tells the log's reader before each state is let go, and whether a newer one is held by then.
   */
  synchronized void protect(WalRowids wal) {
    holding = wal::snapshotHeld;
  }

  private void endHeld() throws SQLException {
    if (header != null) {
      header = null;
      held.end();
    }
  }

  @Override
  public synchronized void close() throws SQLException {
    PinnedReader one = held;
    PinnedReader other = spare;
    try (restart;
        one;
        other) {
      letGo();
    }
  }
}
