package dev.marmot.node.replication.mirror;

import dev.marmot.node.replication.apply.MirrorGate;
import dev.marmot.node.replication.mirror.OpenMirror.Standing;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.proto.v1.Fence;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.KnownRows;
import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.capture.patch.MirrorLink;
import dev.marmot.sqlite.file.bookkeeping.WriterIndex;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the mirror in step with the file (docs/internals/merging.md#the-mirror); {@link
 * MirrorSupply} provides it. Where several nodes write, the file <em>needs</em> it. Otherwise only
 * the feed and rollbacks read it, and its failure never stops replication. Thread-safe.
 *
 * <p>Invariant: while the file needs a mirror, the mirror's durable state and this node's own logs
 * reach the file's position, and that mirror has no unknown row. Without a usable mirror there is a
 * {@link Lack}.
 */
public final class MirrorKeeper implements MirrorGate, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MirrorKeeper.class);

  private final MirrorParts parts;
  private final SqliteReplicaStore store;
  private final MirrorUses uses;
  private final MirrorLink link;
  private final MirrorSupply supply;
  private final MirrorLag lag;

  /** The newest position that the applier has asked for. */
  private volatile long requested = -1;

  /** The mirror's thread may apply one transaction after this position. */
  private volatile long runsAheadOf = -1;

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
    this.parts = new MirrorParts(store, logs, chunks, files, uses, rules, new MirrorView());
    this.store = store;
    store.options().valueFiles().ifPresent(values -> chunks.keepValuesIn(values::add));
    this.uses = uses;
    this.lag = new MirrorLag(store, new ForLag());
    this.link = new MirrorLink(store.options(), new ForStore());
    this.supply = new MirrorSupply(parts, link);
    if (store.options().schema().isPresent()) {
      store.policy().use(link);
      supply.attempt(supply::reopen);
    }
  }

  /** What the readers of the feed and of rollbacks see. */
  public MirrorView view() {
    return parts.view();
  }

  /** These take no lock of the supply, whose holder may be waiting for the store. */
  private final class ForStore implements MirrorLink.Keeper {
    @Override
    public boolean isAwaitedAt(long position) {
      MirrorState state = supply.state();
      if (parts.awaitsSeed() || state instanceof MirrorState.Coming) {
        return true;
      }
      return state instanceof MirrorState.Applying
          ? !hasReached(position) && !lag.canCatchUp(position)
          : state instanceof MirrorState.Suspended && position().orElse(position) < position;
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
      return supply.logged(keyHash);
    }
  }

  private final class ForLag implements MirrorLag.Keeper {
    @Override
    public @Nullable OpenMirror mirror() {
      KeptMirror now = supply.mirror();
      return now == null ? null : now.open();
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
      withMirror(
          now -> {
            advanceTo(now, position);
            now.sync();
          });
    }
  }

  private interface MirrorWork {
    void run(KeptMirror mirror) throws IOException;
  }

  /** Does nothing without a mirror. */
  private void withMirror(MirrorWork work) {
    supply.attempt(
        () -> {
          KeptMirror now = supply.mirror();
          if (now != null) {
            work.run(now);
          }
        });
  }

  /** Whether {@link #maintain} should not wait for its next turn. */
  public boolean lagsFar() {
    return lag.isFar() && !hasReached(parts.filePosition());
  }

  /** Whether a start has to {@link #replay} entries. */
  public boolean isBehindFile() {
    return supply.mirror() != null && parts.isNeeded() && !hasReached(parts.filePosition());
  }

  /** See {@link MirrorReplay}. Call before Raft starts. */
  public void replay(OrderedLogs stored) {
    if (!store.options().keeps(MergeRule.MIRROR_IS_REPLAYED)) {
      return;
    }
    withMirror(
        now -> {
          long from = now.position();
          new MirrorReplay(stored, parts.chunks(), parts.rules())
              .run(now.open(), store.state(), step(now.open(), parts.filePosition(), true));
          now.sync();
          (isBehindFile() ? log.atWarn() : log.atInfo())
              .addKeyValue("from", from)
              .addKeyValue("to", now.position())
              .log(
                  isBehindFile()
                      ? "the stored Raft logs do not bring the mirror to the file's position"
                      : "mirror replayed");
        });
  }

  private boolean hasReached(long position) {
    KeptMirror now = supply.mirror();
    return now != null && now.position() >= position;
  }

  @Override
  public Optional<Lack> lack() {
    return supply.state().lack().filter(any -> parts.isNeeded());
  }

  @Override
  public Optional<String> refusal() {
    KeptMirror now = supply.mirror();
    boolean seeded = now != null && now.open().isSeededAt(parts.filePosition()) && parts.isNeeded();
    return lack().map(Lack::why).or(() -> Optional.of(KeptMirror.SEEDED).filter(any -> seeded));
  }

  @Override
  public void prepare() {
    KeptMirror now = supply.mirror();
    if (now != null && supply.applies() && now.hasOutdatedEstimates()) {
      withMirror(
          present -> {
            if (present.equals(now)) {
              now.open().forgetEstimates();
            }
          });
    }
    if ((supply.applies() && link.damage().isEmpty()) || !parts.isNeeded()) {
      return;
    }
    if (supply.state() instanceof MirrorState.Coming) {
      store.captureSchemaChange(); // a VACUUM would otherwise pass for a pending migration
    }
    supply.attempt(this::checkDamage);
    supply.attempt(supply::supply);
    reachFile();
  }

  private void reachFile() {
    if (parts.isNeeded()) {
      withMirror(now -> advanceTo(now, parts.filePosition()));
    }
  }

  private void checkDamage() throws IOException {
    Optional<Exception> damage = link.damage();
    if (supply.mirror() != null && damage.isPresent()) {
      throw new IOException(damage.get().getMessage(), damage.get());
    }
  }

  @Override
  public void seed(long after, Function<List<RowImage>, List<Rows>> others) {
    store.captureSchemaChange();
    reachFile();
    WriterIndex writes = new WriterIndex(store.writers(), Long.MAX_VALUE);
    KnownRows unchanged =
        keys ->
            others.apply(keys).stream().flatMap(theirs -> unchangedSince(theirs, writes)).toList();
    supply.attempt(() -> supply.seed(after, unchanged));
  }

  /** Another node's rows that are still the ordered ones at this file's position. */
  private Stream<RowImage> unchangedSince(Rows theirs, WriterIndex writes) {
    ReplicaState file = store.state();
    return theirs.position() > file.position() || theirs.position() + 1 < file.windowStart()
        ? Stream.empty()
        : theirs.rows().stream()
            .filter(row -> writes.find(row.keyHash(), theirs.position() + 1, _ -> true) == null);
  }

  @Override
  public Rows rows(List<RowImage> keys) {
    long position = Math.min(position().orElse(-1), parts.filePosition());
    return new Rows(position, link.beforeImages(keys, position));
  }

  /**
   * The seed to propose. Call about once a second.
   *
   * @param epoch in which this node sends
   */
  public Optional<Fence> dueFence(long epoch) {
    List<Fence> due = new ArrayList<>();
    withMirror(
        now -> {
          if (supply.applies() && parts.isNeeded()) {
            now.open().dueFence(epoch).ifPresent(due::add);
          }
        });
    return due.stream().findAny();
  }

  @Override
  public boolean reaches(long position) {
    requested = position;
    if (!parts.isNeeded()) {
      return true;
    }
    if (!hasReached(position)) {
      withMirror(now -> advanceTo(now, position));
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
    supply.attempt(
        () -> {
          if (lag.hasRefusedTooLong(supply.applies())) {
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

  private void advanceTo(KeptMirror now, long position) throws IOException {
    if (!advance(now, position, Long.MAX_VALUE, true)) {
      now.checkLogs(position);
    }
  }

  /**
   * Applies entries until the mirror has a position; false if it cannot. A former mirror only
   * follows the file.
   *
   * @param last no entry after this position is applied
   */
  private boolean advance(KeptMirror now, long position, long last, boolean stillRead)
      throws IOException {
    if (now.position() < position && (supply.applies() || now.isFormer())) {
      long end = now.isFormer() ? Math.min(last, parts.filePosition()) : last;
      var unused = now.open().reach(position, step(now.open(), end, stillRead));
      now.publish();
      if (supply.applies()) {
        now.open().stoppedAt().ifPresent(supply::stoppedAt);
      }
    }
    return now.position() >= position;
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
            || parts.isNeeded();
    return new OpenMirror.Step(
        last,
        stillRead && merges,
        uses.hasReaders() || lag.isForbidden(),
        fence -> {
          if (mirror.standing().unknownRows() == 0) {
            uses.passed(fence, mirror.file());
          }
        });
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
    withMirror(
        now -> {
          long echoes = decided > parts.filePosition() ? decided - 1 : -1;
          applied[0] =
              (now.position() <= Math.max(runsAheadOf, echoes) || uses.hasReaders())
                  && advance(now, now.position() + 1, Long.MAX_VALUE, true);
        });
    return applied[0];
  }

  /** After an upgrade, the snapshot continues the rows that the farthest file had. */
  @Override
  public boolean divergesFrom(Snapshot snapshot) {
    KeptMirror now = supply.mirror();
    return (now != null && now.open().standing().seeded())
        || (!parts.awaitsSeed()
            && phaseOf(snapshot)
                .filter(it -> it.decidedSince() > parts.filePosition())
                .isPresent());
  }

  private Optional<MergePhase> phaseOf(Snapshot snapshot) {
    return SqliteSnapshot.of(snapshot).mirrorPhase(store.options());
  }

  @Override
  public void install(Snapshot snapshot, boolean inDoubt, Runnable install) {
    supply.exclusively(
        () -> {
          reachFile();
          boolean needs = phaseOf(snapshot).isPresent();
          boolean outdated =
              inDoubt
                  || parts.awaitsSeed()
                  || ((needs || !snapshot.state().writers().hasOneWriter())
                      && !hasReached(snapshot.state().position()));
          supply.install(SqliteSnapshot.of(snapshot).path(), outdated, needs, install);
        });
  }

  @Override
  public void discard() {
    supply.attempt(() -> supply.forget("its mirror is being rebuilt"));
  }

  /** Empty without a mirror. */
  public OptionalLong position() {
    KeptMirror now = supply.mirror();
    return now == null ? OptionalLong.empty() : OptionalLong.of(now.position());
  }

  /** The same after a power loss. */
  public OptionalLong syncedPosition() {
    KeptMirror now = supply.mirror();
    return now == null ? OptionalLong.empty() : OptionalLong.of(now.open().synced().position());
  }

  /**
   * Call about once a second, once the node replicates.
   *
   * @param sync makes the application's file durable
   */
  public void maintain(Runnable sync) {
    ReplicaState durable = store.state();
    KeptMirror trimmed = supply.mirror();
    if (trimmed != null && trimmed.forgotten() < durable.position()) {
      if (trimmed.forgotten() < 0) {
        store.mirrorSource().forgetHistory();
      }
      sync.run();
      store.policy().betweenCaptures(() -> link.durable(durable));
    }
    supply.attempt(
        () -> {
          if (!parts.isNeeded() && !servesReaders()) {
            supply.forget("it is not needed");
            return;
          }
          checkDamage();
          if (trimmed != null && trimmed.equals(supply.mirror())) {
            trimmed.omitIndexes();
            follow(trimmed, durable.position());
            trimmed.check(durable.position());
            trim(trimmed, durable);
          }
          // The applier supplies a mirror that is needed, so that the file cannot pass it.
          if (!parts.isNeeded() && !uses.awaitsSnapshot()) {
            supply.makeForReaders();
          }
        });
  }

  /**
   * Once tables no longer merge, nothing accepts a seeded mirror or resumes one that has stopped.
   */
  private boolean servesReaders() {
    KeptMirror now = supply.mirror();
    return uses.hasReaders()
        && (now == null || (supply.applies() && !now.open().standing().seeded()));
  }

  /** Applies what the file has durably applied first. No former row of that is read any more. */
  private void follow(KeptMirror now, long durable) throws IOException {
    if (parts.isNeeded() ? advance(now, durable, durable, false) : now.position() >= durable) {
      lag.caughtUp();
    }
    now.sync();
  }

  private void trim(KeptMirror now, ReplicaState durable) throws IOException {
    now.forgetUpTo(durable);
    // Otherwise a transaction could wait for the copy under the application's write lock.
    if (now.open().isWorthCompacting(parts.files())
        && lag.end(parts.logs().committed(LogId.ORDER) + 1)
        && now.equals(supply.mirror())) {
      now.open().compact(parts.files());
    }
    // After a large transaction, the file needs this memory for its own page cache.
    now.open().releaseMemory();
    if (supply.applies()) {
      now.trimFeed();
    }
  }

  /** Returns once the work on the mirror that is under way has ended. */
  public void awaitIdle() {
    supply.exclusively(() -> {});
  }

  /** The mirror has wrong rows, so it is replaced. */
  public void distrust(String why) {
    link.damaged(new IOException(why));
  }

  @Override
  public void close() {
    supply.close();
  }
}
