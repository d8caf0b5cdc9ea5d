package dev.marmot.node.mirror;

import dev.marmot.node.replication.apply.MirrorApplier;
import dev.marmot.node.replication.apply.PartUnavailableException;
import dev.marmot.proto.v1.Fence;
import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.feed.Mirror;
import dev.marmot.sqlite.feed.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A mirror that follows the order log, with the fences that it proposes. Guarded by the lock of the
 * {@link MirrorKeeper}, except for the methods that say otherwise.
 *
 * <p>Invariant: it passes no valid seed other than its own, and those that were ordered before it
 * was seeded itself.
 */
final class OpenMirror implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(OpenMirror.class);

  private final Path file;
  private final StoreOptions options;
  private final Function<Mirror, MirrorApplier> appliers;
  private Mirror mirror;
  private MirrorApplier applier;
  private boolean feeds;
  private boolean compacts = true;
  private OptionalLong stoppedAt = OptionalLong.empty();
  private @Nullable Proposal proposal;
  private volatile Standing standing;
  private volatile long acceptedAt = -1;

  /**
   * Where a mirror stands. Immutable.
   *
   * @param phase empty unless it decides there
   * @param unknownRows keys that still lack their ordered rows
   * @param seeded whether it waits for the order log to accept it
   * @param estimates see {@link Mirror#hasEstimates}
   * @param decidesAfter see {@link Mirror#decidesAfter}
   */
  record Standing(
      ReplicaState state,
      Optional<MergePhase> phase,
      int unknownRows,
      boolean seeded,
      boolean estimates,
      long decidesAfter) {
    long position() {
      return state.position();
    }

    /** Whether all nodes have these rows at this position. */
    boolean isExact() {
      return unknownRows == 0 && !seeded;
    }
  }

  /** A fence is lost only with the epoch in which it was proposed. */
  private record Proposal(String id, long epoch) {}

  OpenMirror(Path file, StoreOptions options, Function<Mirror, MirrorApplier> appliers) {
    this.file = file;
    this.options = options;
    this.appliers = appliers;
    this.mirror = Mirror.open(file, options);
    try {
      this.applier = appliers.apply(mirror);
      this.standing = standingOf(mirror);
    } catch (RuntimeException e) {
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
        mirror.hasEstimates(),
        mirror.decidesAfter());
  }

  Path file() {
    return file;
  }

  Mirror mirror() {
    return mirror;
  }

  /** Thread-safe. */
  Standing standing() {
    return standing;
  }

  long position() {
    return standing.position();
  }

  /**
   * Whether a file at this position has rows that rest on this mirror's seed alone. Thread-safe.
   */
  boolean isSeededAt(long position) {
    return standing.seeded() || position < acceptedAt;
  }

  void forgetEstimates() {
    mirror.forgetEstimates();
    standing = standingOf(mirror);
  }

  /** The position of another node's seed that it must not pass. */
  OptionalLong stoppedAt() {
    return stoppedAt;
  }

  /** See {@link Mirror#feed}. */
  void feed(boolean wanted) {
    mirror.feed(wanted);
    feeds = wanted;
  }

  /**
   * Applies the next entries; false if there are none that it may apply.
   *
   * @param fences is told of each fence while the mirror stands exactly there
   */
  boolean step(Consumer<Fence> fences) {
    try {
      return applier.step(this::mayPassSeed, fences.andThen(this::passed));
    } catch (PartUnavailableException e) {
      log.atDebug().setCause(e).log("the mirror tries again");
      reopen(); // the transaction that was rolled back has left traces in memory
      return false;
    } finally {
      standing = standingOf(mirror);
    }
  }

  private void reopen() {
    mirror.close();
    mirror = Mirror.open(file, options);
    applier = appliers.apply(mirror);
    mirror.feed(feeds);
  }

  /** A failure leaves the mirror as it was, and is not repeated while it stays open. */
  void compactIfDue(MirrorFiles files) {
    if (!compacts || !files.isWorthCompacting(file, mirror::usedBytes)) {
      return;
    }
    try {
      mirror.compact(files.scratch());
      log.atInfo().addKeyValue("bytes", mirror.usedBytes()).log("mirror compacted");
    } catch (IOException e) {
      compacts = false;
      log.atWarn()
          .addKeyValue("reason", e.getMessage())
          .log("cannot compact the mirror; it keeps its free space for later rows");
    }
    reopen();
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
  void reseed(long after) {
    mirror.seed(Optional.of(Seed.after(Math.max(after, stoppedAt.orElseThrow()))));
    stoppedAt = OptionalLong.empty();
    proposal = null;
    standing = standingOf(mirror);
  }

  /** Its seed or its settlement, unless a fence is under way in this epoch of the node. */
  Optional<Fence> dueFence(long epoch) {
    if (proposal != null && proposal.epoch() == epoch) {
      return Optional.empty();
    }
    Optional<Fence> due = mirror.seed().map(Seed::fence).or(this::settlement);
    proposal = due.map(fence -> new Proposal(fence.getId(), epoch)).orElse(null);
    return due;
  }

  private Optional<Fence> settlement() {
    return applier
        .settlement()
        .map(
            it -> Fence.newBuilder().setId(UUID.randomUUID().toString()).setSettlement(it).build());
  }

  @Override
  public void close() {
    mirror.close();
  }
}
