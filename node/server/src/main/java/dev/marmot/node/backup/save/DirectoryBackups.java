package dev.marmot.node.backup.save;

import dev.marmot.directory.BackupFile;
import dev.marmot.directory.DirectoryReplica;
import dev.marmot.directory.OnlineBackup;
import dev.marmot.directory.PathScope;
import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.SaveSnapshotReply;
import dev.marmot.raft.Failures;
import dev.marmot.sqlite.apply.backup.SnapshotFile;
import dev.marmot.sqlite.file.db.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Backups of a replicated directory. Thread-safe, for one backup at a time. */
public final class DirectoryBackups implements BackupSource {
  private static final Logger log = LoggerFactory.getLogger(DirectoryBackups.class);
  private static final long PAUSE_MILLIS = 5;

  /** The primary's comparison gets a further second for so many bytes. */
  private static final long SLOW_DISK_BYTES = 50 << 20;

  private final DirectoryReplica replica;
  private final Path root;
  private final Path scratch;
  private final PathScope scope;

  /**
   * @param scratch a file that may be overwritten
   */
  public DirectoryBackups(DirectoryReplica replica, Path root, Path scratch, PathScope scope)
      throws IOException {
    this.scope = scope;
    this.replica = replica;
    this.root = root.toRealPath();
    this.scratch = scratch;
    Files.deleteIfExists(scratch);
  }

  @Override
  public BackupSource.Copy copy(Optional<Duration> timeout, LongWork.Task task)
      throws IOException, InterruptedException {
    if (replica.view().state().getCuts() == 0) {
      throw new ControlException(
          Kind.UNAVAILABLE,
          "cannot save a backup: this node has not received the cluster's files yet; see `marmot status`");
    }
    Duration patience = timeout.orElse(STANDSTILL);
    task.step(SnapshotSaver.WAITING);
    await(replica.flush(), patience, "its pending writes were not replicated");
    task.step("comparing the primary's files");
    compare(
        timeout.orElse(
            STANDSTILL.plusSeconds(replica.view().totals().getBytes() / SLOW_DISK_BYTES)));
    try (OnlineBackup backup = replica.backUp(PrivateFiles.create(scratch))) {
      backup.limitTo(scope);
      BackupFile.Contents contents = complete(backup, patience, task);
      return new BackupSource.Copy(
          scratch,
          SaveSnapshotReply.newBuilder()
              .setPositionIndex(contents.position())
              .setFiles(contents.files())
              .build(),
          this::saveAs);
    } catch (IOException | InterruptedException | RuntimeException e) {
      Files.deleteIfExists(scratch);
      throw e;
    }
  }

  /** A backup matters most when the primary is gone, so that does not prevent one. */
  private void compare(Duration limit) throws InterruptedException {
    try {
      var unused = replica.compareOnPrimary(limit).get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      log.atWarn()
          .addKeyValue("reason", Failures.reason(e))
          .log("backing up although the primary has not compared its files");
    }
  }

  private BackupFile.Contents complete(OnlineBackup backup, Duration patience, LongWork.Task task)
      throws IOException, InterruptedException {
    long movedAt = System.nanoTime();
    while (true) {
      task.step("copying the files", backup::copied, () -> replica.view().totals().getBytes());
      long before = backup.copied();
      Optional<BackupFile.Contents> done = backup.step();
      if (done.isPresent()) {
        return done.get();
      } else if (backup.copied() > before) {
        movedAt = System.nanoTime();
      } else if (System.nanoTime() - movedAt > patience.toNanos()) {
        throw timedOut(
            backup.awaitedPaths().stream().findFirst().orElse("its directory")
                + " did not reach the cluster's state",
            patience);
      } else {
        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS); // until the next cut
      }
      await(backup.awaited(), patience, "its files could not be read");
    }
  }

  private static void await(Future<?> result, Duration patience, String otherwise)
      throws IOException, InterruptedException {
    try {
      var unused = result.get(patience.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw new IOException("cannot save a backup: " + Failures.reason(e), e);
    } catch (TimeoutException e) {
      throw timedOut(otherwise, patience);
    }
  }

  private static ControlException timedOut(String what, Duration patience) {
    return new ControlException(
        Kind.TIMEOUT,
        "cannot save a backup on this node: %s within %.1f s; see `marmot status` and `marmot verify`, or ask another node"
            .formatted(what, patience.toMillis() / 1e3));
  }

  private SaveSnapshotReply.Builder saveAs(Path target, boolean replace) {
    SnapshotFile.move(scratch, target, replace);
    return SaveSnapshotReply.newBuilder();
  }

  /** Opening a file of the application here would drop the locks on it. */
  @Override
  public boolean isBackup(Path file) throws IOException {
    return refusal(file).isEmpty() && BackupFile.isBackup(file);
  }

  @Override
  public Optional<String> refusal(Path directory) throws IOException {
    return directory.toRealPath().startsWith(root)
        ? Optional.of("it would be inside --data-dir, and replicate; give another path")
        : Optional.empty();
  }
}
