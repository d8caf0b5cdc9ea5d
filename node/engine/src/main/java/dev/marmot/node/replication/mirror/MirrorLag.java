package dev.marmot.node.replication.mirror;

import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Decides how far the application's file may apply entries before the mirror, and makes the mirror
 * catch up (docs/internals/merging.md#the-mirror-lags). Thread-safe.
 */
final class MirrorLag {
  /** A log that cannot be read for so long while a skip waits has lost those entries. */
  private static final Duration MAX_UNREADABLE = Duration.ofMinutes(1);

  /** A mirror that lacks no more rows may catch up under the application's write lock. */
  private static final int SHORT_LAG_ROWS = 500;

  /** The file waits for a mirror that lacks more rows. */
  private static final int MAX_LAG_ROWS = 50_000;

  private final SqliteReplicaStore store;
  private final Keeper keeper;
  private final FileLead lead = new FileLead();
  private volatile @Nullable Instant skipRefusedSince;

  /** What supplies the mirror, and handles its failures. */
  interface Keeper {
    /** Null without one. Takes no lock. */
    @Nullable OpenMirror mirror();

    /** How it applies the entries up to a position. Takes no lock. */
    OpenMirror.Step stepTo(OpenMirror mirror, long last);

    /** Brings it to a position; false if that is not possible now. */
    boolean reaches(long position);

    /** Brings it as near to a position as possible, and syncs it. */
    void syncAt(long position);
  }

  MirrorLag(SqliteReplicaStore store, Keeper keeper) {
    this.store = store;
    this.keeper = keeper;
  }

  /** Whether the file may apply a transaction that needs no decision. */
  boolean allows(long position, int rows) {
    OpenMirror mirror = keeper.mirror();
    long file = filePosition();
    if (mirror == null
        || !mirror.standing().mayLag()
        || Math.max(mirror.position(), lead.position()) < file
        || (rows() + rows > bound(SHORT_LAG_ROWS) && store.pendingChanges() > 0)) {
      return keeper.reaches(position);
    }
    return (rows() <= bound(MAX_LAG_ROWS) || keeper.reaches(file))
        && (lead.extend(file, position, rows) || keeper.reaches(position));
  }

  /** Whether the file was allowed to reach this position first. */
  boolean canCatchUp(long position) {
    return position <= lead.position();
  }

  /**
   * Takes no lock of the keeper, whose holder may be waiting for the store.
   *
   * @throws MirrorBehindException if the mirror cannot catch up now
   */
  void catchUp(long position) {
    OpenMirror mirror = keeper.mirror();
    if (mirror == null || mirror.position() >= position || !canCatchUp(position)) {
      return;
    }
    boolean reached;
    try {
      reached = mirror.reach(position, keeper.stepTo(mirror, lead.position()));
    } catch (RuntimeException e) {
      throw new MirrorBehindException(position, e); // the keeper meets a lasting failure itself
    }
    if (!reached) {
      throw new MirrorBehindException(position, null);
    }
  }

  /** Catches up now if that would take too long under the application's write lock. */
  void shorten() {
    if (rows() > bound(SHORT_LAG_ROWS)) {
      catchUp(filePosition());
    }
  }

  /** Whether the file will soon have to wait. */
  boolean isFar() {
    return rows() > bound(MAX_LAG_ROWS) / 2;
  }

  /**
   * Until the file has a position, it commits only what the mirror has durably applied. False if
   * the mirror cannot catch up yet.
   */
  boolean end(long until) {
    lead.stopUntil(until);
    keeper.syncAt(lead.position());
    OpenMirror mirror = keeper.mirror();
    return mirror == null || mirror.synced().position() >= lead.position();
  }

  /** Whether the file has yet to reach a position that was given to {@link #end}. */
  boolean isForbidden() {
    return lead.isStoppedAt(filePosition());
  }

  /** Whether a log may drop its entries up to a position. */
  boolean allowsSkip(long position) {
    boolean allowed = !store.options().keeps(MergeRule.MIRROR_BEFORE_SKIP) || end(position);
    if (allowed) {
      caughtUp();
    }
    return allowed;
  }

  /**
   * Notes a refused skip. Returns whether the logs must have lost what the mirror needs.
   *
   * @param applies false if the mirror waits for something other than the logs
   */
  boolean hasRefusedTooLong(boolean applies) {
    Instant now = store.options().steadyClock().instant();
    Instant since = skipRefusedSince;
    if (since == null || !applies) {
      skipRefusedSince = now;
      return false;
    }
    return now.isAfter(since.plus(MAX_UNREADABLE));
  }

  /** The mirror has reached the file's position. */
  void caughtUp() {
    skipRefusedSince = null;
  }

  private int bound(int rows) {
    return store.options().bound(rows);
  }

  private long rows() {
    OpenMirror mirror = keeper.mirror();
    return lead.rowsAfter(mirror == null ? Long.MAX_VALUE : mirror.position());
  }

  private long filePosition() {
    return store.state().position();
  }
}
