package dev.marmot.sqlite.patch;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.db.Waiting;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * What the pending rows of a file were before the application changed them
 * (docs/internals/merging.md#before-images). It is a cache: without it, rows are sent whole.
 * Thread-safe.
 *
 * <p>Its lock makes the memory fit what a transaction reads: captures and moves of the read
 * snapshot hold it from before their first read, and the applier while it commits rows. Whoever
 * holds it never waits for SQLite's write lock.
 */
public final class BeforeImages {
  private static final long MOST_BYTES = Math.min(64L << 20, Runtime.getRuntime().maxMemory() / 8);
  private static final long WRITERS_MATTER_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final ReentrantLock lock = new ReentrantLock();
  private final StoreOptions options;
  private final PendingVersions versions;
  private final PinnedRows pinned;
  private final AtomicLong fallbacks = new AtomicLong();
  private volatile MergePolicy policy;
  private volatile BooleanSupplier allowed = () -> false;
  private volatile BooleanSupplier adding = () -> false;
  private volatile boolean active;
  private volatile long scanned;
  private volatile long bytes;
  private volatile long foreignNanos = System.nanoTime() - WRITERS_MATTER_NANOS;
  private boolean sending;
  private boolean oneWriter;

  public BeforeImages(StoreOptions options, MergePolicy policy, ReplicaState state) {
    this(options, policy, state, MOST_BYTES);
  }

  BeforeImages(StoreOptions options, MergePolicy policy, ReplicaState state, long mostBytes) {
    this.options = options;
    this.policy = policy;
    this.oneWriter = state.writers().hasOneWriter();
    this.versions = new PendingVersions(state.newestOwnSeq(), mostBytes);
    this.versions.ordered(state.newestOwnSeq(), state.newestSeenOwnSeq());
    this.pinned = new PinnedRows(options, versions);
  }

  public void lock() {
    lock.lock();
  }

  public void unlock() {
    scanned = versions.scanned();
    bytes = versions.bytes();
    lock.unlock();
  }

  /** Runs something under the lock. */
  @CanIgnoreReturnValue
  public <T> T locked(Waiting.Action<T> action) throws SQLException {
    lock();
    try {
      return action.run();
    } finally {
      unlock();
    }
  }

  private void change(Runnable change) {
    lock();
    try {
      change.run();
    } finally {
      unlock();
    }
  }

  /** The file is open and its rows are about to be sent; nothing is remembered before. */
  public void begin(BooleanSupplier allNodesMerge, BooleanSupplier allNodesAdd) {
    adding = allNodesAdd;
    allowed = allNodesMerge;
    change(
        () -> {
          sending = true;
          follow(policy, oneWriter);
        });
  }

  public MergePolicy policy() {
    return policy;
  }

  /** Whether all members add logged increments and know repairs. */
  public boolean allHaveFormatFour() {
    return adding.getAsBoolean();
  }

  StoreOptions options() {
    return options;
  }

  /** Whether any table merges, and several nodes write. */
  public boolean isActive() {
    return active;
  }

  /** Updates that were sent as whole rows for want of a before-image. */
  public long fallbacks() {
    return fallbacks.get();
  }

  /** About how much heap the before-images take. */
  public long bytes() {
    return bytes;
  }

  /** Whether a gap in the read snapshot would cost more than taking the write lock for a moment. */
  public boolean needsHandover() {
    return active
        && (policy.has(PolicyRule.Kind.COUNTER)
            || System.nanoTime() - foreignNanos < WRITERS_MATTER_NANOS);
  }

  /** Another node writes, too. */
  public void foreignWrite() {
    foreignNanos = System.nanoTime();
  }

  /**
   * The read snapshot moves on. Call under the lock, while the former one is still held.
   *
   * @param next has begun its snapshot under the lock
   */
  public void pinMoves(SnapshotReader next, long cookie) throws SQLException {
    if (active) {
      long newest = next.newestSeq();
      if (newest > versions.scanned()) {
        if (!options.keeps(MergeRule.PIN_BEFORE_FIRST_WRITE)) {
          pinned.hold(next, cookie, newest);
        }
        versions.scan(pinned.view(next, cookie), newest, policy, pinned);
      }
      pinned.hold(next, cookie, newest);
    }
  }

  /** The same without a former one, and under a schema whose tables may not be identified yet. */
  public void pinBegins(SnapshotReader first, long cookie) throws SQLException {
    pinned.holdUnidentified(first, cookie, first.newestSeq());
  }

  /**
   * Whether the read snapshot has to move on before the writes up to this change log row are
   * applied.
   */
  public boolean pinIsBefore(long seq) throws SQLException {
    return locked(() -> pinned.isBefore(seq));
  }

  /** Call before the read snapshot ends without a successor. */
  public void pinEnds() {
    change(pinned::release);
  }

  /** Reads the log as far as a transaction sees it; that holds this lock or SQLite's write lock. */
  public void scan(LogView view, long newest) throws SQLException {
    if (active && newest > scanned) {
      locked(
          () -> {
            pinned.offer(view.schema());
            versions.scan(view, newest, policy, pinned);
            return true;
          });
    }
  }

  /**
   * Says of each captured row what was done to it. Call under the lock, in the capture's
   * transaction.
   */
  public CapturedChanges describe(
      LogView view, long afterSeq, CapturedChanges captured, RowEdits.Shadowed shadowed)
      throws SQLException {
    scan(view, captured.newest().seq());
    versions.capturesAfter(afterSeq);
    versions.capturedUpTo(captured.maxSeq(), captured.newest().seq());
    if (!active) {
      return captured;
    }
    RowEdits edits =
        new RowEdits(
            versions, policy, options, shadowed, allowed.getAsBoolean(), adding.getAsBoolean());
    List<RowImage> rows = edits.describe(view, afterSeq, captured.rows());
    fallbacks.addAndGet(edits.fallbacks());
    return captured.withRows(rows);
  }

  /** The memory as the applier sees it through its connection. */
  public RememberedRows remembered(LogView view) {
    return new RememberedRows(this, versions, view);
  }

  /**
   * The ordered rows under the pending keys of a read transaction, where no other node has written
   * them.
   *
   * @param begin begins that transaction on the connection, and gives its schema cookie
   */
  public Map<Long, RowImage> orderedRows(Connection connection, Waiting.Action<Long> begin)
      throws SQLException {
    return locked(
        () -> {
          long cookie = begin.run();
          if (!active || !options.keeps(MergeRule.DONOR_KEEPS_BEFORE_IMAGES)) {
            return Map.of();
          }
          SnapshotReader reader = new SnapshotReader(connection);
          LogView view = pinned.view(reader, cookie);
          versions.scan(view, reader.newestSeq(), policy, pinned);
          return remembered(view).all(Bookkeeping.load(connection).newestOwnSeq());
        });
  }

  /**
   * What an apply transaction means for the memory.
   *
   * @param lost keys whose pending writes it has discarded
   * @param rebased pending keys into whose rows it has merged; a capture may have run meanwhile
   * @param cancelled keys whose resends or repairs it has cancelled, with their change log rows
   * @param renumbered in the order in which it has done so
   * @param invalidates whether it has changed any pending rows or their keys in other ways
   */
  public record Commit(
      ReplicaState state,
      MergePolicy policy,
      AppliedRows rows,
      Set<Long> lost,
      Set<Long> rebased,
      Map<Long, Long> cancelled,
      List<RenumberedRow> renumbered,
      boolean invalidates) {}

  /** Call after the commit; under the lock since before it, unless it has changed no row. */
  public void committed(Commit commit) {
    change(
        () -> {
          long ownSeq = commit.state().newestOwnSeq();
          versions.applied(ownSeq);
          versions.ordered(ownSeq, commit.state().newestSeenOwnSeq());
          noteChanges(commit);
          if (!commit.renumbered().isEmpty()) {
            versions.follow(commit.renumbered(), options.keeps(MergeRule.VERSIONS_FOLLOW_MOVES));
            noteChanges(commit); // it may name a row by either key
          }
          pinned.override(commit.rows(), ownSeq);
          if (commit.invalidates()) {
            restart();
          }
          follow(commit.policy(), commit.state().writers().hasOneWriter());
        });
  }

  private void noteChanges(Commit commit) {
    commit.lost().forEach(versions::forget);
    commit.rebased().forEach(versions::rebased);
    commit.cancelled().forEach(versions::cancelled);
  }

  @SuppressWarnings("ReferenceEquality") // each change makes another object
  private void follow(MergePolicy next, boolean hasOneWriter) {
    boolean merges = sending && !hasOneWriter && next.has(PolicyRule.Kind.MERGE);
    if (merges != active || (next != policy && !next.hasModesOf(policy))) {
      restart();
    }
    policy = next;
    oneWriter = hasOneWriter;
    active = merges;
  }

  private void restart() {
    versions.restart();
    pinned.release();
  }
}
