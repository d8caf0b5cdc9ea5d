package dev.marmot.node.backup.restore;

import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.proto.v1.DataChanges;
import dev.marmot.sqlite.apply.backup.BackupComparison;
import dev.marmot.sqlite.apply.backup.BackupComparison.Rows;
import dev.marmot.sqlite.apply.backup.LocalTables;
import dev.marmot.sqlite.apply.backup.RestorePlan;
import dev.marmot.sqlite.apply.backup.RestoredIndexes;
import dev.marmot.sqlite.apply.backup.SchemaRestore;
import dev.marmot.sqlite.apply.install.Restoration;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.PageCopy;
import dev.marmot.sqlite.file.db.PrivateFiles;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.schema.Sql;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Restores a backup into a copy of the database, to learn what changes, what does not come back,
 * and what fails. The applier goes on meanwhile. Confined to one thread.
 */
final class Rehearsal {

  private final Path database;
  private final StoreOptions options;
  private final LocalTables refused;

  Rehearsal(Path database, StoreOptions options) {
    this.database = database;
    this.options = options;
    this.refused = LocalTables.of(database, options.excluded());
  }

  /** Gives a scratch copy hooks of its own, on the tables that would have them in the database. */
  void prepare(Path copy) {
    refused.applyTo(copy);
    open(copy).close();
  }

  private SqliteReplicaStore open(Path copy) {
    return SqliteReplicaStore.open(copy, options.ofPreview());
  }

  /** Only compares, and counts also what a restore would leave out. */
  DataChanges compare(SqliteSnapshot backup) {
    return changes(plan(database, backup), differences(database, backup), Map.of()).build();
  }

  Restorable.Preview run(Restorable.Staged staged, LongWork.Task task) throws IOException {
    SqliteSnapshot backup = SqliteSnapshot.ofCopy(staged.file());
    Path copy = PrivateFiles.create(staged.file().resolveSibling("present.db"));
    try {
      task.step("comparing the rows");
      PageCopy.copy(database, copy);
      prepare(copy);
      RestorePlan plan = plan(copy, backup);
      Map<String, Rows> before = differences(copy, backup);

      Map<String, Rows> after = before;
      Set<String> indexes = new TreeSet<>();
      if (!before.isEmpty() || !plan.changes().isEmpty()) {
        task.step("restoring a copy");
        after = write(copy, backup);
        indexes.addAll(strayIndexes(backup, before, after));
      }
      if (!indexes.isEmpty()) {
        RestoredIndexes.drop(copy, indexes);
        after = write(copy, backup);
      }
      DataChanges.Builder changes = changes(plan, before, after);
      indexes.stream()
          .map(index -> "replace table " + index)
          .filter(words -> !changes.getSchemaChangesList().contains(words))
          .toList()
          .forEach(changes::addSchemaChanges);
      return preview(staged, changes.build(), after, indexes);
    } finally {
      Files.delete(copy);
    }
  }

  /** A change of the schema can copy an index here that other nodes leave to its triggers. */
  private static List<String> strayIndexes(
      SqliteSnapshot backup, Map<String, Rows> before, Map<String, Rows> after) {
    return Stream.concat(
            after.entrySet().stream().filter(it -> it.getValue().virtual()),
            before.entrySet().stream()
                .filter(
                    it ->
                        it.getValue().virtual()
                            && it.getValue().changing() + it.getValue().vanishing() > 0
                            && RestoredIndexes.lacksTriggers(backup, it.getKey())))
        .map(Map.Entry::getKey)
        .toList();
  }

  private RestorePlan plan(Path file, SqliteSnapshot backup) {
    return SchemaRestore.plan(file, backup, options.excluded());
  }

  private Map<String, Rows> differences(Path file, SqliteSnapshot backup) {
    return BackupComparison.of(file, backup, options.excluded());
  }

  /** Returns what still differs. */
  private Map<String, Rows> write(Path copy, SqliteSnapshot backup) {
    try (SqliteReplicaStore store = open(copy)) {
      var unused = new RowWriter(copy, store).write(backup, Restoration.Mode.REPLACE);
    }
    return differences(copy, backup);
  }

  private static DataChanges.Builder changes(
      RestorePlan plan, Map<String, Rows> before, Map<String, Rows> after) {
    DataChanges.Builder changes = DataChanges.newBuilder().addAllSchemaChanges(plan.changes());
    Map<String, Long> counts = new TreeMap<>();
    before.forEach(
        (table, rows) ->
            counts.put(table, rows.count() - after.getOrDefault(table, Rows.EQUAL).count()));
    plan.rows(counts)
        .forEach(
            (table, count) -> {
              Rows all = before.getOrDefault(table, Rows.EQUAL);
              Rows left = after.getOrDefault(table, Rows.EQUAL);
              if (count > 0) {
                changes
                    .addTablesBuilder()
                    .setTable(table)
                    .setRows(count)
                    .setReturning(Math.max(0, all.returning() - left.returning()))
                    .setChanging(Math.max(0, all.changing() - left.changing()))
                    .setVanishing(Math.max(0, all.vanishing() - left.vanishing()));
              }
            });
    return changes;
  }

  private Restorable.Preview preview(
      Restorable.Staged staged, DataChanges changes, Map<String, Rows> after, Set<String> indexes) {
    Map<String, Long> leftOut = new HashMap<>();
    List<String> warnings = new ArrayList<>();
    after.forEach(
        (table, rows) -> {
          boolean local = refused.contains(table);
          leftOut.put(Sql.fold(table), local ? Long.MAX_VALUE : rows.count());
          warnings.add(
              "table %s will still differ from the backup, in %,d of its rows: %s; copy them by hand"
                  .formatted(
                      table,
                      rows.count(),
                      local
                          ? "it does not replicate, see `marmot doctor`"
                          : "they do not replicate, such as rows with NULL in their primary key"));
        });
    return new Restorable.Preview(staged, changes, warnings, leftOut, indexes);
  }
}
