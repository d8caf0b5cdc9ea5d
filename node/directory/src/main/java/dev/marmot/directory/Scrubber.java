package dev.marmot.directory;

import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Compares the databases that were read only in part with all their hashes, in slices between two
 * cuts.
 *
 * <p>A file with an unchanged inode, size and time is not scrubbed: a difference there is damage to
 * the disk, which must not replace the standbys' copies.
 */
final class Scrubber {
  private static final int SLICE_BYTES = 1 << 20;
  private static final long BYTES_PER_SECOND = 4 << 20;

  /** A slice is followed by a pause of at least so many times its duration. */
  private static final int SPACING = 49;

  /** A database that keeps changing is compared at most this often. */
  private static final long REST_MILLIS = 5_000;

  private static final int AWAITED_SLICES = 8;

  private final ReplicaParts parts;
  private final BlockComparison comparison;

  /** In the order of their next slices. */
  private final Map<String, Pass> passes = new LinkedHashMap<>();

  private final List<Waiter> waiters = new ArrayList<>();
  private long cuts;
  private boolean needsCut;
  private long sliceAt;

  private record Waiter(Set<String> paths, CompletableFuture<Void> done) {}

  /** One comparison of a database. */
  private static final class Pass {
    /** When the first of the partial reads that it checks took place. */
    final long since;

    /** The same for the next pass. */
    Optional<Long> next = Optional.empty();

    long block;
    long startsAt;
    WalFile.@Nullable Frames frames;
    @Nullable Suspicion suspicion;

    Pass(long since, long now) {
      this.since = since;
      this.startsAt = now + REST_MILLIS;
    }
  }

  /**
   * Pages of a slice that differed without a reason.
   *
   * @param nonce of the journal at that time; 0 for none
   * @param cuts how many had ended by then
   * @param blind whether any page was expected to differ
   */
  private record Suspicion(BitSet blocks, int nonce, long cuts, boolean blind) {
    /**
     * A read can see a write before its event, and a transaction writes free pages before its
     * commit.
     */
    boolean confirms(Suspicion before) {
      return before.blocks.intersects(blocks)
          && (blind
              ? before.blind && before.nonce == 0 && nonce == 0
              : nonce == 0 || nonce != before.nonce);
    }
  }

  Scrubber(ReplicaParts parts) {
    this.parts = parts;
    this.comparison = new BlockComparison(parts.manifest(), parts.counts().scrubbedBytes);
  }

  /** A cut has compared only the pages that a journal or log has named. */
  void readInPart(String path) {
    long now = parts.now();
    Pass pass = passes.computeIfAbsent(path, same -> new Pass(now, now));
    if (pass.block > 0 && pass.next.isEmpty()) {
      pass.next = Optional.of(now);
    }
  }

  /** A cut has compared all pages. */
  void readWhole(String path) {
    if (passes.remove(path) != null) {
      waiters.forEach(waiter -> waiter.paths().remove(path));
    }
  }

  /** Whether a difference waits for a cut, which may explain it. */
  boolean needsCut() {
    return needsCut;
  }

  void cutEnded() {
    cuts++;
    needsCut = false;
  }

  /** Completes when all partial reads so far are checked, which it then does at full speed. */
  CompletableFuture<Void> finishAll() {
    passes.replaceAll((path, pass) -> pass.next.isEmpty() ? pass : new Pass(pass.since, 0));
    passes.values().forEach(pass -> pass.startsAt = 0);
    Waiter waiter = new Waiter(new HashSet<>(passes.keySet()), new CompletableFuture<>());
    waiters.add(waiter);
    return waiter.done();
  }

  /** Whether the manifest may lack a page of this file. */
  boolean isUnchecked(String path) {
    return passes.containsKey(path);
  }

  boolean isAwaited() {
    return !waiters.isEmpty();
  }

  /** For how many milliseconds the oldest partial read has been unchecked. */
  long age() {
    long now = parts.now();
    return now - passes.values().stream().mapToLong(pass -> pass.since).min().orElse(now);
  }

  /** Call while no cut is open. */
  void step(Capture capture) throws IOException {
    int slices = isAwaited() ? AWAITED_SLICES : 1;
    for (int i = 0; i < slices && (isAwaited() || parts.now() >= sliceAt); i++) {
      Optional<Map.Entry<String, Pass>> next = next();
      if (next.isEmpty()) {
        break;
      }
      long start = System.nanoTime();
      long before = parts.counts().scrubbedBytes.sum();
      slice(next.get().getKey(), next.get().getValue(), capture);
      sliceAt =
          parts.now()
              + Math.max(
                  TimeUnit.NANOSECONDS.toMillis(SPACING * (System.nanoTime() - start)),
                  (parts.counts().scrubbedBytes.sum() - before) * 1_000 / BYTES_PER_SECOND);
    }
    List<Waiter> served = waiters.stream().filter(waiter -> waiter.paths().isEmpty()).toList();
    waiters.removeAll(served);
    served.forEach(waiter -> waiter.done().complete(null));
  }

  private Optional<Map.Entry<String, Pass>> next() {
    long now = parts.now();
    return passes.entrySet().stream()
        .filter(one -> one.getValue().startsAt <= now)
        .filter(one -> one.getValue().suspicion == null || one.getValue().suspicion.cuts() < cuts)
        .findFirst();
  }

  private void slice(String path, Pass pass, Capture capture) throws IOException {
    passes.remove(path);
    passes.put(path, pass);
    Optional<Manifest.Item> item = parts.manifest().find(path);
    if (item.isEmpty() || item.get().kind() != FileEntry.Kind.DATABASE) {
      readWhole(path);
      return;
    }
    try (DatabaseImage image =
        DatabaseImage.open(
            parts.tree(), path, new DatabaseImage.Known(pass.frames, false), false)) {
      compare(item.get(), image, pass, capture);
    } catch (BusyDatabaseException | NoSuchFileException | AccessDeniedException e) {
      pass.startsAt = parts.now() + 100; // a commit is under way, or a cut will find the file gone
    }
  }

  private void compare(Manifest.Item item, DatabaseImage image, Pass pass, Capture capture)
      throws IOException {
    if (image.blockSize() != item.entry().getBlockSize()) {
      throw new BusyDatabaseException(item.path());
    }
    long end = Math.min(image.length(), item.entry().getLength()) / image.blockSize();
    long to = Math.min(end, pass.block + SLICE_BYTES / image.blockSize());
    BitSet differing = comparison.differing(image, item.id(), pass.block, to);
    BlockSet expected = differing.isEmpty() ? new BlockSet() : capture.expectedPages(item.path());
    if (!expected.isAll()) {
      IntStream.of(differing.stream().filter(expected::contains).toArray())
          .forEach(differing::clear);
    }
    pass.frames = differing.isEmpty() ? image.frames() : null;
    if (differing.isEmpty()) {
      pass.suspicion = null;
      pass.block = to;
      if (to == end) {
        readWhole(item.path());
        pass.next.ifPresent(since -> passes.put(item.path(), new Pass(since, parts.now())));
      }
    } else if (image.isUndisturbed()) {
      judge(
          item.path(),
          pass,
          new Suspicion(differing, image.journalNonce(), cuts, expected.isAll()),
          capture);
    }
  }

  /** A page must differ again after a cut. */
  private void judge(String path, Pass pass, Suspicion now, Capture capture) {
    Suspicion before = pass.suspicion;
    if (before != null && now.confirms(before)) {
      parts.missed().add(path);
      capture.verify(path, new Verification());
      readWhole(path);
    } else {
      pass.suspicion = now;
      needsCut = true;
    }
  }

  /** This node is no longer the primary. */
  void fail(Exception why) {
    waiters.forEach(waiter -> waiter.done().completeExceptionally(why));
  }
}
