package dev.marmot.node.replication.mirror;

import dev.marmot.node.replication.mirror.OpenMirror.Standing;
import dev.marmot.node.replication.order.Floors;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.mirror.storage.SpoolSpan;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The upkeep of one open mirror: what its readers see, and what it may forget. Guarded by the lock
 * of {@link MirrorSupply}, unless a method says otherwise.
 */
final class KeptMirror {
  static final String SEEDED = "its mirror was seeded, and the order log has yet to accept it";

  private static final long MIN_SPOOL_BYTES = 16 << 20;

  /** For a mirror that the file does not need, the Raft logs keep entries no longer than this. */
  private static final Duration MAX_LAG = Duration.ofHours(1);

  private final MirrorParts parts;
  private final OpenMirror open;
  private final boolean former;

  /**
   * The change sets up to this change log row should supply the rows that it lacks or estimates.
   */
  private final long pendingUpTo;

  /** Null unless it serves the feed. */
  private @Nullable SpoolSpan span;

  private volatile long forgotten = -1;
  private long goal = -1;
  private Instant goalSince;

  KeptMirror(MirrorParts parts, OpenMirror open) {
    this.parts = parts;
    this.open = open;
    this.former = parts.awaitsSeed() && !open.standing().seeded();
    this.pendingUpTo = parts.store().state().newestOwnSeq() + parts.store().pendingChanges();
    this.goalSince = parts.now();
  }

  /** Thread-safe. */
  OpenMirror open() {
    return open;
  }

  /** Thread-safe. */
  long position() {
    return open.position();
  }

  /** Whether it only supplies before-images, because its file awaits a seed. Thread-safe. */
  boolean isFormer() {
    return former;
  }

  /** The position up to which it has dropped its former rows; -1 at first. Thread-safe. */
  long forgotten() {
    return forgotten;
  }

  void omitIndexes() {
    if (parts.isNeeded() && !former) {
      open.omitIndexes();
    }
  }

  /**
   * Hides its feed, until it is exact. After an upgrade the spool goes on unless a row is
   * estimated, so that the seed's node continues the sinks.
   */
  void withholdFeed() {
    Standing standing = open.standing();
    open.feed(
        parts.awaitsSeed()
            && parts.uses().spool().isPresent()
            && !standing.estimates()
            && standing.unknownRows() == 0);
    span = null;
    parts
        .view()
        .hide(
            standing.seeded()
                ? SEEDED
                : "its mirror lacks rows that this node has yet to send; see marmot held");
  }

  /** Tells the logs and the readers where it stands. */
  void publish() throws IOException {
    Standing standing = open.standing();
    if (standing.unknownRows() > 0
        && (standing.phase().isPresent()
            || (parts.isNeeded() && position() >= parts.filePosition()))) {
      throw new IOException("it lacks %d rows, and tables merge".formatted(standing.unknownRows()));
    }
    parts.chunks().keepFor(open.synced());
    if (span == null && standing.isExact() && !former) {
      open.feed(parts.uses().spool().isPresent());
      span = trimSpool(Long.MAX_VALUE);
    }
    SpoolSpan shown = span;
    if (shown != null && position() >= 0) {
      parts.view().show(open.file(), new SpoolSpan(shown.oldest(), position(), shown.bytes()));
    }
  }

  void sync() throws IOException {
    open.sync();
    publish();
  }

  private SpoolSpan trimSpool(long room) {
    return parts
        .uses()
        .spool()
        .map(limits -> open.trimSpool(Math.min(room, limits.bytes()), limits.age()))
        .orElse(new SpoolSpan(position(), position(), 0));
  }

  /** Whether the writes whose rows it has estimated are applied. Thread-safe. */
  boolean hasOutdatedEstimates() {
    return open.standing().estimates() && hasSentPending();
  }

  private boolean hasSentPending() {
    return parts.store().state().newestOwnSeq() >= pendingUpTo;
  }

  /** A pending write may be given up before it is sent, and then supplies no row. */
  boolean lacksRowsForGood() {
    return open.standing().unknownRows() > 0
        && hasSentPending()
        && position() >= parts.filePosition();
  }

  /** A mirror stays while the file needs a snapshot, too: the installation needs its rows. */
  void checkLogs(long filePosition) throws IOException {
    long needed = Floors.needed(parts.logs());
    if (position() < needed && needed <= filePosition) {
      throw new IOException("the raft logs no longer hold the entries that it needs");
    }
  }

  /** Throws if it can no longer follow a file at this position. */
  void check(long filePosition) throws IOException {
    checkLogs(filePosition);
    if (!Files.exists(open.file())) {
      throw new IOException(open.file() + " was deleted");
    }
    if (parts.isNeeded() || position() >= goal) {
      goal = filePosition;
      goalSince = parts.now();
    } else if (parts.now().isAfter(goalSince.plus(MAX_LAG))) {
      throw new IOException("it lags by more than %d minutes".formatted(MAX_LAG.toMinutes()));
    }
  }

  /** Drops what a file with this durable state no longer reads. */
  void forgetUpTo(ReplicaState durable) {
    if (forgotten < durable.position()) {
      open.forgetUpTo(durable);
      forgotten = Math.min(durable.position(), position());
    }
  }

  /** Keeps the spool within its limits. On a disk that is nearly full, it only reuses its pages. */
  void trimFeed() throws IOException {
    SpoolSpan shown = span;
    if (shown != null) {
      boolean low = parts.files().freeBytes().getAsLong() < MirrorFiles.LOW_BYTES;
      span = trimSpool(low ? Math.max(MIN_SPOOL_BYTES, shown.bytes()) : Long.MAX_VALUE);
      publish();
    }
  }
}
