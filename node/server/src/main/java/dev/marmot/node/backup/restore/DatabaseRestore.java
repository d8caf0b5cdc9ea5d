package dev.marmot.node.backup.restore;

import dev.marmot.directory.BackupFile;
import dev.marmot.node.backup.save.BackupSource;
import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.replication.Replicator;
import dev.marmot.proto.v1.DataChanges;
import dev.marmot.sqlite.apply.backup.BackupSettings;
import dev.marmot.sqlite.apply.backup.RestoredIndexes;
import dev.marmot.sqlite.apply.backup.SnapshotFile;
import dev.marmot.sqlite.apply.backup.SnapshotInfo;
import dev.marmot.sqlite.apply.install.Restoration;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.db.PageCopy;
import dev.marmot.sqlite.file.db.PrivateFiles;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Restores the schema and rows of {@code --db-path}, in one transaction unless a search index must
 * be created anew. Thread-safe.
 */
public record DatabaseRestore(
    Path database, Replicator replicator, SqliteReplicaStore store, BackupSource source)
    implements Restorable {

  /** Also takes a plain database, such as a file that was set aside. */
  @Override
  public Staged stage(Path backup, List<String> paths, Path scratch) throws IOException {
    if (!paths.isEmpty()) {
      throw RestoreSource.invalid(
          "--path needs --data-dir; for single rows, copy them from the result of `marmot snapshot restore`");
    } else if (isLive(backup)) {
      throw RestoreSource.invalid(backup + " belongs to the database itself; name a backup");
    } else if (Files.size(backup) == 0 || BackupFile.isBackup(backup)) {
      throw RestoreSource.invalid(backup + " is empty, or the backup of a directory");
    }
    Path source = readable(backup, scratch);
    Optional<SnapshotInfo> info =
        SnapshotFile.isSnapshot(source)
            ? Optional.of(SnapshotFile.inspect(source))
            : Optional.empty();
    Path file =
        backup.startsWith(scratch) ? backup : PrivateFiles.create(scratch.resolve("staged.db"));
    if (!file.equals(backup)) {
      PageCopy.copy(source, file);
    }
    if (!source.equals(backup)) {
      Files.delete(source);
    }
    SqliteSnapshot.checkUndamaged(file);
    List<String> warnings =
        BackupSettings.of(file).policy().rules().stream()
            .filter(
                rule ->
                    rule.table().isPresent() && !store.policy().present().rules().contains(rule))
            .map(
                "the backup has the rule `%s`, and this cluster does not; `marmot policy add` adds it"
                    ::formatted)
            .toList();
    rehearsal().prepare(file);
    return new Staged(
        file,
        paths,
        backup + info.map(it -> ", saved " + it.time()).orElse(""),
        warnings,
        info.map(SnapshotInfo::cluster).orElse(""),
        info.map(SnapshotInfo::time));
  }

  /**
   * SQLite reads a file in WAL mode only where it finds the index of its log, or can create one.
   */
  private static Path readable(Path backup, Path scratch) throws IOException {
    Path real = backup.toRealPath();
    if (Files.isWritable(real.resolveSibling("")) || Files.exists(Path.of(real + "-shm"))) {
      return backup;
    }
    Path copy = scratch.resolve("readable.db");
    for (String suffix : List.of("", "-wal", "-journal")) {
      if (Files.exists(Path.of(real + suffix))) {
        try (OutputStream out =
            Files.newOutputStream(PrivateFiles.create(Path.of(copy + suffix)))) {
          Files.copy(Path.of(real + suffix), out);
        }
      }
    }
    return copy;
  }

  private Rehearsal rehearsal() {
    return new Rehearsal(database, store.options());
  }

  /** Closing such a file here would drop SQLite's locks on it. */
  private boolean isLive(Path file) throws IOException {
    for (String suffix : List.of("", "-wal", "-shm", "-marmot.lock")) {
      Path live = Path.of(database + suffix);
      if (Files.exists(live) && Files.isSameFile(live, file)) {
        return true;
      }
    }
    return false;
  }

  @Override
  public Preview preview(Staged staged, LongWork.Task task) throws IOException {
    return rehearsal().run(staged, task);
  }

  @Override
  public DataChanges compareAside(Path item, Path scratch, LongWork.Task task) throws IOException {
    task.step("comparing the rows");
    return rehearsal().compare(SqliteSnapshot.ofCopy(stage(item, List.of(), scratch).file()));
  }

  @Override
  public BackupSource backups(Staged staged, Path scratch) {
    return source;
  }

  @Override
  public Written apply(Preview preview, boolean alone, LongWork.Task task) {
    WrittenRows written = new WrittenRows(this, preview, task);
    Restoration.Mode mode = alone ? Restoration.Mode.REPLACE : Restoration.Mode.KEEP_REPLACED;
    try {
      written.write(mode);
      if (!preview.indexes().isEmpty()) {
        // Other nodes derive an index only when it is new to them, and from the rows that they have
        // then.
        task.await(replicator.flush().toCompletableFuture());
        RestoredIndexes.drop(database, preview.indexes());
        task.await(replicator.flush().toCompletableFuture());
        written.write(mode);
      }
      return written;
    } catch (RuntimeException e) {
      written.close();
      throw e;
    }
  }
}
