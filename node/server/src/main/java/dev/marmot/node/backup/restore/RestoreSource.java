package dev.marmot.node.backup.restore;

import dev.marmot.node.backup.store.Archive;
import dev.marmot.node.backup.store.ObjectStore;
import dev.marmot.node.backup.store.Packing;
import dev.marmot.node.backup.store.RestorePoint;
import dev.marmot.node.backup.store.Retrieval;
import dev.marmot.node.cluster.identity.Identities;
import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.common.units.Backoff;
import dev.marmot.node.common.units.Times;
import dev.marmot.node.config.FeedConfig;
import dev.marmot.node.config.FeedOptions;
import dev.marmot.node.config.StoreConfig;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.RestoreRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Fetches and checks what a request names. Confined to one thread.
 *
 * @param scratch an empty directory
 */
record RestoreSource(RestoreParts node, RestoreRequest request, Path scratch, LongWork.Task task) {
  /** The store may not have received a moment yet that is younger than this. */
  private static final Duration RECENT = Duration.ofMinutes(10);

  private static final Duration SHIPMENT = Duration.ofSeconds(20);

  /**
   * @param present the position that the cluster has reached
   */
  Restorable.Staged stage(long present) throws IOException, InterruptedException {
    String source = request.getSource();
    RestorePoint point = point();
    FeedConfig feed = node.config().feed();
    Optional<Archive> own =
        Stream.concat(feed.store().map(StoreConfig::archive).stream(), feed.restoreFrom().stream())
            .filter(it -> source.isEmpty() || it.store().toString().equals(source))
            .findFirst();
    if (source.isEmpty() && (own.isEmpty() || point.equals(RestorePoint.NEWEST))) {
      throw invalid(
          own.isEmpty()
              ? "this node has no --snapshot-store; name a backup file, or ask a node that has one"
              : "name a moment with --at, or a backup file");
    } else if (own.isPresent()) {
      return download(own.get(), point, present);
    } else if (ObjectStore.isUrl(source)) {
      // A URL could send the node's credentials anywhere, or make rclone run a command.
      throw invalid("a remote store must be this node's --snapshot-store or --restore-from");
    }
    Path path = Path.of(source);
    if (!path.isAbsolute() || !Files.isReadable(path)) {
      throw invalid(
          "node %d cannot read %s; give an absolute path on its machine that the user %s may read"
              .formatted(node.self(), source, System.getProperty("user.name")));
    } else if (Files.isDirectory(path)) {
      return download(new Archive(ObjectStore.at(source, Map.of()), Packing.PLAIN), point, present);
    } else if (!point.equals(RestorePoint.NEWEST)) {
      throw invalid(source + " is not a snapshot store, so it has only one moment");
    }
    task.step("checking the backup");
    return node.data().stage(path, paths(), scratch);
  }

  private List<String> paths() {
    return request.getPaths().lines().toList();
  }

  private RestorePoint point() {
    try {
      return new RestorePoint(
          Optional.of(request.getHistory()).filter(text -> !text.isEmpty()),
          Optional.of(request.getAt())
              .filter(text -> !text.isEmpty())
              .map(text -> Times.parse(text, Instant.now())),
          Optional.of(request.getAtPosition()).filter(any -> request.hasAtPosition()));
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, "at: " + e.getMessage(), e);
    }
  }

  private Restorable.Staged download(Archive store, RestorePoint point, long present)
      throws IOException, InterruptedException {
    List<String> warnings = new ArrayList<>();
    if (point.time().filter(Instant.now()::isBefore).isPresent()) {
      throw invalid(
          "%s is in the future; a time without a zone is UTC".formatted(point.time().get()));
    } else if (point
            .time()
            .map(Instant.now().minus(RECENT)::isBefore)
            .orElse(point.position().isPresent())
        && !awaitShipment(store, Math.min(present, point.position().orElse(present)))) {
      warnings.add(
          "the store lacks the newest changes; check the time above, and `marmot feed status`");
    }
    Path file = scratch.resolve("downloaded.db");
    Retrieval retrieval = new Retrieval(withKey(store), task::step);
    RestorePoint own = retrieval.choose(retrieval.preferring(node.history().get(), point), file);
    if (retrieval.holdsDirectory(own) != node.config().replicatesDirectory()) {
      throw invalid(
          "the store's cluster ran with --"
              + Identities.mode(!node.config().replicatesDirectory()));
    }
    Retrieval.Restored done = retrieval.download(own, file);
    Restorable.Staged staged = node.data().stage(file, paths(), scratch);
    warnings.addAll(staged.warnings());
    warnings.addAll(done.warnings());
    if (!done.snapshot().history().equals(node.history().get())) {
      warnings.add(
          "ANOTHER CLUSTER, or this one before a recovery, wrote the history %s; check the store and --cluster"
              .formatted(done.snapshot().history()));
    }
    return new Restorable.Staged(
        staged.file(),
        staged.paths(),
        "position %d of %s in history %s"
            .formatted(done.position(), done.time(), done.snapshot().history()),
        warnings,
        "",
        Optional.of(done.time()));
  }

  private Archive withKey(Archive store) {
    try {
      return request.getSnapshotKey().isEmpty()
          ? store
          : new Archive(store.store(), Packing.withKeys(request.getSnapshotKey()));
    } catch (IllegalArgumentException e) {
      throw new ControlException(Kind.INVALID, "snapshot-key: " + e.getMessage(), e);
    }
  }

  /** False if this cluster writes to the store, and that does not reach the position in time. */
  private boolean awaitShipment(Archive store, long position)
      throws IOException, InterruptedException {
    Duration interval =
        node.config()
            .feed()
            .store()
            .map(StoreConfig::shipEvery)
            .orElse(FeedOptions.DEFAULT_SHIP_EVERY);
    long deadline =
        System.nanoTime() + Collections.min(List.of(RECENT, interval.plus(SHIPMENT))).toNanos();
    Backoff backoff = new Backoff(Duration.ofSeconds(1));
    while (store
        .head(node.history().get())
        .filter(head -> head.position() < position)
        .isPresent()) {
      if (System.nanoTime() - deadline > 0) {
        return false;
      }
      task.step("waiting until the store has the last writes");
      backoff.pause();
    }
    return true;
  }

  static ControlException invalid(String why) {
    return new ControlException(Kind.INVALID, "cannot restore: " + why);
  }
}
