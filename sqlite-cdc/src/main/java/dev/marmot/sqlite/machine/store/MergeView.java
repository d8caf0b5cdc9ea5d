package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.apply.merge.FileMerge;
import dev.marmot.sqlite.apply.merge.MergeCounts;
import dev.marmot.sqlite.apply.merge.MergeSource;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.PageCopy;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.file.triggers.MergeTrigger;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A file's part in merging the files of a new cluster. Confined to one thread before the applier
 * starts, and to the applier's afterwards.
 */
public final class MergeView {
  private final CurrentFile file;
  private final StoreOptions options;

  MergeView(CurrentFile file, StoreOptions options) {
    this.file = file;
    this.options = options;
  }

  /** Whether the application's writes fail because the file is being merged. Thread-safe. */
  public boolean refusesWrites() {
    return file.sides().status().read("read the triggers", MergeTrigger::exists);
  }

  /** Makes the application's writes fail, and then copies the file. */
  public void copyTo(Path target) {
    captureSchema();
    refuseWrites(true);
    PageCopy.copy(file.get().path(), target);
  }

  public void allowWrites() {
    if (refusesWrites()) {
      refuseWrites(false);
    }
  }

  private void captureSchema() {
    file.follow();
    file.sides().watch().run("capture a schema change", file.sides()::captureSchemaChange);
  }

  private void refuseWrites(boolean refuse) {
    StoreSides sides = file.sides();
    String what = "set whether the application may write";
    sides.watch().run(what, () -> sides.changeOwnObjects(what, in -> MergeTrigger.set(in, refuse)));
  }

  /**
   * Merges the sources into the file, and keeps a value in it, in one transaction.
   *
   * @param key and value as for {@link SqliteReplicaStore#meta(String, String)}
   */
  public List<MergeCounts> merge(int self, List<MergeSource> sources, String key, String value) {
    captureSchema();
    List<MergeCounts> counts = new ArrayList<>();
    try (ApplyTransaction transaction = file.begin()) {
      WriteSide side = file.sides().write();
      transaction.run(
          "merge the files",
          () -> {
            counts.addAll(FileMerge.run(side, options.schemaReader(), self, sources));
            try (Query meta =
                new Query(side.connection(), "REPLACE INTO main.__marmot_meta VALUES(?1,?2)")) {
              meta.bind(1, key).bind(2, value).update();
            }
          });
      transaction.commit();
    }
    file.sides().memory().meta(key, value);
    return counts;
  }

  /** The merge has taken this file's changes, so none of them is sent. */
  public void forgetChanges() {
    StoreSides sides = file.sides();
    sides
        .watch()
        .run(
            "forget the merged changes",
            () -> {
              try (ApplyTransaction transaction = file.begin()) {
                Statements.execute(
                    sides.write().connection(),
                    "UPDATE main.__marmot_change_log SET tbl=" + Hooks.NO_TABLE);
                sides.write().logWasCut();
                transaction.commit();
              }
              if (sides.schema().isPresent()) {
                sides.schema().get().apply().forgetPending();
              }
            });
  }
}
