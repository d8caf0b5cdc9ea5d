package dev.marmot.node.backup.restore;

import dev.marmot.directory.BackupDifference;
import dev.marmot.directory.BackupFile;
import dev.marmot.directory.DirectoryReplica;
import dev.marmot.directory.PathScope;
import dev.marmot.directory.RestoredFiles;
import dev.marmot.node.backup.save.BackupSource;
import dev.marmot.node.backup.save.DirectoryBackups;
import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.proto.v1.DataChanges;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Restores all or some paths of {@code --data-dir}. Thread-safe. */
public record DirectoryRestore(DirectoryReplica replica, Path root) implements Restorable {
  /** Keeps each cut far below its limit. */
  private static final long BYTES_PER_CUT = 256 << 20;

  @Override
  public Staged stage(Path backup, List<String> paths, Path scratch) throws IOException {
    if (backup.toRealPath().startsWith(root.toRealPath())) {
      throw RestoreSource.invalid(backup + " is inside --data-dir; move it out");
    } else if (!BackupFile.isBackup(backup)) {
      throw RestoreSource.invalid(backup + " is not the backup of a directory");
    }
    try (BackupFile file = BackupFile.open(backup, false)) {
      BackupFile.Contents contents = file.inspect();
      PathScope scope = paths.isEmpty() ? file.scope() : PathScope.parse(root, paths);
      for (String path : paths.isEmpty() ? paths : scope.paths()) {
        if (!file.has(path)) {
          throw RestoreSource.invalid(
              "the backup has no path %s; check its spelling, or choose another moment"
                  .formatted(path));
        }
      }
      if (scope.paths().isEmpty() && contents.files() == 0) {
        throw RestoreSource.invalid("the backup has no files; choose another one");
      }
      return new Staged(
          backup,
          scope.paths(),
          backup + ", saved " + contents.time(),
          List.of(),
          "",
          Optional.of(contents.time()));
    }
  }

  @Override
  public Preview preview(Staged staged, LongWork.Task task) throws IOException {
    task.step("comparing the files");
    try (BackupDifference difference = difference(staged)) {
      difference.requireFolders();
      return new Preview(staged, difference.summary(), List.of(), Map.of(), Set.of());
    }
  }

  private BackupDifference difference(Staged staged) throws IOException {
    return replica.compare(staged.file(), new PathScope(staged.paths()));
  }

  @Override
  public DataChanges compareAside(Path item, Path scratch, LongWork.Task task)
      throws IOException, InterruptedException {
    if (Files.isDirectory(item)) {
      return replica.compareAside(item);
    }
    try (BackupDifference difference = difference(stage(item, List.of(), scratch))) {
      return difference.summary();
    }
  }

  @Override
  public BackupSource backups(Staged staged, Path scratch) throws IOException {
    return new DirectoryBackups(
        replica, root, scratch.resolve("present.db"), new PathScope(staged.paths()));
  }

  @Override
  public Written apply(Preview preview, boolean alone, LongWork.Task task) throws IOException {
    BackupDifference difference = difference(preview.staged());
    try {
      Supplier<CompletableFuture<Boolean>> step = replica.restore(difference);
      long confirmed = 0;
      while (!step.get().join()) {
        task.step("writing the files", difference::writtenBytes, difference::bytes);
        if (difference.writtenBytes() - confirmed > BYTES_PER_CUT) {
          confirmed = difference.writtenBytes();
          task.await(replica.flush());
        }
      }
      return new WrittenFiles(this, preview.staged(), difference);
    } catch (RuntimeException e) {
      difference.close();
      throw e;
    }
  }

  private record WrittenFiles(DirectoryRestore target, Staged staged, BackupDifference restored)
      implements Written {
    @Override
    public Differences check() throws IOException {
      try (BackupDifference now = target.difference(staged)) {
        RestoredFiles.Differing paths = target.replica.check(restored, now).join();
        return new Differences(paths.explained(), paths.unexplained());
      }
    }

    @Override
    public void close() {
      restored.close();
    }
  }
}
