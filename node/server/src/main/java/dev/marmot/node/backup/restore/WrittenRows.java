package dev.marmot.node.backup.restore;

import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.replication.Replicator;
import dev.marmot.sqlite.apply.backup.BackupComparison;
import dev.marmot.sqlite.apply.backup.RestoreCheck;
import dev.marmot.sqlite.apply.backup.SchemaRestore;
import dev.marmot.sqlite.apply.install.Restoration;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Writes a backup over {@code --db-path}, and checks the result. Confined to one thread. */
final class WrittenRows implements Restorable.Written {
  private final Path database;
  private final Replicator replicator;
  private final SqliteReplicaStore store;
  private final Restorable.Preview preview;
  private final SqliteSnapshot backup;
  private final LongWork.Task task;
  private volatile @Nullable RestoreCheck check;

  WrittenRows(DatabaseRestore target, Restorable.Preview preview, LongWork.Task task) {
    this.database = target.database();
    this.replicator = target.replicator();
    this.store = target.store();
    this.preview = preview;
    this.backup = SqliteSnapshot.ofCopy(preview.staged().file());
    this.task = task;
  }

  void write(Restoration.Mode mode) {
    RowWriter writer = new RowWriter(database, store);
    replicator.between(() -> check = writer.write(backup, mode)).toCompletableFuture().join();
  }

  @Override
  public Restorable.Differences check() {
    RestoreCheck since = Objects.requireNonNull(check);
    TablePatterns excluded = store.options().excluded();
    List<String> tables =
        BackupComparison.of(database, backup, excluded).entrySet().stream()
            .filter(table -> exceedsPreview(table.getKey(), table.getValue().count()))
            .map(Map.Entry::getKey)
            .toList();
    Map<String, Long> left = tables.isEmpty() ? Map.of() : since.unexplained(tables, this::catchUp);
    List<String> explained = new ArrayList<>();
    List<String> unexplained = new ArrayList<>();
    for (String table : tables) {
      (exceedsPreview(table, left.getOrDefault(table, 0L)) ? unexplained : explained)
          .add("table " + table);
    }
    if (!SchemaRestore.plan(database, backup, excluded).changes().isEmpty()) {
      (since.isMigrated() ? explained : unexplained).add("the schema");
    }
    return new Restorable.Differences(explained, unexplained);
  }

  private boolean exceedsPreview(String table, long rows) {
    return rows > preview.leftOut().getOrDefault(Sql.fold(table), 0L);
  }

  /** Direct writes to a search index reach the change log only with a capture. */
  private void catchUp() {
    task.await(replicator.flush().toCompletableFuture());
    task.await(replicator.between(store::endWatchingWrites).toCompletableFuture());
  }

  @Override
  public void close() {
    var unused = replicator.between(store::endWatchingWrites);
  }
}
