package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.FileInDoubtException;
import dev.marmot.sqlite.file.bookkeeping.SchemaScheduler;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.ddl.state.Header;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the pin on, on a thread of its own, and takes it out of the way of checkpoints. An
 * application that runs {@code PRAGMA wal_checkpoint(TRUNCATE)} holds the write lock until no
 * reader needs the write-ahead log, and tells nobody; everybody else who could move the pin may be
 * waiting for that lock.
 */
final class PinKeeper implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PinKeeper.class);
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final long RESTING_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Only a checkpoint tells whether another one waits, so the log must rest for so long first. */
  private static final int STILL_ROUNDS = 3;

  /** A checkpoint that is still running after so many rounds is waiting for the read snapshot. */
  static final int PATIENT_ROUNDS = 3;

  private final Pin pin;
  private final Supplier<Header> known;
  private final BooleanSupplier sound;
  private final Thread thread;
  private volatile boolean resting;
  private int stillRounds;
  private long frames;
  private int inTheWay;

  /**
   * Does nothing before {@link #start}.
   *
   * @param known the schema under which the pin may move
   * @param sound whether the file is still itself: no checkpoint must write into another one. The
   *     pin is let go for good when this throws a {@link FileInDoubtException}
   */
  PinKeeper(String name, Pin pin, Supplier<Header> known, BooleanSupplier sound) {
    this.sound = sound;
    this.pin = pin;
    this.known = known;
    this.thread = new Thread(this::run, name + "-pin");
    thread.setDaemon(true);
  }

  void start(SchemaScheduler scheduler) {
    if (!scheduler.schedule(this::scheduledRound)) {
      thread.start();
    }
  }

  /** Skips the check of the file, which depends on real time. */
  private void scheduledRound() {
    try {
      keep();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("advance the read snapshot", e);
    }
  }

  /** Somebody may have committed. Thread-safe. */
  void wake() {
    if (resting) {
      resting = false;
      LockSupport.unpark(thread);
    }
  }

  private void run() {
    while (!thread.isInterrupted()) {
      try {
        round();
      } catch (SQLException | RuntimeException e) {
        log.atDebug()
            .setCause(e)
            .log("cannot keep the read snapshot"); // whoever needs the file is told
      }
      LockSupport.parkNanos(resting ? RESTING_NANOS : PAUSE_NANOS); // nobody tells
    }
  }

  /** What it does ten times a second, and once a second while nobody writes. */
  void round() throws SQLException {
    try {
      if (sound.getAsBoolean()) {
        keep();
      }
    } catch (FileInDoubtException e) {
      resting = true;
      pin.letGo();
    }
  }

  private void keep() throws SQLException {
    Header header = known.get();
    boolean changed = !pin.renew(header).equals(header);
    long before = frames;
    frames = pin.frames();
    stillRounds = frames == before ? Math.min(STILL_ROUNDS, stillRounds + 1) : 0;
    resting = !changed && stillRounds == STILL_ROUNDS;
    // A checkpoint that waits holds the write lock, so the log does not grow.
    inTheWay = changed && stillRounds > 0 && pin.holdsUpCheckpoint() ? inTheWay + 1 : 0;
    if (resting) {
      pin.stepAside(header);
    } else if (inTheWay == PATIENT_ROUNDS) {
      release(pin);
    }
  }

  /** A schema change cannot be captured without the write lock, which the checkpoint holds. */
  static void release(Pin pin) throws SQLException {
    log.info(
        "read snapshot released for a checkpoint: without a mirror, rebuilt tables will be sent whole");
    pin.letGo();
  }

  /** See {@link ComparisonInterrupt#run}. Thread-safe. */
  <T> Optional<T> compare(Connection now, Waiting.Action<T> comparison) throws SQLException {
    return new ComparisonInterrupt(pin, sound).run(now, comparison);
  }

  static void move(Pin pin, Header known) {
    try {
      var unused = pin.renew(known);
    } catch (SQLException e) {
      log.atDebug()
          .setCause(e)
          .log("cannot advance the read snapshot"); // whoever needs the file is told
    }
  }

  @Override
  public void close() {
    thread.interrupt();
    try {
      thread.join(TimeUnit.SECONDS.toMillis(1));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
