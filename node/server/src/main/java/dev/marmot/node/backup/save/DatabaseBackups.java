package dev.marmot.node.backup.save;

import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.replication.Donation;
import dev.marmot.node.replication.NotStartedException;
import dev.marmot.node.replication.Replicator;
import dev.marmot.proto.v1.SaveSnapshotReply;
import dev.marmot.sqlite.apply.backup.SnapshotFile;
import dev.marmot.sqlite.apply.backup.SnapshotInfo;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Backups of the rows of a database. Thread-safe.
 *
 * @param version of Marmot, which the file keeps
 */
public record DatabaseBackups(Replicator replicator, String version) implements BackupSource {
  private static final Duration LOOK_AGAIN = Duration.ofMillis(20);
  private static final Duration PATIENCE = Duration.ofMinutes(10);

  @Override
  public BackupSource.Copy copy(Optional<Duration> timeout, LongWork.Task task)
      throws InterruptedException {
    SqliteSnapshot snapshot = snapshot(timeout, task);
    return new BackupSource.Copy(
        snapshot.path(),
        SaveSnapshotReply.newBuilder()
            .setPositionTerm(snapshot.state().term())
            .setPositionIndex(snapshot.state().position())
            .build(),
        (target, replace) -> {
          SnapshotInfo info = SnapshotFile.save(snapshot, target, version, Instant.now(), replace);
          return SaveSnapshotReply.newBuilder()
              .setTables(info.tables().size())
              .setHeldRows(info.heldRows());
        });
  }

  @Override
  public boolean isBackup(Path file) {
    return SnapshotFile.isSnapshot(file);
  }

  private SqliteSnapshot snapshot(Optional<Duration> timeout, LongWork.Task task)
      throws InterruptedException {
    task.step("copying the database");
    try (Donation donation = replicator.donate()) {
      long began = System.nanoTime();
      long moved = began;
      long position = replicator.newestPosition();
      while (!donation.step()) {
        task.step(SnapshotSaver.WAITING);
        long now = System.nanoTime();
        long newest = replicator.newestPosition();
        moved = newest == position ? moved : now;
        position = newest;
        if (now - began > timeout.orElse(PATIENCE).toNanos()
            || (timeout.isEmpty() && now - moved > STANDSTILL.toNanos())) {
          throw new ControlException(
              Kind.TIMEOUT,
              ("cannot save a backup: this node's pending writes were not replicated within %.1f s, which needs a majority of the nodes; see `marmot status`."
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
}
