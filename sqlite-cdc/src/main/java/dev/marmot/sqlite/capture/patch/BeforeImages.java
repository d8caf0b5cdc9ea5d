package dev.marmot.sqlite.capture.patch;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.scratch.Scratch;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the pending rows of a file were before the application changed them: their versions in
 * flight, or else their rows in the mirror (docs/internals/merging.md#before-images). Thread-safe.
 *
 * <p>Its lock makes the versions fit what a transaction reads: a capture holds it from before its
 * first read, and the applier while it commits rows. Whoever holds it never waits for SQLite's
 * write lock.
 */
public final class BeforeImages implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(BeforeImages.class);

  /** For so long after another node's row, the next one is likely to take the write lock anyway. */
  private static final long WRITERS_MATTER_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** A split transaction's rows are followed through so many later rows of the change log. */
  private static final int MOVES_AHEAD = 100_000;

  private final ReentrantLock lock = new ReentrantLock();
  private final ReentrantLock turn = new ReentrantLock(true);
  private final StoreOptions options;
  private final PendingVersions versions;

  private final AtomicLong fallbacks = new AtomicLong();
  private volatile MirrorLink mirror;
  private volatile MergePolicy policy;
  private volatile boolean active;
  private volatile long scanned;
  private volatile long bytes;
  private volatile long foreignNanos = System.nanoTime() - WRITERS_MATTER_NANOS;
  private volatile boolean fileDistrusted;
  private boolean sending;
  private boolean oneWriter;

  /**
   * @param newest row of the change log
   */
  public BeforeImages(StoreOptions options, MergePolicy policy, ReplicaState state, long newest) {
    this.mirror = new MirrorLink(options);
    this.options = options;
    this.policy = policy;
    this.oneWriter = state.writers().hasOneWriter();
    this.versions =
        new PendingVersions(state.newestOwnSeq(), newest, options.historyBytes(), () -> mirror);
    this.versions.ordered(state.newestOwnSeq(), state.newestSeenOwnSeq());
  }

  /** Call before anything is captured. */
  public void use(MirrorLink link) {
    mirror = link;
  }

  public MirrorLink mirror() {
    return mirror;
  }

  /** Whether the file may have lost pages, so that its difference from the mirror is no write. */
  public void distrustFile(boolean distrusted) {
    fileDistrusted = distrusted;
  }

  boolean distrustsFile() {
    return fileDistrusted;
  }

  /** Whether a capture at this position has to wait for the mirror. */
  public boolean awaitsMirror(long position) {
    return active && mirror.isAwaitedAt(position);
  }

  /** Held by an apply transaction, or by the capture of a large transaction. Take it first. */
  public ReentrantLock turn() {
    return turn;
  }

  public void lock() {
    lock.lock();
  }

  public void unlock() {
    scanned = versions.scanned();
    bytes = versions.bytes();
    mirror.release();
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

  /** The same without a result. */
  public void change(Runnable change) {
    lock();
    try {
      change.run();
    } finally {
      unlock();
    }
  }

  /** The file is open and its rows are about to be sent; nothing is remembered before. */
  public void begin() {
    change(
        () -> {
          sending = true;
          follow(policy, oneWriter);
        });
  }

  public MergePolicy policy() {
    return policy;
  }

  StoreOptions options() {
    return options;
  }

  /** Whether several nodes write. */
  public boolean isActive() {
    return active;
  }

  /** Updates that were sent as whole rows for want of a before-image. */
  public long fallbacks() {
    return fallbacks.get();
  }

  /** About how much heap the pending keys and their versions in flight take. */
  public long bytes() {
    return bytes;
  }

  /** Whether a gap in the read snapshot would cost more than taking the write lock for a moment. */
  public boolean needsHandover() {
    return active && System.nanoTime() - foreignNanos < WRITERS_MATTER_NANOS;
  }

  /** Another node writes, too. */
  public void foreignWrite() {
    foreignNanos = System.nanoTime();
  }

  /** How many rows up to this one {@link #scan} has yet to read. */
  public long unscanned(long newest) {
    return active ? newest - scanned : 0;
  }

  /** Reads the log as far as a transaction sees it; that holds this lock, or is the applier's. */
  public void scan(LogView view, long newest) throws SQLException {
    if (active && newest > scanned) {
      locked(
          () -> {
            versions.scan(view, newest, policy);
            return true;
          });
    }
  }

  /**
   * Begins to describe a capture. Call under the lock, in its transaction.
   *
   * @param allParts whether further parts of this capture follow the first, up to the end of the
   *     log
   */
  public RowEdits edits(
      LogView view,
      long afterSeq,
      CapturedChanges first,
      RowEdits.Shadowed shadowed,
      Scratch scratch,
      boolean allParts)
      throws SQLException {
    scan(view, first.newest().seq());
    versions.capturesAfter(view, afterSeq);
    KeyMoves moves =
        new KeyMoves(
            versions, afterSeq, allParts ? Long.MAX_VALUE : first.maxSeq() + MOVES_AHEAD, scratch);
    return new RowEdits(
        this,
        versions,
        shadowed,
        first,
        new RowEdits.Tail(view, afterSeq, moves, allParts && versions.hasMovesAfter(afterSeq)));
  }

  /** Says of each row of a part what was done to it. */
  public CapturedChanges describe(RowEdits edits, CapturedChanges part) throws SQLException {
    versions.capturedUpTo(part.maxSeq(), part.newest().seq());
    if (!active) {
      return part;
    }
    int before = edits.fallbacks();
    List<RowImage> rows = edits.describe(part.rows());
    fallbacks.addAndGet(edits.fallbacks() - before);
    return part.withRows(rows);
  }

  /**
   * The versions as the applier sees them through its connection.
   *
   * @param position up to which its transaction has applied all entries
   * @param ownSeq the same for this node's change sets
   */
  public RememberedRows remembered(LogView view, long position, long ownSeq, Set<Long> vacated) {
    return new RememberedRows(
        this, versions, view, new PendingVersions.Base(position, ownSeq, vacated));
  }

  /**
   * What an apply transaction means for the memory.
   *
   * @param lost keys whose pending writes it has discarded
   * @param rebased pending keys into whose rows it has merged; a capture may have run meanwhile
   * @param cancelled keys whose resends it has cancelled, with their change log rows
   * @param renumbered in the order in which it has done so
   * @param invalidates whether it has changed any pending rows or their keys in other ways
   */
  public record Commit(
      ReplicaState state,
      MergePolicy policy,
      Set<Long> lost,
      Set<Long> rebased,
      Map<Long, Long> cancelled,
      List<RenumberedRow> renumbered,
      boolean invalidates) {}

  /** Call after the commit; under the lock since before it, unless it has changed no row. */
  public void committed(Commit commit) {
    change(
        () -> {
          try {
            advance(commit);
          } catch (SQLException e) {
            log.atWarn()
                .setCause(e)
                .log("versions in flight forgotten; check the space for temporary files");
            versions.restart();
          }
          follow(commit.policy(), commit.state().writers().hasOneWriter());
        });
  }

  private void advance(Commit commit) throws SQLException {
    long ownSeq = commit.state().newestOwnSeq();
    versions.applied(ownSeq);
    versions.ordered(ownSeq, commit.state().newestSeenOwnSeq());
    noteChanges(commit);
    if (!commit.renumbered().isEmpty()) {
      versions.follow(commit.renumbered());
      noteChanges(commit); // it may name a row by either key
    }
    if (commit.invalidates()) {
      versions.restart();
    }
  }

  private void noteChanges(Commit commit) throws SQLException {
    for (long key : commit.lost()) {
      versions.forget(key);
    }
    for (long key : commit.rebased()) {
      versions.rebased(key);
    }
    for (Map.Entry<Long, Long> key : commit.cancelled().entrySet()) {
      versions.cancelled(key.getKey(), key.getValue());
    }
  }

  private void follow(MergePolicy next, boolean hasOneWriter) {
    boolean merges = sending && !hasOneWriter;
    if (merges != active) {
      versions.restart();
    }
    policy = next;
    oneWriter = hasOneWriter;
    active = merges;
  }

  @Override
  public void close() {
    change(versions::restart);
  }
}
