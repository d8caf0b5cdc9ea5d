package dev.marmot.node.snapshot;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.Limits;
import dev.marmot.node.replication.Donation;
import dev.marmot.node.replication.NotStartedException;
import dev.marmot.node.replication.Replicator;
import dev.marmot.node.runtime.LongWork;
import dev.marmot.node.runtime.SingleJob;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.SaveSnapshotReply;
import dev.marmot.proto.v1.SaveSnapshotRequest;
import dev.marmot.sqlite.backup.SnapshotFile;
import dev.marmot.sqlite.backup.SnapshotFileException;
import dev.marmot.sqlite.backup.SnapshotInfo;
import dev.marmot.sqlite.snapshot.SqliteSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves snapshots of this node in files, one at a time, on a thread of its own. Thread-safe.
 *
 * <p>Whoever may ask the pane chooses the path. So no file is replaced but one that is itself a
 * saved snapshot.
 */
public final class SnapshotSaver implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SnapshotSaver.class);
  private static final Duration LOOK_AGAIN = Duration.ofMillis(20);
  private static final Duration PATIENCE = Duration.ofMinutes(10);
  private static final Duration STANDSTILL = Duration.ofSeconds(30);

  /** The step in which a backup needs a quorum. */
  public static final String WAITING = "waiting for this node's pending writes to replicate";

  private final Replicator replicator;
  private final String version;
  private final Clock clock;
  private final LongWork work;
  private final SingleJob job;

  /**
   * @param name of the node, for its threads
   * @param version of Marmot, which the file keeps
   */
  public SnapshotSaver(
      String name, String version, Replicator replicator, Clock clock, LongWork work) {
    this.work = work;
    this.version = version;
    this.replicator = replicator;
    this.clock = clock;
    this.job = new SingleJob(name + "-backup", "save a snapshot", "one is being saved");
  }

  /** Where a snapshot goes. */
  @FunctionalInterface
  public interface Destination {
    /** Keeps it durably, and says where; its file is deleted afterwards. */
    SaveSnapshotReply.Builder keep(SqliteSnapshot snapshot, LongWork.Task task)
        throws IOException, InterruptedException;
  }

  /** Saves one in a file; completes when it is durable. */
  public CompletionStage<SaveSnapshotReply> save(SaveSnapshotRequest request) {
    Path target = target(request);
    return save(
        request,
        (snapshot, task) -> {
          task.step("writing the file with its checksums");
          SnapshotInfo info =
              SnapshotFile.save(snapshot, target, version, clock.instant(), request.getReplace());
          return SaveSnapshotReply.newBuilder()
              .setFile(target.toString())
              .setBytes(Files.size(target))
              .setTables(info.tables().size())
              .setHeldRows(info.heldRows())
              .setUnsentRows(info.unsentRows());
        });
  }

  /** Saves one somewhere; completes when it is durable. */
  public CompletionStage<SaveSnapshotReply> save(
      SaveSnapshotRequest request, Destination destination) {
    Optional<Duration> timeout =
        request.getTimeoutMillis() == 0
            ? Optional.empty()
            : Optional.of(Limits.timeout(request.getTimeoutMillis()));
    return job.run(
        () -> {
          try (LongWork.Task task = work.begin(ControlGrpc.getSaveSnapshotMethod())) {
            return run(destination, timeout, task);
          } catch (SnapshotFileException | IOException e) {
            throw new ControlException(Kind.FAILED, String.valueOf(e.getMessage()), e);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ControlException(
                Kind.UNAVAILABLE, "cannot save a snapshot: this node is stopping", e);
          }
        });
  }

  private SaveSnapshotReply run(
      Destination destination, Optional<Duration> timeout, LongWork.Task task)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    SqliteSnapshot snapshot = snapshot(timeout, task);
    try {
      SaveSnapshotReply saved =
          destination
              .keep(snapshot, task)
              .setPositionTerm(snapshot.state().term())
              .setPositionIndex(snapshot.state().position())
              .setTookMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start))
              .build();
      log.atInfo()
          .addKeyValue("file", saved.getFile())
          .addKeyValue("position", saved.getPositionIndex())
          .addKeyValue("bytes", saved.getBytes())
          .log("snapshot saved");
      return saved;
    } finally {
      delete(snapshot.path());
    }
  }

  /** Refuses early what saving would refuse after the work, and what is no snapshot. */
  private static Path target(SaveSnapshotRequest request) {
    Path target = Path.of(request.getFile());
    String what = "cannot save the snapshot " + target + ": ";
    Path directory = target.getParent();
    if (!target.isAbsolute() || directory == null || !Files.isDirectory(directory)) {
      throw new ControlException(
          Kind.INVALID,
          what + "it must be an absolute path in an existing directory, on this node's machine");
    }
    if (Files.exists(target) && !request.getReplace()) {
      throw new ControlException(
          Kind.INVALID, what + "there is a file; give another path, or --replace");
    }
    if (Files.exists(target) && !SnapshotFile.isSnapshot(target)) {
      throw new ControlException(
          Kind.INVALID,
          what + "the existing file is not a saved snapshot, and only snapshots are replaced");
    }
    return target.normalize();
  }

  private SqliteSnapshot snapshot(Optional<Duration> timeout, LongWork.Task task)
      throws InterruptedException {
    task.step("copying the database");
    try (Donation donation = replicator.donate(Donation.Purpose.BACKUP)) {
      long began = System.nanoTime();
      long moved = began;
      long position = replicator.newestPosition();
      while (!donation.step()) {
        task.step(WAITING);
        long now = System.nanoTime();
        long newest = replicator.newestPosition();
        moved = newest == position ? moved : now;
        position = newest;
        if (now - began > timeout.orElse(PATIENCE).toNanos()
            || (timeout.isEmpty() && now - moved > STANDSTILL.toNanos())) {
          throw new ControlException(
              Kind.TIMEOUT,
              ("cannot save a snapshot: this node's pending writes were not replicated within %.1f s, which needs a majority of the nodes; see `marmot status`."
                      + " To copy the file as it is, pending writes included, use the .backup command of sqlite3")
                  .formatted((now - began) / 1e9));
        }
        TimeUnit.NANOSECONDS.sleep(LOOK_AGAIN.toNanos());
      }
      return (SqliteSnapshot) donation.seal();
    } catch (NotStartedException e) {
      throw new ControlException(Kind.UNAVAILABLE, String.valueOf(e.getMessage()), e);
    }
  }

  private static void delete(Path path) {
    try {
      Files.deleteIfExists(path);
    } catch (IOException e) {
      log.atWarn().addKeyValue("file", path).setCause(e).log("not deleted");
    }
  }

  @Override
  public void close() {
    job.close();
    try {
      if (!job.awaitEnd(Duration.ofSeconds(10))) {
        log.atWarn().log("a snapshot is still being saved while the node closes");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
