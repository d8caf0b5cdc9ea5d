package dev.marmot.node.replication.mirror;

import dev.marmot.node.replication.apply.MirrorApplier;
import dev.marmot.node.replication.apply.PartUnavailableException;
import dev.marmot.proto.v1.Fence;
import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.mirror.storage.Mirror;
import dev.marmot.sqlite.mirror.storage.Seed;
import dev.marmot.sqlite.mirror.storage.SpoolSpan;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A mirror that follows the order log, with the fences that it proposes. Thread-safe. It takes no
 * lock of the store, so a capture or an apply transaction can make it catch up.
 *
 * <p>Invariant: it passes no valid seed other than its own, and those that were ordered before it
 * was seeded itself.
 */
final class OpenMirror implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(OpenMirror.class);

  private final Path file;
  private final StoreOptions options;
  private Function<Mirror, MirrorApplier> appliers;
  private Mirror mirror;

  /** Null after a failure, whose transaction has left traces in the mirror's memory. */
  private @Nullable MirrorApplier applier;

  private boolean closed;
  private boolean feeds;
  private boolean compacts = true;
  private OptionalLong stoppedAt = OptionalLong.empty();
  private @Nullable Proposal proposal;
  private volatile Standing standing;
  private volatile ReplicaState synced;
  private volatile long acceptedAt = -1;

  /**
   * How entries are applied.
   *
   * @param last no entry after this position is
   * @param keepsFormerRows see {@link Mirror#keepFormerRows}
   * @param syncs whether they are durable at once, even if the mirror {@link Standing#mayLag}
   * @param fences is told of each fence while the mirror stands exactly there
   */
  record Step(long last, boolean keepsFormerRows, boolean syncs, Consumer<Fence> fences) {}

  /**
   * Where a mirror stands. Immutable.
   *
   * @param phase empty unless it decides there
   * @param unknownRows keys that still lack their ordered rows
   * @param seeded whether it waits for the order log to accept it
   * @param estimates see {@link Mirror#hasEstimates}
   */
  record Standing(
      ReplicaState state,
      Optional<MergePhase> phase,
      int unknownRows,
      boolean seeded,
      boolean estimates) {
    long position() {
      return state.position();
    }

    /** Whether all nodes have these rows at this position. */
    boolean isExact() {
      return unknownRows == 0 && !seeded;
    }

    /** Whether the file may pass it. The fate of a primary's part can depend on later entries. */
    boolean mayLag() {
      return isExact() && phase.isPresent() && !state.writers().hasOneWriter();
    }
  }

  /** A fence is lost only with the epoch in which it was proposed. */
  private record Proposal(String id, long epoch) {}

  OpenMirror(Path file, StoreOptions options, Function<Mirror, MirrorApplier> appliers)
      throws IOException {
    this.file = file;
    this.options = options;
    this.appliers = appliers;
    this.mirror = Mirror.open(file, options);
    try {
      mirror.sync();
      this.applier = appliers.apply(mirror);
      this.standing = standingOf(mirror);
      this.synced = standing.state();
    } catch (IOException | RuntimeException e) {
      mirror.close();
      throw e;
    }
  }

  private static Standing standingOf(Mirror mirror) {
    return new Standing(
        mirror.replica().state(),
        mirror.replica().outlook().mirrorPhase(),
        mirror.unknownRows(),
        mirror.isSeeded(),
        mirror.hasEstimates());
  }

  Path file() {
    return file;
  }

  private MirrorApplier applier() {
    if (applier == null) {
      mirror.close();
      mirror = Mirror.open(file, options);
      mirror.feed(feeds);
      applier = appliers.apply(mirror);
      standing = standingOf(mirror);
    }
    return applier;
  }

  private Mirror mirror() {
    var unused = applier();
    return mirror;
  }

  Standing standing() {
    return standing;
  }

  long position() {
    return standing.position();
  }

  /** Where it stands after a power loss. */
  ReplicaState synced() {
    return synced;
  }

  synchronized void sync() throws IOException {
    if (synced.position() < position()) {
      mirror.sync();
      synced = standing.state();
    }
  }

  /** Whether a file at this position has rows that rest on this mirror's seed alone. */
  boolean isSeededAt(long position) {
    return standing.seeded() || position < acceptedAt;
  }

  synchronized void forgetEstimates() {
    mirror().forgetEstimates();
    standing = standingOf(mirror);
  }

  /** The position of another node's seed that it must not pass. */
  synchronized OptionalLong stoppedAt() {
    return stoppedAt;
  }

  /** See {@link Mirror#feed}. */
  synchronized void feed(boolean wanted) {
    mirror().feed(wanted);
    feeds = wanted;
  }

  /** Applies the next entries; false if there are none that it may apply. */
  synchronized boolean step(Step step) {
    if (closed || (standing.unknownRows() > 0 && standing.phase().isPresent())) {
      return false; // it cannot decide without all rows
    }
    MirrorApplier next = applier();

    boolean syncs = step.syncs() || !standing.mayLag();
    mirror.syncEachCommit(syncs);
    mirror.keepFormerRows(step.keepsFormerRows());
    applier = null;
    try {
      boolean applied =
          next.step(step.last(), this::mayPassSeed, step.fences().andThen(this::passed));
      applier = next;
      standing = standingOf(mirror);
      synced = applied && syncs ? standing.state() : synced;
      return applied;
    } catch (PartUnavailableException e) {
      log.atDebug().setCause(e).log("the mirror tries again");
      return false;
    }
  }

  /** Applies entries until it has a position; false if it cannot. */
  boolean reach(long position, Step step) {
    boolean more = true;
    while (more && position() < position) {
      synchronized (this) {
        more = position() < position && step(step);
      }
    }
    return position() >= position;
  }

  /** Takes its entries from other logs while some work runs. */
  synchronized void using(Function<Mirror, MirrorApplier> others, Runnable work) {
    Function<Mirror, MirrorApplier> usual = appliers;
    appliers = others;
    applier = null;
    try {
      work.run();
    } finally {
      appliers = usual;
      applier = null;
    }
  }

  /** See {@link Mirror#forgetUpTo}. */
  synchronized void forgetUpTo(ReplicaState durable) {
    mirror().forgetUpTo(durable);
  }

  /** See {@link Mirror#trim}. */
  synchronized SpoolSpan trimSpool(long mostBytes, Duration mostAge) {
    return mirror().trim(mostBytes, mostAge);
  }

  /** Does nothing if it omits them already. */
  synchronized void omitIndexes() {
    if (!mirror().omitsIndexes()) {
      applier = null;
      mirror.omitIndexes();
    }
  }

  synchronized void releaseMemory() {
    mirror().replica().outlook().releaseMemory();
  }

  synchronized boolean isWorthCompacting(MirrorFiles files) {
    return compacts && files.isWorthCompacting(file, mirror()::usedBytes);
  }

  /** A failure leaves the mirror as it was, and is not repeated while it stays open. */
  synchronized void compact(MirrorFiles files) {
    try {
      mirror().compact(files.scratch());
      log.atInfo().addKeyValue("bytes", mirror.usedBytes()).log("mirror compacted");
    } catch (IOException e) {
      compacts = false;
      log.atWarn()
          .addKeyValue("reason", e.getMessage())
          .log("cannot compact the mirror; it keeps its free space for later rows");
    }
    applier = null;
  }

  private boolean mayPassSeed(Fence fence, long position) {
    boolean passes =
        mirror
            .seed()
            .filter(it -> it.id().equals(fence.getId()) || position <= it.after())
            .isPresent();
    stoppedAt = passes ? OptionalLong.empty() : OptionalLong.of(position);
    return passes;
  }

  /** After a crash before the note is changed, the seed is only proposed once more. */
  private void passed(Fence fence) {
    if (proposal != null && proposal.id().equals(fence.getId())) {
      proposal = null;
    }
    if (mirror.seed().filter(it -> it.id().equals(fence.getId())).isPresent()) {
      Standing now = standingOf(mirror);
      boolean valid = now.phase().filter(it -> it.decidedSince() == now.position()).isPresent();
      acceptedAt = valid ? now.position() : acceptedAt;
      mirror.seed(valid ? Optional.empty() : Optional.of(Seed.after(now.position())));
      log.atInfo()
          .addKeyValue("position", now.position())
          .log(valid ? "seeded mirror accepted" : "seed outdated, proposing it again");
    }
  }

  /** Offers a mirror that has stopped as a seed, and lets it go on. */
  synchronized void reseed(long after) {
    mirror().seed(Optional.of(Seed.after(Math.max(after, stoppedAt.orElseThrow()))));
    stoppedAt = OptionalLong.empty();
    proposal = null;
    standing = standingOf(mirror);
  }

  /** Its seed, unless a fence is under way in this epoch of the node. */
  synchronized Optional<Fence> dueFence(long epoch) {
    if (proposal != null && proposal.epoch() == epoch) {
      return Optional.empty();
    }
    Optional<Fence> due = mirror().seed().map(Seed::fence);
    proposal = due.map(fence -> new Proposal(fence.getId(), epoch)).orElse(null);
    return due;
  }

  @Override
  public synchronized void close() {
    closed = true;
    mirror.close();
  }
}
