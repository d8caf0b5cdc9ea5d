package dev.marmot.directory;

import dev.marmot.proto.v1.Cut;
import dev.marmot.proto.v1.DirectoryReport;
import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The time for which this node's files count: it makes one cut after the other. */
final class Primary {
  /** Changes for which no response waits leave after this time. */
  private static final long GATHER_MILLIS = 50;

  /** After a standby was too slow to stage a cut, so long the Raft logs carry all blocks. */
  private static final long STAGING_PAUSE_MILLIS = 60_000;

  private static final long SWEEP_PAUSE_MILLIS = 60_000;
  private static final int SWEEP_PATHS = 100;
  private static final int AWAITED_SWEEP_PATHS = 5;
  private static final int VERIFY_PATHS = 20;

  private final ReplicaParts parts;
  private final Manifest manifest;
  private final TopDirectory top;
  private final Survey standbys;
  private final Random ids = new SecureRandom();
  private final Queue<CompletableFuture<Long>> waiting = new ConcurrentLinkedQueue<>();
  private volatile boolean ended;

  /** The confirmations that the open cut covers. */
  private final List<CompletableFuture<Long>> covered = new ArrayList<>();

  /** Those who wait for the end of the sweep. */
  private final List<CompletableFuture<Void>> sweepWaiters = new ArrayList<>();

  private final Scrubber scrubber;
  private Capture capture;
  private @Nullable CutWriter cut;
  private @Nullable CutSender sender;
  private boolean mayEmpty;
  private boolean begun;

  private long cutAt;
  private long stageAt;
  private long sweepAt;
  private String swept = FileTree.TOP;

  /**
   * @param mayEmpty whether the first cut may remove all files
   */
  Primary(ReplicaParts parts, TopDirectory top, boolean mayEmpty) throws IOException {
    this.top = top;
    this.standbys = new Survey(parts);
    if (parts.owners().takeUnrecorded()) {
      parts.watcher().rescan();
    }
    this.parts = parts;
    this.manifest = parts.manifest();
    this.scrubber = new Scrubber(parts);
    this.capture = new Capture(parts, scrubber);
    this.mayEmpty = mayEmpty;
    this.sweepAt = parts.now() + SWEEP_PAUSE_MILLIS;
  }

  /** Completes with a position once everything in the files is on a majority. Thread-safe. */
  CompletableFuture<Long> confirm() {
    CompletableFuture<Long> confirmed = new CompletableFuture<>();
    waiting.add(confirmed);
    if (ended) {
      confirmed.completeExceptionally(notPrimary(parts.options().self()));
    }
    parts.wake().run();
    return confirmed;
  }

  /**
   * Like {@link #confirm}, but first checks what the fast paths have found so far.
   *
   * @param allFiles whether to look at the stamps of all files too, not only at databases
   */
  CompletableFuture<Long> compare(boolean allFiles) {
    CompletableFuture<Void> looked = new CompletableFuture<>();
    if (allFiles) {
      swept = FileTree.TOP;
      sweepAt = 0;
      sweepWaiters.add(looked);
    } else {
      looked.complete(null);
    }
    // All stages complete on the directory's thread.
    return looked
        .thenCompose(done -> confirm())
        .thenCompose(position -> scrubber.finishAll())
        .thenCompose(done -> confirm());
  }

  /** See {@link Scrubber#age}. */
  long comparisonAge() {
    return scrubber.age();
  }

  static IllegalStateException notPrimary(int node) {
    return new IllegalStateException(
        "cannot confirm the writes: node %d is not the primary, and sets aside what it has not sent; look on the primary whether they took effect"
            .formatted(node));
  }

  /** Returns after how many milliseconds to step again. */
  long step() throws IOException {
    if (cut == null) {
      scrubber.step(capture);
    }
    if (sender == null) {
      if (cut == null && !begin()) {
        return scrubber.isAwaited() ? 1 : GATHER_MILLIS;
      } else if (!collect(Objects.requireNonNull(cut))) {
        return Math.min(GATHER_MILLIS, 1 + capture.age() / 10);
      }
    }
    if (sender != null) {
      sender.step();
    }
    return sender == null && !(waiting.isEmpty() && sweepWaiters.isEmpty()) ? 0 : GATHER_MILLIS;
  }

  private boolean begin() throws IOException {
    boolean wanted =
        !waiting.isEmpty()
            || !covered.isEmpty()
            || capture.isVerifying()
            || !sweepWaiters.isEmpty()
            || !begun
            || endsSeeding();
    if (!wanted && parts.now() < cutAt) {
      return false;
    }
    sweep(wanted && sweepWaiters.isEmpty() ? AWAITED_SWEEP_PATHS : SWEEP_PATHS);
    if (!wanted && !scrubber.needsCut() && !capture.hasWork() && top.change().isEmpty()) {
      return false;
    }
    boolean stages =
        begun && !manifest.state().getSeeding() && parts.now() >= stageAt && parts.mayStage();
    cut =
        new CutWriter(parts, stages ? OptionalLong.of(ids.nextLong() >>> 2) : OptionalLong.empty());
    capture.begin();
    return true;
  }

  /** Whether a majority of the servers has just got the cluster's first files. */
  private boolean endsSeeding() {
    return manifest.state().getSeeding()
        && 2 * standbys.reports().values().stream().filter(DirectoryReport::getComplete).count()
            >= parts.host().otherServers().size();
  }

  private void takeWaiting() {
    for (CompletableFuture<Long> next = waiting.poll(); next != null; next = waiting.poll()) {
      covered.add(next);
    }
  }

  /** Looks at stamps now and then: mmap or a hard link in another process can hide a write. */
  private void sweep(int paths) {
    if (parts.now() >= sweepAt) {
      List<Manifest.Item> items = manifest.after(swept, paths);
      items.forEach(item -> capture.sweep(item.path()));
      swept = items.isEmpty() ? FileTree.TOP : items.get(items.size() - 1).path();
      if (items.isEmpty()) {
        sweepAt = parts.now() + SWEEP_PAUSE_MILLIS;
        sweepWaiters.forEach(waiter -> waiter.complete(null));
        sweepWaiters.clear();
      }
    }
  }

  private boolean collect(CutWriter open) throws IOException {
    long start = parts.now();
    takeWaiting();
    if (!capture.collect(open, !covered.isEmpty() || !begun)) {
      return false;
    }
    cutAt = parts.now() + Math.max(GATHER_MILLIS, parts.now() - start);
    Optional<FileEntry> newTop = top.change();
    boolean seeded = endsSeeding();
    if (open.isEmpty() && newTop.isEmpty() && begun && !seeded) {
      finish();
      return true;
    }
    open.finish();
    if (open.emptiesDirectory() && !mayEmpty) {
      throw new ReplacedDirectoryException(
          "all files in %s were removed while the application ran; the cluster keeps them"
              .formatted(parts.tree().root()));
    }
    parts.counts().capturedBytes.add(open.pieces().bytes());
    boolean seeding =
        (open.lacksData() || (manifest.state().getSeeding() && !seeded))
            && parts.options().follows(DirectoryRule.SEED_BEFORE_SERVING);
    sender = new CutSender(parts, open, newTop, ids.nextLong(), seeding);
    return true;
  }

  /**
   * Whether its first cut is accepted, which may be empty. From then on the order log says whose
   * files are the newest, and no cut of an earlier process can follow.
   */
  boolean hasBegun() {
    return begun;
  }

  boolean isSending(Cut accepted) {
    return sender != null && sender.id() == accepted.getId();
  }

  /** While it has, the manifest must not be committed. */
  boolean hasOpenCut() {
    return cut != null;
  }

  /** The order log has accepted the open cut, or it is empty. */
  void finish() throws IOException {
    manifest.commit();
    if (!parts.options().follows(DirectoryRule.CONFIRM_BY_LATER_CUT)) {
      takeWaiting();
    }
    long position = manifest.state().getPosition();
    for (CompletableFuture<Long> confirmed : covered) {
      if (manifest.state().getSeeding()) {
        confirmed.completeExceptionally(
            new IllegalStateException(
                "cannot confirm the writes: the other servers are still fetching the first files; see `marmot status` there"));
      } else {
        confirmed.complete(position);
      }
    }
    covered.clear();
    scrubber.cutEnded();
    if (sender != null && sender.metSlowStandby()) {
      stageAt = parts.now() + STAGING_PAUSE_MILLIS;
    }
    mayEmpty = false;
    begun = true;
    closeCut();
    parts.formerlyExcluded().forget();
  }

  private void closeCut() throws IOException {
    CutWriter open = cut;
    cut = null;
    sender = null;
    if (open != null) {
      open.close();
    }
  }

  /** After a failure that has rolled the manifest back; the next cut compares all files. */
  void startOver() throws IOException {
    capture.close();
    capture = new Capture(parts, scrubber);
    parts.watcher().rescan();
    closeCut();
  }

  /** Has the next cut read some more files whole. */
  void verify(Verification run) {
    if (cut != null || capture.isVerifying()) {
      return;
    }
    for (int i = 0; i < VERIFY_PATHS; i++) {
      Optional<String> path = run.next(manifest);
      if (path.isEmpty() && i == 0) {
        run.finish();
      }
      path.ifPresent(next -> capture.verify(next, run));
    }
  }

  Optional<String> problem() {
    return capture.problem();
  }

  Stream<String> warnings() {
    return capture.warnings();
  }

  /** Fails all confirmations. The caller rolls the manifest back. */
  void end() throws IOException {
    ended = true;
    capture.close();
    takeWaiting();
    IllegalStateException why = notPrimary(parts.options().self());
    covered.forEach(confirmed -> confirmed.completeExceptionally(why));
    sweepWaiters.forEach(waiter -> waiter.completeExceptionally(why));
    scrubber.fail(why);
    covered.clear();
    closeCut();
  }
}
