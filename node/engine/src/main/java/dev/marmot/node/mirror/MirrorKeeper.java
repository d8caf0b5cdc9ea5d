package dev.marmot.node.mirror;

import dev.marmot.node.replication.apply.MirrorApplier;
import dev.marmot.node.replication.apply.MirrorGate;
import dev.marmot.node.replication.apply.PartUnavailableException;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.Floors;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.StagedReplica;
import dev.marmot.sqlite.UnrepairedRows;
import dev.marmot.sqlite.feed.Mirror;
import dev.marmot.sqlite.feed.SpoolSpan;
import dev.marmot.sqlite.patch.MirrorLink;
import dev.marmot.sqlite.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.store.SqliteReplicaStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the mirror, has it follow the order log, and makes it again when it cannot
 * (docs/internals/merging.md#the-mirror). A failure of the mirror never stops replication.
 * Thread-safe.
 *
 * <p>Invariant: while tables merge, the application's file commits no position that the mirror has
 * not durably reached, and the mirror can be read at the file's durable position.
 */
public final class MirrorKeeper implements MirrorGate, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MirrorKeeper.class);
  private static final Duration MAX_RETRY_PAUSE = Duration.ofMinutes(10);
  private static final long MIN_SPOOL_BYTES = 16 << 20;

  /** The Raft logs keep what the mirror needs, but no longer than this. */
  private static final Duration MAX_LAG = Duration.ofHours(1);

  private final SqliteReplicaStore store;
  private final OrderedLogs logs;
  private final ChunkIndex chunks;
  private final MirrorFiles files;
  private final MirrorUses uses;
  private final ProtocolRules rules;
  private final MirrorLink link;
  private final MirrorView view = new MirrorView();

  /** Fair, so that the applier gets its turn between two steps of the mirror's thread. */
  private final ReentrantLock lock = new ReentrantLock(true);

  private volatile @Nullable Following following;

  /** Why there is no mirror; null while there is one, or one is about to be made. */
  private volatile @Nullable String failure;

  /** The newest position that the applier has asked for. */
  private volatile long requested = -1;

  private boolean closed;
  private Instant retryAt = Instant.MIN;
  private Duration retryPause = Duration.ZERO;

  /** An open mirror. Only its volatile fields may be read without the lock. */
  private final class Following {
    private final Path file;
    private Mirror mirror;
    private MirrorApplier applier;

    /** The change sets up to this change log row should supply the rows that it lacks. */
    private final long pendingUpTo = store.state().newestOwnSeq() + store.pendingChanges();

    private volatile long position;
    private volatile int unknownRows;
    private volatile OptionalLong unrepairedSince = OptionalLong.empty();

    /** Null until it has all rows. */
    private @Nullable SpoolSpan span;

    private long forgotten = -1;
    private long goal = -1;
    private Instant goalSince = now();

    Following(Path file, Mirror mirror) {
      this.file = file;
      this.mirror = mirror;
      this.applier = new MirrorApplier(logs, chunks, mirror, rules);
    }

    /** Forgets what a transaction has left in memory that was rolled back. */
    void reload() {
      mirror.close();
      mirror = Mirror.open(file, store.options());
      applier = new MirrorApplier(logs, chunks, mirror, rules);
      span = null;
    }
  }

  /**
   * Opens the mirror that is there. Call it before the store captures a schema change, and before
   * the logs hand over entries, whose chunks must be kept for it.
   */
  public MirrorKeeper(
      SqliteReplicaStore store,
      OrderedLogs logs,
      ChunkIndex chunks,
      MirrorFiles files,
      MirrorUses uses,
      ProtocolRules rules) {
    this.rules = rules;
    this.store = store;
    this.logs = logs;
    this.chunks = chunks;
    this.files = files;
    this.uses = uses;
    this.link = new MirrorLink(store.options(), this::isAwaitedAt);
    if (store.options().schema().isPresent()) {
      store.policy().use(link);
      attempt(this::reopen);
    }
  }

  /** What the readers of the feed and of rollbacks see. */
  public MirrorView view() {
    return view;
  }

  private Instant now() {
    return store.options().steadyClock().instant();
  }

  private boolean merges() {
    return store.policy().merges() && store.options().schema().isPresent();
  }

  private boolean isAwaitedAt(long position) {
    Following open = following;
    return open == null ? failure == null : open.position < position;
  }

  /** Completes or takes back the replacement by a snapshot, and opens the mirror. */
  private void reopen() throws IOException {
    Optional<Path> next = files.next();
    if (next.isPresent()
        && SqliteSnapshot.openUnchanged(next.get()).state().position()
            <= store.state().position()) {
      store.sync(); // a power loss must not take the file back to the former mirror
      replaceWith(next.get());
    }
    Optional<Path> current = files.current().filter(uses::accepts);
    files.deleteAllBut(current.isPresent() ? List.of(current.get(), files.outbox()) : List.of());
    if (current.isPresent() && following == null) {
      open(current.get());
    }
  }

  private void replaceWith(Path file) throws IOException {
    failure = null;
    // A capture that has found the present mirror must be able to finish with it.
    store.policy().betweenCaptures(() -> closeMirror("its mirror is being rebuilt"));
    open(files.promote(file));
  }

  private void open(Path file) throws IOException {
    Mirror mirror = Mirror.open(file, store.options());
    try {
      mirror.sync();
      if (mirror.unknownRows() > 0) {
        mirror.feed(false);
        view.hide("its mirror lacks rows that this node has yet to send; see marmot held");
      }
      Following opened = new Following(file, mirror);
      link.attach(file, files.outbox());
      publish(opened);
      following = opened;
    } finally {
      if (following == null) {
        mirror.close();
      }
    }
  }

  private void publish(Following open) {
    ReplicaState state = open.mirror.replica().state();
    chunks.keepFor(state);
    open.unknownRows = open.mirror.unknownRows();
    open.position = state.position();
    if (open.span == null && open.unknownRows == 0) {
      open.mirror.feed(uses.spool().isPresent());
      open.span = trimSpool(open, Long.MAX_VALUE);
    }
    open.unrepairedSince =
        open.mirror.unrepaired().map(UnrepairedRows::since).orElse(OptionalLong.empty());
    SpoolSpan span = open.span;
    if (span != null && state.position() >= 0) {
      long published = open.unrepairedSince.orElse(state.position() + 1) - 1;
      view.show(open.file, new SpoolSpan(span.oldest(), published, span.bytes()));
    }
  }

  private SpoolSpan trimSpool(Following open, long room) {
    return uses.spool()
        .map(limits -> open.mirror.trim(Math.min(room, limits.bytes()), limits.age()))
        .orElse(new SpoolSpan(open.position, open.position, 0));
  }

  @Override
  public void prepare() {
    if (merges() && needsMaking()) {
      if (following == null && failure == null) {
        // Otherwise a VACUUM postpones the mirror until a former standby accepts writes.
        store.captureSchemaChange();
      }
      attempt(this::checkDamage);
      attempt(this::make);
    }
  }

  /** A missing row is never supplied if only concurrent patches of it are ordered. */
  private boolean needsMaking() {
    Following open = following;
    return open == null
        || link.damage().isPresent()
        || (lacksRows(open)
            && store.state().newestOwnSeq() >= open.pendingUpTo
            && open.position >= store.state().position());
  }

  private boolean lacksRows(Following open) {
    return open.unknownRows > store.heldBackRows();
  }

  private void checkDamage() throws IOException {
    Optional<Exception> damage = link.damage();
    if (following != null && damage.isPresent()) {
      throw new IOException(damage.get().getMessage(), damage.get());
    }
  }

  /** Copies the application's file. The rows under its pending keys follow through the log. */
  private void make() throws IOException {
    if (!needsMaking() || now().isBefore(retryAt)) {
      return;
    }
    Optional<String> obstacle = files.shortage(files.database());
    if (obstacle.isEmpty() && !store.schema().isOrdered()) {
      obstacle = Optional.of("it is made when this node's schema change has replicated");
    }
    if (obstacle.isPresent()) {
      if (following == null) {
        failure = obstacle.get();
        view.hide("it has no mirror: " + obstacle.get());
      }
      return;
    }
    failure = null;
    if (following != null) {
      postponeRetry();
    }
    ChunkIndex.Hold hold = chunks.hold();
    try (hold;
        StagedReplica copy = store.stage()) {
      Path sealed = SqliteSnapshot.of(copy.seal()).path();
      try {
        Mirror.noteUnknown(sealed, copy.unknown());
        replaceWith(sealed);
      } finally {
        Files.deleteIfExists(sealed);
      }
      log.atInfo().addKeyValue("position", copy.store().state().position()).log("mirror made");
    }
  }

  @Override
  public boolean reaches(long position) {
    requested = position;
    if (merges() && isAwaitedAt(position)) {
      attempt(() -> advanceTo(position));
    }

    return !merges() || !isAwaitedAt(position);
  }

  @Override
  public void runAhead() {
    uses.advanced();
  }

  private void advanceTo(long position) throws IOException {
    Following open = following;
    while (open != null && open.position < position) {
      if (!apply(open)) {
        checkLogs(open, position);
        return;
      }
    }
  }

  private boolean apply(Following open) {
    open.mirror.keepFormerRows(
        !store.state().writers().hasOneWriter()
            || !open.mirror.replica().state().writers().hasOneWriter());
    boolean applied = false;
    try {
      applied =
          open.applier.step(
              fence -> {
                if (open.unknownRows == 0) {
                  uses.passed(fence, open.file);
                }
              });
    } catch (PartUnavailableException e) {
      log.atDebug().setCause(e).log("the mirror tries again");
      open.reload();
    }
    publish(open);
    return applied;
  }

  /** A mirror stays while the file needs a snapshot, too: the installation needs its rows. */
  private void checkLogs(Following open, long filePosition) throws IOException {
    long needed = Floors.needed(logs);
    if (open.position < needed && needed <= filePosition) {
      throw new IOException("the raft logs no longer hold the entries that it needs");
    }
  }

  @Override
  public void install(Snapshot snapshot, boolean inDoubt, Runnable install) {
    lock.lock();
    try {
      if (merges()) {
        attempt(() -> advanceTo(store.state().position()));
      }
      Following open = following;
      boolean outdated =
          inDoubt
              || (!snapshot.state().writers().hasOneWriter()
                  && (open == null || open.position < snapshot.state().position()));
      Path source = SqliteSnapshot.of(snapshot).path();
      if (outdated && (merges() || open != null) && files.shortage(source).isEmpty()) {
        attempt(() -> files.copyAsNext(source));
      }
      try {
        install.run();
      } finally {
        attempt(this::reopen);
      }
      if (outdated && open != null && open.equals(following)) {
        giveUp(new IOException("the disk has no room for a copy of the snapshot"));
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Applies the next entries, on a thread beside the applier's; false if there are none. Without
   * readers the mirror stays one transaction ahead at most, so that it keeps few former rows.
   *
   * @param decided where the node stands
   */
  public boolean step(long decided) {
    boolean[] applied = {false};
    attempt(
        () -> {
          Following open = following;
          applied[0] =
              open != null
                  && (open.position <= Math.max(requested, decided) || uses.hasReaders())
                  && apply(open);
        });
    return applied[0];
  }

  /** The position from which on the feed waits for repairs. */
  public OptionalLong unrepairedSince() {
    Following open = following;
    return open == null ? OptionalLong.empty() : open.unrepairedSince;
  }

  /** Empty without a mirror. */
  public OptionalLong position() {
    Following open = following;
    return open == null ? OptionalLong.empty() : OptionalLong.of(open.position);
  }

  /**
   * Call about once a second, once the node replicates.
   *
   * @param sync makes the application's file durable
   */
  public void maintain(Runnable sync) {
    ReplicaState durable = store.state();
    Following trimmed = following;
    if (trimmed != null && trimmed.forgotten < durable.position()) {
      sync.run();
      store.policy().betweenCaptures(() -> link.durable(durable));
    }
    attempt(
        () -> {
          if (!merges() && !uses.hasReaders()) {
            failure = null;
            retryAt = Instant.MIN;
            delete("it is not needed");
            return;
          }
          checkDamage();
          if (trimmed != null && trimmed.equals(following)) {
            check(trimmed, durable.position());
            trim(trimmed, durable.position());
          }
          // Where tables merge, the applier makes it, so that the file cannot pass it meanwhile.
          if (!merges() && !uses.awaitsSnapshot()) {
            make();
          }
        });
  }

  private void check(Following open, long filePosition) throws IOException {
    checkLogs(open, filePosition);
    if (!Files.exists(open.file)) {
      throw new IOException(open.file + " was deleted");
    }
    if (!uses.hasReaders() && files.isCrowdedBy(open.file)) {
      throw new IOException("the disk of " + files.directory() + " is nearly full");
    }
    if (open.position >= open.goal) {
      open.goal = filePosition;
      open.goalSince = now();
    } else if (now().isAfter(open.goalSince.plus(MAX_LAG))) {
      throw new IOException("it lags by more than %d minutes".formatted(MAX_LAG.toMinutes()));
    }
  }

  private void trim(Following open, long durable) {
    if (open.forgotten < durable) {
      open.mirror.forgetUpTo(durable);
      open.forgotten = Math.min(durable, open.position);
    }
    // After a large transaction, the file needs this memory for its own page cache.
    open.mirror.replica().outlook().releaseMemory();
    SpoolSpan span = open.span;
    if (span != null) {
      // On a disk that is nearly full, the spool only uses its pages again.
      open.span =
          trimSpool(
              open,
              files.freeBytes().getAsLong() < MirrorFiles.LOW_BYTES
                  ? Math.max(MIN_SPOOL_BYTES, span.bytes())
                  : Long.MAX_VALUE);
      publish(open);
    }
  }

  /** The mirror has wrong rows, so it is made again. */
  public void distrust(String why) {
    link.damaged(new IOException(why));
  }

  /** Present for as long as updates may be sent as whole rows for want of a mirror. */
  public Optional<String> warning() {
    Following open = following;
    String why = failure;
    String cause =
        open == null
            ? (why == null ? null : "this node has no mirror: " + why)
            : lacksRows(open)
                ? "this node's new mirror lacks %d rows until they have replicated"
                    .formatted(open.unknownRows)
                : null;
    return Optional.ofNullable(merges() ? cause : null)
        .map(
            it ->
                "updates are sent as whole rows, and can overwrite concurrent ones, because " + it);
  }

  private interface MirrorWork {
    void run() throws IOException;
  }

  private void attempt(MirrorWork work) {
    lock.lock();
    try {
      if (!closed) {
        work.run();
      }
    } catch (IOException | RuntimeException e) {
      if (Thread.currentThread().isInterrupted()) {
        log.atDebug().setCause(e).log("the mirror was interrupted");
        close(); // the node stops, and the next start needs the mirror
      } else {
        giveUp(e);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Deleting the mirror also gives room to a full disk. */
  private void giveUp(Exception why) {
    log.atWarn().addKeyValue("reason", why.getMessage()).log("rebuilding the mirror");
    log.atDebug().setCause(why).log("the mirror failed");
    failure = "it is being rebuilt: " + why.getMessage();
    postponeRetry();
    try {
      delete("its mirror is being rebuilt: " + why.getMessage());
    } catch (IOException | RuntimeException e) {
      log.atWarn().setCause(e).log("cannot delete the mirror");
    }
  }

  /** The first retry follows at once. The pause then doubles until a mirror lasts. */
  private void postponeRetry() {
    Duration pause = now().isAfter(retryAt.plus(MAX_RETRY_PAUSE)) ? Duration.ZERO : retryPause;
    retryAt = now().plus(pause);
    retryPause = Collections.min(List.of(MAX_RETRY_PAUSE, pause.multipliedBy(2).plusSeconds(1)));
  }

  private void delete(String why) throws IOException {
    chunks.keepFor(null);
    closeMirror(why);
    files.deleteAllBut(List.of());
  }

  private void closeMirror(String why) {
    Following open = following;
    following = null;
    view.hide(why);
    link.detach();
    if (open != null) {
      open.mirror.close();
    }
  }

  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
      store.policy().betweenCaptures(() -> closeMirror("this node is stopping"));
    } finally {
      lock.unlock();
    }
  }
}
