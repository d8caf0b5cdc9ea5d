package dev.marmot.node.backup.save;

import dev.marmot.node.common.calls.Limits;
import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.common.runtime.SingleJob;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.SaveSnapshotReply;
import dev.marmot.proto.v1.SaveSnapshotRequest;
import dev.marmot.sqlite.FileFaults;
import dev.marmot.sqlite.apply.backup.SnapshotFileException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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

  /** The step in which a backup needs a quorum. */
  public static final String WAITING = "waiting for this node's pending writes to replicate";

  private final BackupSource source;
  private final LongWork work;
  private final SingleJob job;
  private volatile long savedMillis;

  /**
   * @param name of the node, for its threads
   */
  public SnapshotSaver(String name, BackupSource source, LongWork work) {
    this.work = work;
    this.source = source;
    this.job = new SingleJob(name + "-backup", "save a backup", "one is being saved");
  }

  /** When it has last saved one since its start; 0 for never. */
  public long savedMillis() {
    return savedMillis;
  }

  /** Where a snapshot goes. */
  @FunctionalInterface
  public interface Destination {
    /** Keeps it durably, and says where; its file is deleted afterwards. */
    SaveSnapshotReply.Builder keep(BackupSource.Copy snapshot, LongWork.Task task)
        throws IOException, InterruptedException;
  }

  /** Saves one in a file; completes when it is durable. */
  public CompletionStage<SaveSnapshotReply> save(SaveSnapshotRequest request) {
    Path target;
    try {
      target = target(request);
    } catch (IOException e) {
      throw failed(e);
    }
    return save(
        request,
        (snapshot, task) -> {
          task.step("writing the file with its checksums");
          return snapshot
              .saving()
              .saveAs(target, request.getReplace())
              .setFile(target.toString())
              .setBytes(Files.size(target));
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
          } catch (IOException e) {
            throw failed(e);
          } catch (SnapshotFileException e) {
            throw new ControlException(Kind.FAILED, String.valueOf(e.getMessage()), e);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ControlException(
                Kind.UNAVAILABLE, "cannot save a backup: this node is stopping", e);
          }
        });
  }

  private static ControlException failed(IOException e) {
    String message = String.valueOf(e.getMessage());
    return new ControlException(
        Kind.FAILED,
        message.startsWith("cannot ") ? message : "cannot save a backup: " + FileFaults.advice(e),
        e);
  }

  private SaveSnapshotReply run(
      Destination destination, Optional<Duration> timeout, LongWork.Task task)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    BackupSource.Copy snapshot = source.copy(timeout, task);
    try {
      SaveSnapshotReply saved =
          destination
              .keep(snapshot, task)
              .mergeFrom(snapshot.facts())
              .setTookMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start))
              .build();
      log.atInfo()
          .addKeyValue("file", saved.getFile())
          .addKeyValue("position", saved.getPositionIndex())
          .addKeyValue("bytes", saved.getBytes())
          .log("backup saved");
      savedMillis = System.currentTimeMillis();
      return saved;
    } finally {
      delete(snapshot.path());
    }
  }

  /** Refuses early what saving would refuse after the work, and what is no snapshot. */
  private Path target(SaveSnapshotRequest request) throws IOException {
    Path target = Path.of(request.getFile());
    String what = "cannot save the backup " + target + ": ";
    Path directory = target.getParent();
    if (!target.isAbsolute() || directory == null || !Files.isDirectory(directory)) {
      throw new ControlException(
          Kind.INVALID,
          what + "it must be an absolute path in an existing directory, on this node's machine");
    }
    Optional<String> refusal = source.refusal(directory);
    if (refusal.isPresent()) {
      throw new ControlException(Kind.INVALID, what + refusal.get());
    }
    if (Files.exists(target) && !request.getReplace()) {
      throw new ControlException(
          Kind.INVALID, what + "there is a file; give another path, or --replace");
    }
    if (Files.exists(target) && !source.isBackup(target)) {
      throw new ControlException(
          Kind.INVALID,
          what + "the existing file is not a backup file, and only those are replaced");
    }
    return target.normalize();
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
