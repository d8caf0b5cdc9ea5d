package dev.marmot.sqlite.file.db;

import dev.marmot.sqlite.OpenTransactions;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Observes whether the application has a transaction open on a file. A transaction that has read
 * cannot write after another connection has committed, whatever its busy timeout is, so Marmot's
 * writes wait for their {@link WriteTurn}. Thread-safe.
 */
public final class ApplicationTransactions {
  /** The longest wait. Other nodes end the epoch of a node that is stalled for twice as long. */
  static final Duration LIMIT = Duration.ofMinutes(1);

  /** A process that reads throughout so many commits has an outdated snapshot: it cannot write. */
  static final int OUTDATING_COMMITS = 16;

  private static final Logger log = LoggerFactory.getLogger(ApplicationTransactions.class);

  /** Observations that are further apart are not taken for the same transaction. */
  private static final long CONTINUOUS_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final long WARN_AFTER_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Files whose application runs in this process. */
  private static final Set<Path> EMBEDDED = ConcurrentHashMap.newKeySet();

  /** What the application is doing. */
  enum Activity {
    IDLE,
    /** It holds the write lock, so no commit of Marmot's can fail its transaction. */
    WRITING,
    READING
  }

  private final Supplier<WalLocks> locks;
  private final Supplier<OpenTransactions> readLocks;
  private final LongSupplier clock;
  private final BooleanSupplier embedded;
  private final Runnable locksHold;
  private final Set<Long> longRunning = new HashSet<>();
  private Set<Long> reading = Set.of();
  private long readingSince;
  private long observedAt;
  private long logModified;
  private int commits;
  private long waitedNanos;
  private long waitingAt;
  private long suspendedUntil;
  private volatile @Nullable WriteTurn applying;
  private Supplier<Duration> heldUp = () -> Duration.ZERO;
  private volatile Runnable lastCheck = () -> {};
  private volatile ToIntFunction<IntSupplier> withoutSnapshot = IntSupplier::getAsInt;

  ApplicationTransactions(Path database) {
    this(
        () -> WalLocks.read(database),
        new ReadLocks(database)::look,
        System::nanoTime,
        () -> EMBEDDED.contains(database),
        () -> SqliteCopies.check(database));
    this.heldUp = WaitingClients.of(database)::heldUpFor;
  }

  ApplicationTransactions(Supplier<WalLocks> locks, LongSupplier nanos) {
    this(locks, () -> OpenTransactions.UNKNOWN, nanos, () -> false, () -> {});
  }

  private ApplicationTransactions(
      Supplier<WalLocks> locks,
      Supplier<OpenTransactions> readLocks,
      LongSupplier nanos,
      BooleanSupplier embedded,
      Runnable locksHold) {
    this.readLocks = readLocks;
    this.locksHold = locksHold;
    this.embedded = embedded;
    this.locks = locks;
    this.clock = nanos;
    this.suspendedUntil = nanos.getAsLong();
  }

  /** Those of the connection's file; none unless a {@link DatabaseFile} opened it. */
  public static ApplicationTransactions of(Connection connection) {
    return connection instanceof FileConnection file
        ? file.transactions
        : new ApplicationTransactions(() -> WalLocks.NONE, System::nanoTime);
  }

  /** Declares whether the application of a file runs in this process. */
  public static void embedded(Path database, boolean embedded) {
    if (embedded) {
      EMBEDDED.add(database.toAbsolutePath());
    } else {
      EMBEDDED.remove(database.toAbsolutePath());
    }
  }

  /**
   * Keeps Marmot's read snapshot from being taken for a transaction of an embedded application.
   *
   * @param count runs a count of this process's read locks, and leaves out that of the snapshot
   */
  public void discountSnapshot(ToIntFunction<IntSupplier> count) {
    withoutSnapshot = count;
  }

  /**
   * Begins to wait for a moment to write.
   *
   * @param migrating whether a migration may be under way. A write transaction is then waited for,
   *     too, because the tool's next transaction follows at once
   */
  public WriteTurn turn(boolean migrating) {
    return new WriteTurn(this, migrating);
  }

  /** See {@link WaitingClients#areHeldUp}. */
  public boolean holdsUpClients() {
    return holdsUpClients(WaitingClients.PATIENCE);
  }

  /** The same for at least this long. */
  public boolean holdsUpClients(Duration time) {
    return heldUp.get().compareTo(time) >= 0;
  }

  /** Whether a commit now could fail a transaction of the application. */
  public boolean anyReading() {
    return observe() == Activity.READING;
  }

  /** A quick look that does not tell readers from writers. */
  public OpenTransactions open() {
    return embedded.getAsBoolean() ? OpenTransactions.UNKNOWN : readLocks.get();
  }

  /** Sets what {@link #confirmApply} runs last. */
  public void checkBeforeCommit(Runnable check) {
    lastCheck = check;
  }

  /** Sets the turn in which the applier writes; null when it writes regardless. */
  public void applyIn(@Nullable WriteTurn turn) {
    applying = turn;
  }

  /** The applier is about to commit: see {@link WriteTurn#confirm}. */
  public void confirmApply() {
    locksHold.run();
    WriteTurn turn = applying;
    if (turn != null) {
      turn.confirm();
    }
    lastCheck.run();
  }

  long now() {
    return clock.getAsLong();
  }

  /**
   * The same as {@link #anyReading} for a caller that holds the write lock. Its own read lock hides
   * those of an embedded application.
   */
  boolean anyOtherProcessReading() {
    return !isSuspended() && judge(held()) == Activity.READING;
  }

  Activity observe() {
    if (isSuspended()) {
      return Activity.IDLE;
    }
    WalLocks held = held();
    boolean inProcess =
        embedded.getAsBoolean()
            && held.ownReadLocks() > 0
            && withoutSnapshot.applyAsInt(() -> locks.get().ownReadLocks()) > 0;
    return judge(inProcess ? held.withReader(ProcessHandle.current().pid()) : held);
  }

  /** The list of all locks is slow, so it is read only where there may be some. */
  private WalLocks held() {
    return open() == OpenTransactions.NONE ? WalLocks.NONE : locks.get();
  }

  private synchronized Activity judge(WalLocks held) {
    long now = now();
    longRunning.retainAll(held.readers());
    Set<Long> readers = new TreeSet<>(held.readers());
    readers.removeAll(held.writers());
    readers.removeAll(longRunning);
    if (!readers.equals(reading) || now - observedAt > CONTINUOUS_NANOS) {
      readingSince = now;
      commits = 0;
    } else if (held.logModified() != logModified) {
      commits++;
    }
    observedAt = now;
    logModified = held.logModified();
    Duration limit = holdsUpClients() ? WaitingClients.PATIENCE : LIMIT;
    if (!readers.isEmpty()
        && (commits >= OUTDATING_COMMITS || now - readingSince >= limit.toNanos())) {
      log.atInfo().addKeyValue("processes", readers).log("not waiting for long-running readers");
      longRunning.addAll(readers);
      readers = Set.of();
    }
    reading = readers;
    if (!readers.isEmpty()) {
      return Activity.READING;
    }
    return held.writers().isEmpty() ? Activity.IDLE : Activity.WRITING;
  }

  /** A write has been waiting for so long; zero when it goes ahead. */
  synchronized void waited(long nanos) {
    waitedNanos = nanos;
    waitingAt = now();
  }

  /** A write has reached the limit. Those that have queued up behind it do not wait again. */
  synchronized void suspend() {
    if (!isSuspended()) {
      longRunning.addAll(reading);
      log.atWarn().addKeyValue("processes", longRunning).log("writing despite open transactions");
      suspendedUntil = now() + LIMIT.toNanos();
    }
  }

  private synchronized boolean isSuspended() {
    return now() - suspendedUntil < 0;
  }

  /** What the operator should know; empty unless replication waits, or has just stopped waiting. */
  public synchronized Optional<String> warning() {
    if (isSuspended()) {
      return Optional.of(
          "other processes kept transactions open for %d s, so Marmot writes without waiting for them: one that reads first and writes later may fail with \"database is locked\"; begin it with BEGIN IMMEDIATE"
              .formatted(LIMIT.toSeconds()));
    }
    if (waitedNanos < WARN_AFTER_NANOS || now() - waitingAt > CONTINUOUS_NANOS) {
      return Optional.empty();
    }
    return Optional.of(
        "replication has waited %d s for open transactions on the database (process ids %s), because a write by Marmot would fail them; it continues when they end, or after %d s"
            .formatted(TimeUnit.NANOSECONDS.toSeconds(waitedNanos), reading, LIMIT.toSeconds()));
  }
}
