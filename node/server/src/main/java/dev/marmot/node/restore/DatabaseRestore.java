package dev.marmot.node.restore;

import dev.marmot.directory.BackupFile;
import dev.marmot.node.replication.Replicator;
import dev.marmot.node.reset.CopyComparison;
import dev.marmot.node.runtime.LongWork;
import dev.marmot.node.snapshot.BackupSource;
import dev.marmot.proto.v1.DataChanges;
import dev.marmot.proto.v1.ResetReply;
import dev.marmot.sqlite.backup.BackupSettings;
import dev.marmot.sqlite.backup.SchemaRestore;
import dev.marmot.sqlite.backup.SnapshotFile;
import dev.marmot.sqlite.db.DatabaseFile;
import dev.marmot.sqlite.db.PageCopy;
import dev.marmot.sqlite.db.PrivateFiles;
import dev.marmot.sqlite.hooks.Cleanup;
import dev.marmot.sqlite.install.Restoration;
import dev.marmot.sqlite.schema.TablePatterns;
import dev.marmot.sqlite.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.store.SqliteReplicaStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Restores the schema and rows of {@code --db-path}, in one transaction. Thread-safe. */
public record DatabaseRestore(
    Path database, Replicator replicator, SqliteReplicaStore store, BackupSource source)
    implements Restorable {
  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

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
    String description = backup.toString();
    if (SnapshotFile.isSnapshot(backup)) {
      description += ", saved " + SnapshotFile.inspect(backup).time();
    }
    Path file =
        backup.startsWith(scratch) ? backup : PrivateFiles.create(scratch.resolve("staged.db"));
    if (!file.equals(backup)) {
      PageCopy.copy(backup, file);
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
    new Cleanup(new DatabaseFile(file, LOCK_WAIT)).run();
    return new Staged(
        new CopyComparison(store.options()).prepare(file).path(), paths, description, warnings);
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

  /** Compares a copy, so that the applier goes on meanwhile. */
  @Override
  public DataChanges compare(Staged staged, LongWork.Task task) throws IOException {
    task.step("comparing the rows");
    Path present = PrivateFiles.create(staged.file().resolveSibling("present.db"));
    try {
      PageCopy.copy(database, present);
      new Cleanup(new DatabaseFile(present, LOCK_WAIT)).run();
      ResetReply found =
          new CopyComparison(store.options())
              .compare(present, SqliteSnapshot.ofCopy(staged.file()));
      return DataChanges.newBuilder()
          .addAllSchemaChanges(found.getSchemaChangesList())
          .addAllTables(
              found.getTablesList().stream().filter(table -> table.getRows() > 0).toList())
          .build();
    } finally {
      Files.delete(present);
    }
  }

  @Override
  public BackupSource backups(Staged staged, Path scratch) {
    return source;
  }

  @Override
  public void apply(Staged staged, boolean alone, LongWork.Task task) {
    SqliteSnapshot backup = SqliteSnapshot.ofCopy(staged.file());
    var unused = replicator.between(() -> write(backup, alone)).toCompletableFuture().join();
  }

  private void write(SqliteSnapshot backup, boolean alone) {
    TablePatterns excluded = store.options().excluded();
    if (store.options().schema().isPresent()
        && !SchemaRestore.plan(database, backup, excluded).changes().isEmpty()) {
      Map<String, Long> differing = new HashMap<>(store.restore(backup, true));
      differing.values().removeIf(rows -> rows == 0);
      SchemaRestore.runWithRows(database, backup, excluded, differing.keySet());
    }
    var unused =
        store.restore(backup, alone ? Restoration.Mode.REPLACE : Restoration.Mode.KEEP_REPLACED);
    SchemaRestore.raiseSequences(database, backup);
  }
}
