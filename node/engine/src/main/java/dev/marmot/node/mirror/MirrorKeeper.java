package dev.marmot.node.mirror;

import dev.marmot.node.mirror.OpenMirror.Standing;
import dev.marmot.node.replication.apply.LoggedBeforeImages;
import dev.marmot.node.replication.apply.MirrorApplier;
import dev.marmot.node.replication.apply.MirrorGate;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.Floors;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.proto.v1.Fence;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ChecksumMismatchException;
import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.StagedReplica;
import dev.marmot.sqlite.feed.Mirror;
import dev.marmot.sqlite.feed.Seed;
import dev.marmot.sqlite.feed.SpoolSpan;
import dev.marmot.sqlite.patch.MirrorLink;
import dev.marmot.sqlite.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.store.SqliteReplicaStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supplies the mirror and has it follow the order log (docs/internals/merging.md#the-mirror). Where
 * tables merge, the file <em>needs</em> it; otherwise only the feed and rollbacks read it, and its
 * failure never stops replication. Thread-safe.
 *
 * <p>Invariant: while the file needs a mirror, the mirror's durable state and this node's own logs
 * reach the file's position, and that mirror has no unknown row. Without a usable mirror there is a
 * {@link Lack}.
 */
public final class MirrorKeeper implements MirrorGate, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MirrorKeeper.class);
  private static final long MIN_SPOOL_BYTES = 16 << 20;

  /** For a mirror that the file does not need, the Raft logs keep entries no longer than this. */
  private static final Duration MAX_LAG = Duration.ofHours(1);

  private static final String SEEDED =
      "its mirror was seeded, and the order log has yet to accept it";
  private static final String AHEAD =
      "the former version has left its mirror ahead of its file, which catches up by a snapshot";

  /** Captures wait for such a mirror. */
  private static final Lack COMING =
      new Lack("its mirror is being made", false, OptionalLong.empty(), 0);

  private final SqliteReplicaStore store;
  private final OrderedLogs logs;
  private final ChunkIndex chunks;
  private final MirrorFiles files;
  private final MirrorUses uses;
  private final ProtocolRules rules;
  private final MirrorLink link;
  private final LoggedBeforeImages logged;
  private final RetryPause pause;
  private final MirrorView view = new MirrorView();
  private final MirrorLag lag;

  /** Fair, so that the applier gets its turn between two steps of the mirror's thread. */
  private final ReentrantLock lock = new ReentrantLock(true);

  private volatile @Nullable Following following;

  /** Null while there is a mirror that applies. One that does not still has its before-images. */
  private volatile @Nullable Lack lack = COMING;

  /** The newest position that the applier has asked for. */
  private volatile long requested = -1;

  /** The mirror's thread may apply one transaction after this position. */
  private volatile long runsAheadOf = -1;

  /** Whether a copy of the file has lacked rows or history. Applying no rows, it gains neither. */
  private volatile boolean fileIsInexact;

  private boolean closed;

  /** An open mirror, and how far it is trimmed and published. */
  private final class Following {
    private final OpenMirror open;

    /**
     * The change sets up to this change log row should supply the rows that it lacks or estimates.
     */
    private final long pendingUpTo = store.state().newestOwnSeq() + store.pendingChanges();

    /** Null unless it is exact. */
    private @Nullable SpoolSpan span;

    private volatile long forgotten = -1;
    private long goal = -1;
    private Instant goalSince = now();

    Following(OpenMirror open) {
      this.open = open;
    }

    long position() {
      return open.position();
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
    this.store = store;
    this.logs = logs;
    this.chunks = chunks;
    this.files = files;
    this.uses = uses;
    this.rules = rules;
    this.pause = new RetryPause(store.options().steadyClock());
    this.logged = new LoggedBeforeImages(logs, chunks, rules, store::state);
    this.lag = new MirrorLag(store, new ForLag());
    this.link = new MirrorLink(store.options(), new ForStore());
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

  private boolean isNeeded() {
    return store.policy().needsMirror();
  }

  /** Whether the file stands still, and has found that it lacks rows. */
  private boolean isLost() {
    return fileIsInexact && isNeeded();
  }

  /** These take no lock of the keeper, whose holder may be waiting for the store. */
  private final class ForStore implements MirrorLink.Keeper {
    @Override
    public boolean isAwaitedAt(long position) {
      Lack why = lack;
      return why == null
          ? !hasReached(position) && !lag.canCatchUp(position)
          : why.equals(COMING) || (!why.lost() && position().orElse(position) < position);
    }

    @Override
    public void catchUp(long position) {
      lag.catchUp(position);
    }

    @Override
    public void shortenLag() {
      lag.shorten();
    }

    @Override
    public @Nullable RowImage logged(long keyHash) {
      return isLost() ? logged.find(keyHash) : null;
    }
  }

  private final class ForLag implements MirrorLag.Keeper {
    @Override
    public @Nullable OpenMirror mirror() {
      Following now = following;
      return now == null ? null : now.open;
    }

    @Override
    public OpenMirror.Step stepTo(OpenMirror mirror, long last) {
      return step(mirror, last, true);
    }

    @Override
    public boolean reaches(long position) {
      return MirrorKeeper.this.reaches(position);
    }

    @Override
    public void syncAt(long position) {
      attempt(
          () -> {
            advanceTo(position);
            Following now = following;
            if (now != null) {
              sync(now);
            }
          });
    }
  }

  /** Whether {@link #maintain} should not wait for its next turn. */
  public boolean lagsFar() {
    return lag.isFar() && !hasReached(filePosition());
  }

  /** Whether a start has to {@link #replay} entries. */
  public boolean isBehindFile() {
    return following != null && isNeeded() && !hasReached(filePosition());
  }

  /** See {@link MirrorReplay}. Call before Raft starts. */
  public void replay(OrderedLogs stored) {
    attempt(
        () -> {
          Following now = following;
          if (now == null || !store.options().keeps(MergeRule.MIRROR_IS_REPLAYED)) {
            return;
          }
          long from = now.position();
          new MirrorReplay(stored, rules)
              .run(now.open, store.state(), step(now.open, filePosition(), true));
          sync(now);
          (isBehindFile() ? log.atWarn() : log.atInfo())
              .addKeyValue("from", from)
              .addKeyValue("to", now.position())
              .log(
                  isBehindFile()
                      ? "the stored Raft logs do not bring the mirror to the file's position"
                      : "mirror replayed");
        });
  }

  private void sync(Following now) throws IOException {
    now.open.sync();
    publish(now);
  }

  private boolean hasReached(long position) {
    Following now = following;
    return now != null && now.position() >= position;
  }

  @Override
  public Optional<Lack> lack() {
    return Optional.ofNullable(lack).filter(any -> isNeeded());
  }

  @Override
  public Optional<String> refusal() {
    Following now = following;
    boolean seeded = now != null && now.open.isSeededAt(filePosition()) && isNeeded();
    return lack().map(Lack::why).or(() -> Optional.of(SEEDED).filter(any -> seeded));
  }

  /** Completes or takes back the replacement by a snapshot, and opens the mirror. */
  private void reopen() throws IOException {
    Optional<Path> next = files.next();
    if (next.isPresent()
        && SqliteSnapshot.openUnchanged(next.get()).state().position()
            <= store.state().position()) {
      replaceWith(next.get());
    }
    Optional<Path> current = files.current().filter(uses::accepts);
    files.deleteAllBut(current.isPresent() ? List.of(current.get(), files.outbox()) : List.of());
    if (current.isPresent() && following == null) {
      open(current.get());
      lack = null;
    }
  }

  private void replaceWith(Path file) throws IOException {
    store.sync(); // a power loss must not take the file back to before this mirror
    lack = COMING;
    // A capture that has found the present mirror must be able to finish with it.
    store.policy().betweenCaptures(() -> closeMirror("its mirror is being rebuilt"));
    open(files.promote(file));
    lack = null;
  }

  private void open(Path file) throws IOException {
    Following opened =
        new Following(
            new OpenMirror(
                file, store.options(), mirror -> new MirrorApplier(logs, chunks, mirror, rules)));
    try {
      omitIndexes(opened);
      if (!opened.open.standing().isExact()) {
        withholdFeed(opened);
      }
      link.attach(file, files.outbox());
      publish(opened);
      following = opened;
      fileIsInexact = false;
    } finally {
      if (following == null) {
        opened.open.close();
      }
    }
  }

  private void omitIndexes(Following now) {
    if (isNeeded() && uses.mayOmitIndexes()) {
      now.open.omitIndexes();
    }
  }

  private void withholdFeed(Following now) {
    now.open.feed(false);
    now.span = null;
    view.hide(
        now.open.standing().seeded()
            ? SEEDED
            : "its mirror lacks rows that this node has yet to send; see marmot held");
  }

  private void publish(Following now) throws IOException {
    Standing standing = now.open.standing();
    if (standing.unknownRows() > 0
        && (standing.phase().isPresent() || (isNeeded() && now.position() >= filePosition()))) {
      throw new IOException("it lacks %d rows, and tables merge".formatted(standing.unknownRows()));
    }
    chunks.keepFor(now.open.synced());
    if (now.span == null && standing.isExact()) {
      now.open.feed(uses.spool().isPresent());
      now.span = trimSpool(now, Long.MAX_VALUE);
    }
    SpoolSpan span = now.span;
    if (span != null && now.position() >= 0) {
      view.show(now.open.file(), new SpoolSpan(span.oldest(), now.position(), span.bytes()));
    }
  }

  private long filePosition() {
    return store.state().position();
  }

  private SpoolSpan trimSpool(Following now, long room) {
    return uses.spool()
        .map(limits -> now.open.trimSpool(Math.min(room, limits.bytes()), limits.age()))
        .orElse(new SpoolSpan(now.position(), now.position(), 0));
  }

  @Override
  public void prepare() {
    Following now = following;
    if (now != null && isOutOfStep(now)) {
      attempt(() -> align(now));
    }
    if ((lack == null && link.damage().isEmpty()) || !isNeeded()) {
      return;
    }
    if (COMING.equals(lack)) {
      store.captureSchemaChange(); // a VACUUM would otherwise pass for a pending migration
    }
    attempt(this::checkDamage);
    attempt(this::supply);
  }

  private boolean isOutOfStep(Following now) {
    return hasOutdatedEstimates(now) || waitsForFile() != isAhead(now);
  }

  private boolean hasOutdatedEstimates(Following now) {
    return now.open.standing().estimates() && store.state().newestOwnSeq() >= now.pendingUpTo;
  }

  /** Whether the file would need decisions that the mirror does not have. */
  private boolean isAhead(Following now) {
    return now.open.standing().decidesAfter() > filePosition() && isNeeded();
  }

  private boolean waitsForFile() {
    Lack why = lack;
    return why != null && why.why().equals(AHEAD);
  }

  private void align(Following now) {
    if (!now.equals(following)) {
      return;
    }
    if (lack == null || waitsForFile()) {
      OptionalLong position = OptionalLong.of(now.open.standing().decidesAfter());
      lack = isAhead(now) ? new Lack(AHEAD, false, position, 0) : null;
    }
    if (lack == null && hasOutdatedEstimates(now)) {
      now.open.forgetEstimates();
    }
  }

  private void checkDamage() throws IOException {
    Optional<Exception> damage = link.damage();
    if (following != null && damage.isPresent()) {
      throw new IOException(damage.get().getMessage(), damage.get());
    }
  }

  /** Goes on with the stored mirror, or copies the file, or else asks for a snapshot. */
  private void supply() throws IOException {
    Lack why = lack;
    if (why == null || why.snapshot().isPresent() || !pause.isOver(true)) {
      return;
    }
    reopen();
    Following stored = following;
    if (stored != null) {
      lack = null;
      align(stored);
      advanceTo(filePosition());
      return;
    }
    Optional<String> shortage = files.shortage(fileIsInexact);
    if (shortage.isEmpty() && !fileIsInexact) {
      lack = COMING;
      logged.restart();
      fileIsInexact = !make(() -> store.mirrorSource().exact(), copy -> {});
      if (!fileIsInexact) {
        return;
      }
      shortage = files.shortage(true);
    }
    lose(
        shortage.orElse("it has no mirror, and takes one from another node's snapshot"),
        shortage.isEmpty() ? OptionalLong.of(filePosition()) : OptionalLong.empty(),
        0);
  }

  private void lose(String why, OptionalLong snapshot, int author) {
    lack = new Lack(why, true, snapshot, author);
    view.hide(why);
  }

  /** Makes the mirror of a sealed copy of the file; false if there is no such copy. */
  private boolean make(Supplier<Optional<Path>> copier, Consumer<Path> note) throws IOException {
    ChunkIndex.Hold hold = chunks.hold();
    try (hold) {
      Optional<Path> copy = copier.get();
      if (copy.isEmpty()) {
        return false;
      }
      try {
        note.accept(copy.get());
        replaceWith(copy.get());
      } finally {
        Files.deleteIfExists(copy.get());
      }
      long position = position().orElse(-1);
      log.atInfo().addKeyValue("position", position < 0 ? "none" : position).log("mirror made");
      return true;
    }
  }

  @Override
  public void seed(long after) {
    attempt(
        () -> {
          if (lack().filter(Lack::allowsSeed).isEmpty()) {
            return;
          }
          log.atWarn().log("no reachable member has a mirror: seeding one from this node's file");
          Following stopped = following;
          if (stopped == null) {
            lack = COMING; // so that no other node begins to seed meanwhile
            Seed seed = Seed.after(Math.max(after, filePosition()));
            LongStream.Builder pending = LongStream.builder();
            var unused =
                make(
                    () -> Optional.of(store.mirrorSource().estimated(pending)),
                    copy ->
                        Mirror.noteSeed(
                            copy,
                            seed,
                            pending.build().filter(key -> logged.find(key) == null).toArray()));
          } else {
            stopped.open.reseed(after);
            withholdFeed(stopped);
            lack = null;
          }
        });
  }

  /**
   * The seed to propose. Call about once a second.
   *
   * @param epoch in which this node sends
   */
  public Optional<Fence> dueFence(long epoch) {
    List<Fence> due = new ArrayList<>();
    attempt(
        () -> {
          Following now = following;
          if (now != null && lack == null && isNeeded()) {
            now.open.dueFence(epoch).ifPresent(due::add);
          }
        });
    return due.stream().findAny();
  }

  @Override
  public boolean reaches(long position) {
    requested = position;
    if (!isNeeded()) {
      return true;
    }
    if (!hasReached(position)) {
      attempt(() -> advanceTo(position));
    }
    return hasReached(position);
  }

  @Override
  public boolean canFollow(long position, int rows) {
    return lag.allows(position, rows);
  }

  @Override
  public boolean allowsSkip(long position) {
    if (lag.allowsSkip(position)) {
      return true;
    }
    attempt(
        () -> {
          if (lag.hasRefusedTooLong(lack == null)) {
            throw new IOException("the raft logs no longer hold the entries that it needs");
          }
        });
    return false;
  }

  @Override
  public void runAhead() {
    runsAheadOf = requested;
    uses.advanced();
  }

  private void advanceTo(long position) throws IOException {
    Following now = following;
    while (now != null && now.position() < position) {
      if (!apply(now)) {
        checkLogs(now, position);
        return;
      }
    }
  }

  /**
   * @param stillRead whether the file can stand before those entries, now or after a power loss
   */
  private OpenMirror.Step step(OpenMirror mirror, long last, boolean stillRead) {
    Standing before = mirror.standing();
    boolean merges =
        !store.state().writers().hasOneWriter()
            || !before.state().writers().hasOneWriter()
            || before.phase().isPresent()
            || isNeeded();
    return new OpenMirror.Step(
        last,
        stillRead && merges,
        uses.hasReaders() || lag.isForbidden(),
        fence -> {
          if (before.unknownRows() == 0) {
            uses.passed(fence, mirror.file());
          }
        });
  }

  private boolean apply(Following now) throws IOException {
    return apply(now, step(now.open, Long.MAX_VALUE, true));
  }

  private boolean apply(Following now, OpenMirror.Step step) throws IOException {
    if (lack != null) {
      return false;
    }
    boolean applied = now.open.step(step);
    publish(now);
    OptionalLong seed = now.open.stoppedAt();
    if (seed.isPresent()) {
      log.atWarn()
          .addKeyValue("position", seed.getAsLong())
          .log("another node has seeded a mirror");
      lose("another node has seeded a mirror, and this one takes it from a snapshot", seed, 0);
    }
    return applied;
  }

  /** A mirror stays while the file needs a snapshot, too: the installation needs its rows. */
  private void checkLogs(Following now, long filePosition) throws IOException {
    long needed = Floors.needed(logs);
    if (now.position() < needed && needed <= filePosition) {
      throw new IOException("the raft logs no longer hold the entries that it needs");
    }
  }

  @Override
  public boolean divergesFrom(Snapshot snapshot) {
    Following now = following;
    return (now != null && now.open.standing().seeded())
        || phaseOf(snapshot).filter(it -> it.decidedSince() > filePosition()).isPresent();
  }

  private Optional<MergePhase> phaseOf(Snapshot snapshot) {
    return SqliteSnapshot.of(snapshot).mirrorPhase(store.options());
  }

  @Override
  public void install(Snapshot snapshot, boolean inDoubt, Runnable install) {
    lock.lock();
    try {
      if (isNeeded()) {
        attempt(() -> advanceTo(filePosition()));
      }
      Following before = following;
      boolean needs = phaseOf(snapshot).isPresent();
      boolean outdated =
          inDoubt
              || ((needs || !snapshot.state().writers().hasOneWriter())
                  && !hasReached(snapshot.state().position()));
      Path source = SqliteSnapshot.of(snapshot).path();
      if (outdated && (needs || before != null) && files.hasRoomFor(source, needs)) {
        attempt(() -> files.copyAsNext(source));
      }
      try {
        install.run();
      } finally {
        attempt(this::reopen);
      }
      if (outdated && (following == null || following.equals(before))) {
        attempt(() -> dropOutdated(needs || before != null));
      }
    } finally {
      lock.unlock();
    }
  }

  /** The file has a snapshot's rows, and no copy of the snapshot has become its mirror. */
  private void dropOutdated(boolean wanted) throws IOException {
    if (wanted) {
      throw new IOException("cannot copy the snapshot; check the space in " + files.directory());
    }
    forget("it is not needed");
  }

  @Override
  public void discard() {
    attempt(() -> forget("its mirror is being rebuilt"));
  }

  /**
   * Applies the next entries, on a thread beside the applier's; false if there are none. Without
   * readers the mirror stays one transaction ahead at most, so that it keeps few former rows. What
   * the file has applied first is left to {@link #maintain}.
   *
   * @param decided where the node stands
   */
  public boolean step(long decided) {
    boolean[] applied = {false};
    attempt(
        () -> {
          Following now = following;
          long echoes = decided > filePosition() ? decided - 1 : -1;
          applied[0] =
              now != null
                  && (now.position() <= Math.max(runsAheadOf, echoes) || uses.hasReaders())
                  && apply(now);
        });
    return applied[0];
  }

  /** Empty without a mirror. */
  public OptionalLong position() {
    Following now = following;
    return now == null ? OptionalLong.empty() : OptionalLong.of(now.position());
  }

  /** The same after a power loss. */
  public OptionalLong syncedPosition() {
    Following now = following;
    return now == null ? OptionalLong.empty() : OptionalLong.of(now.open.synced().position());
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
      if (trimmed.forgotten < 0) {
        store.mirrorSource().forgetHistory();
      }
      sync.run();
      store.policy().betweenCaptures(() -> link.durable(durable));
    }
    attempt(
        () -> {
          if (!isNeeded() && !servesReaders()) {
            forget("it is not needed");
            return;
          }
          checkDamage();
          if (trimmed != null && trimmed.equals(following)) {
            omitIndexes(trimmed);
            follow(trimmed, durable.position());
            check(trimmed, durable.position());
            trim(trimmed, durable);
          }
          // The applier supplies a mirror that is needed, so that the file cannot pass it.
          if (!isNeeded() && !uses.awaitsSnapshot()) {
            makeForReaders();
          }
        });
  }

  /**
   * Once tables no longer merge, nothing accepts a seeded mirror or resumes one that has stopped.
   */
  private boolean servesReaders() {
    Following now = following;
    return uses.hasReaders() && (now == null || (lack == null && !now.open.standing().seeded()));
  }

  /** Copies the application's file. The rows under its pending keys follow through the log. */
  private void makeForReaders() throws IOException {
    Following now = following;
    if ((now != null && !lacksRowsForGood(now)) || !pause.isOver(false)) {
      return;
    }
    Optional<String> obstacle = files.shortage(false);
    if (obstacle.isEmpty() && !store.schema().isOrdered()) {
      obstacle = Optional.of("its mirror is made when this node's schema change has replicated");
    }
    if (obstacle.isPresent()) {
      if (now == null) {
        lose(obstacle.get(), OptionalLong.empty(), 0);
      }
      return;
    }
    if (now != null) {
      pause.begin();
    }
    Set<Long> unknown = new HashSet<>();
    var unused =
        make(
            () -> {
              try (StagedReplica copy = store.stage()) {
                unknown.addAll(copy.unknown());
                return Optional.of(SqliteSnapshot.of(copy.seal()).path());
              }
            },
            copy -> Mirror.noteUnknown(copy, unknown));
  }

  /** A pending write may be given up before it is sent, and then supplies no row. */
  private boolean lacksRowsForGood(Following now) {
    return now.open.standing().unknownRows() > store.heldBackRows()
        && store.state().newestOwnSeq() >= now.pendingUpTo
        && now.position() >= filePosition();
  }

  /** Applies what the file has durably applied first. No former row of that is read any more. */
  private void follow(Following now, long durable) throws IOException {
    boolean more = isNeeded();
    while (more && now.position() < durable) {
      more = apply(now, step(now.open, durable, false));
    }
    if (now.position() >= durable) {
      lag.caughtUp();
    }
    sync(now);
  }

  private void check(Following now, long filePosition) throws IOException {
    checkLogs(now, filePosition);
    if (!Files.exists(now.open.file())) {
      throw new IOException(now.open.file() + " was deleted");
    }
    if (isNeeded() || now.position() >= now.goal) {
      now.goal = filePosition;
      now.goalSince = now();
    } else if (now().isAfter(now.goalSince.plus(MAX_LAG))) {
      throw new IOException("it lags by more than %d minutes".formatted(MAX_LAG.toMinutes()));
    }
  }

  private void trim(Following now, ReplicaState durable) throws IOException {
    if (now.forgotten < durable.position()) {
      now.open.forgetUpTo(durable);
      now.forgotten = Math.min(durable.position(), now.position());
    }
    // Otherwise a transaction could wait for the copy under the application's write lock.
    if (now.open.isWorthCompacting(files)
        && lag.end(logs.committed(LogId.ORDER) + 1)
        && now.equals(following)) {
      now.open.compact(files);
    }
    // After a large transaction, the file needs this memory for its own page cache.
    now.open.releaseMemory();
    SpoolSpan span = now.span;
    if (span != null && lack == null) {
      // On a disk that is nearly full, the spool only uses its pages again.
      now.span =
          trimSpool(
              now,
              files.freeBytes().getAsLong() < MirrorFiles.LOW_BYTES
                  ? Math.max(MIN_SPOOL_BYTES, span.bytes())
                  : Long.MAX_VALUE);
      publish(now);
    }
  }

  /** The mirror has wrong rows, so it is replaced. */
  public void distrust(String why) {
    link.damaged(new IOException(why));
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
        failed(e);
      }
    } finally {
      lock.unlock();
    }
  }

  private void failed(Exception why) {
    log.atDebug().setCause(why).log("the mirror failed");
    pause.begin();
    try {
      if (isNeeded() && Mirror.isDiskFault(why) && files.current().isPresent()) {
        suspend(why);
      } else {
        giveUp(why);
      }
    } catch (IOException | RuntimeException e) {
      log.atWarn().setCause(e).log("cannot clean up after a failure of the mirror");
    }
  }

  /** Keeps the mirror, and opens it again at once, so that captures still have before-images. */
  private void suspend(Exception why) throws IOException {
    log.atWarn().addKeyValue("reason", why.getMessage()).log("the mirror waits for its disk");
    String text =
        "its mirror cannot be written (%s); free space in %s, or repair that disk"
            .formatted(why.getMessage(), files.directory());
    lack = COMING;
    try {
      store.policy().betweenCaptures(() -> closeMirror(text));
      open(files.current().orElseThrow());
    } finally {
      lack = new Lack(text, false, OptionalLong.empty(), 0);
    }
  }

  private void giveUp(Exception why) throws IOException {
    log.atWarn().addKeyValue("reason", why.getMessage()).log("rebuilding the mirror");
    String text = "its mirror is being rebuilt: " + why.getMessage();
    if (why instanceof ChecksumMismatchException migration) {
      lose(text, OptionalLong.of(migration.position()), migration.author());
    } else {
      lose(text, OptionalLong.empty(), 0);
    }
    fileIsInexact = false;
    delete(text);
  }

  /** Deletes the mirror although it has not failed, so the next one is made without a pause. */
  private void forget(String why) throws IOException {
    lack = COMING;
    fileIsInexact = false;
    pause.end();
    delete(why);
  }

  private void delete(String why) throws IOException {
    chunks.keepFor(null);
    closeMirror(why);
    files.deleteAllBut(List.of());
  }

  private void closeMirror(String why) {
    Following now = following;
    following = null;
    view.hide(why);
    link.detach();
    if (now != null) {
      now.open.close();
    }
  }

  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
      lack = COMING;
      store.policy().betweenCaptures(() -> closeMirror("this node is stopping"));
    } finally {
      lock.unlock();
    }
  }
}
